import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { validateWorkflow } from '@action-validator/core'
import { execa } from 'execa'
import { Deployment } from 'kubernetes-models/apps/v1'
import { Service } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { jsonOutputSchemas } from '../../results/archive/documents.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import type { CampaignFinding } from '../search/campaign/campaign.ts'
import { commandIn } from '../testing/command.ts'

const cwd = createTestFolder()
const schism = commandIn({ cwd })
const readExample = (path: string): string => readFileSync(join(import.meta.dirname, '../../examples', path), 'utf8')

test('a campaign counts one bug as one finding, which ends no hunt once it is known', async () => {
  const play = async (...more: readonly string[]) => {
    const options = '-w set -f partition --nodes 3 --time-limit 3 -o bug=RA4 --jobs 1 --runs 8 --json'.split(' ')
    const { exitCode, stdout } = await schism('hunt', 'raft', ...options, ...more)
    const document = JSON.parse(stdout)
    expect(jsonOutputSchemas.hunt!.parse(document)).toEqual(document)
    return { exitCode, ...document }
  }
  const first = await play('--all', '--shrink-runs', '40', '--keep', 'findings')
  const findings: readonly CampaignFinding[] = first.campaign.findings
  expect([first.exitCode, findings.length]).toEqual([1, 1])
  expect(findings[0]!.count).toBeGreaterThan(2)
  const page = readFileSync(first.page, 'utf8')
  const [, report] = /<th>partition<\/th><td class="m-broken"[^>]*>✗\d* <a href="([^"]+)">F1</.exec(page)!
  expect(existsSync(join(first.page, '..', report!))).toBe(true)
  expect((await schism('show', 'F1')).stdout).toContain(findings[0]!.run)
  writeFileSync(join(first.finding, 'plan.json'), JSON.stringify({ ...findings[0]!.plan, known: 'later' }))
  // After a violation, the next hunt has the same seeds. After a valid hunt, it goes on.
  const second = await play()
  expect(second).toMatchObject({ exitCode: 0, coverage: { knownRuns: findings[0]!.count } })
  expect(readFileSync(second.page, 'utf8')).toContain('<th>partition</th><td class="m-known"')
  expect((await play()).trials[0].seed).toBe(9)
})

test('a hunt whose page cannot be written warns, and keeps its verdict', async () => {
  mkdirSync(join(cwd, 'blocked'))
  writeFileSync(join(cwd, 'blocked/pages'), '')
  const { exitCode, stderr } = await schism(
    ...'hunt raft -f kill --seeds 1..1 --time-limit 2 --store blocked'.split(' '),
  )
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining('could not write the page of this hunt')])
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
