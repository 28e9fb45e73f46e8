import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { validateWorkflow } from '@action-validator/core'
import { execa } from 'execa'
import { Deployment } from 'kubernetes-models/apps/v1'
import { Service } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { jsonOutputSchemas } from '../../results/archive/documents.ts'
import type { CampaignRecord } from '../../results/campaign.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })
const readExample = (path: string): string => readFileSync(join(import.meta.dirname, '../../examples', path), 'utf8')

test('a campaign counts one bug as one finding, and the next session closes it when the bug is gone', async () => {
  const play = async (...more: readonly string[]) => {
    const options = ['-w', 'register', '-f', 'partition', '--nodes', '3', '--time-limit', '3']
    const { exitCode, stdout, stderr } = await schism('hunt', 'raft', '--all', ...options, '--json', ...more)
    const document = JSON.parse(stdout)
    expect(jsonOutputSchemas.hunt!.parse(document)).toEqual(document)
    return { exitCode, stderr, ...(document.campaign as CampaignRecord) }
  }
  const first = await play('-o', 'bug=RA4', '--runs', '12', '--shrink-runs', '40', '--jobs', '1')
  expect([first.exitCode, first.findings.length]).toEqual([1, 1])
  expect(first.findings[0]!.count).toBeGreaterThan(3)
  const second = await play('--runs', '2')
  expect(second.stderr).toBe(
    'schism: the configuration of campaign raft has changed (bug RA4 -> not set); it continues, and tests its open findings again',
  )
  expect(second.findings[0]!.says).toMatch(/^not seen in \d+ runs where .* used to fail: fixed with 99 % confidence$/)
  expect(second.outcomes).toEqual({ ...first.outcomes, valid: first.outcomes.valid + 2 })
  expect(second.exitCode).toBe(0)
  expect((await schism('hunt', 'chain', '--campaign', 'raft')).exitCode).toBe(254)
})

/**
 * Returns the source of a Maelstrom program that generates ids. The ids are unique only if `id` includes the node's
 * name.
 */
const makeProgram = (id: string): string => `let next = 0
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, dest, body } = JSON.parse(line)
  const answer = { type: body.type + '_ok', in_reply_to: body.msg_id, id: ${id} }
  console.log(JSON.stringify({ src: dest, dest: src, body: answer }))
})`

test('bisect finds the commit, skips one that does not build, and leaves the checkout alone', async () => {
  const git = (...args: readonly string[]) =>
    execa('git', ['-c', 'user.name=a', '-c', 'user.email=a@a', ...args], { cwd })
  await git('init')
  const ids = {
    first: 'dest + next++',
    broken: '(',
    tidy: 'dest + ++next',
    faster: 'next++',
    last: '++next',
  }
  for (const [message, id] of Object.entries(ids)) {
    writeFileSync(join(cwd, 'ids.cjs'), makeProgram(id))
    await git('add', 'ids.cjs')
    await git('commit', '-m', message)
  }
  const options = ['-w', 'unique-ids', '--nodes', '2', '--time-limit', '1', '--rate', '50']
  expect((await schism('test', '--program', 'node ids.cjs', ...options)).exitCode).toBe(1)
  const { exitCode, stdout } = await schism(
    'bisect',
    'latest',
    '--commits',
    'HEAD~4..HEAD',
    '--build',
    'node --check ids.cjs',
    '--json',
  )
  const document = JSON.parse(stdout)
  expect(jsonOutputSchemas.bisect!.parse(document)).toEqual(document)
  expect(document.firstBad).toMatchObject([{ name: expect.stringMatching(/ faster$/) }])
  expect(document.steps).toContainEqual(expect.objectContaining({ state: 'skipped' }))
  expect(exitCode).toBe(0)
  expect((await git('status', '--short', '-uno')).stdout).toBe('')
})

test('the example campaign deployments for Kubernetes and GitHub match their schemas', () => {
  const manifests = parseAllDocuments(readExample('campaigns/kubernetes.yml')).map((one) => one.toJS())
  expect(manifests).toHaveLength(3)
  for (const one of manifests) new (one.kind === 'Service' ? Service : Deployment)(one).validate()
  expect(() => new Deployment({ ...manifests[1], spec: {} }).validate()).toThrow()
  const workflow = readExample('campaigns/github.yml')
  expect(validateWorkflow(workflow).errors).toEqual([])
  expect(validateWorkflow(workflow.replace('runs-on', 'run-on')).errors).not.toEqual([])
})
