/** What a hunt leaves if it is killed while it minimizes: the tests copy its files at that moment. */
import { cpSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readCiRecord } from '../../results/ci/record.ts'
import { splitCommand } from '../../results/command-line.ts'
import { listHuntIds, readHuntPage } from '../../results/contracts/hunt-page.ts'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const env = { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' }

/** Runs a command, and returns a copy of its folder for each time that it has begun to minimize. */
const copyWhileMinimizing = async (cwd: string, ...args: readonly string[]): Promise<readonly string[]> => {
  const copies: string[] = []
  const onStderr = (text: string): void => {
    if (!text.includes('; minimizing')) return
    copies.push(createTestFolder())
    cpSync(cwd, copies.at(-1)!, { recursive: true, verbatimSymlinks: true })
  }
  expect((await commandIn({ cwd, env, onStderr })(...args)).exitCode).toBe(1)
  return copies
}

const readPage = (cwd: string) => {
  const store = join(cwd, 'results/runs')
  const [id] = listHuntIds(store)
  return { ...readHuntPage(store, id!), html: readFileSync(join(store, 'pages', `${id}.html`), 'utf8') }
}

const runAsPrinted = (cwd: string, command: string, ...more: readonly string[]) =>
  commandIn({ cwd, env })(...splitCommand(command).slice(2), ...more)

const HUNT = 'hunt raft --option bug=RA4 --time-limit 2 --runs 2 --jobs 1 --shrink-runs 10 --verbose'.split(' ')

test('a violation after the first finding is on the page, with commands that work, until it has a finding', async () => {
  const cwd = createTestFolder()
  const copies = await copyWhileMinimizing(cwd, ...HUNT, '--all')
  const killed = copies.find((copy) => readPage(copy).findings.length > 0)!
  const { unminimized, findings, html } = readPage(killed)
  const { seed, anomalies, replay, shrink } = unminimized!.listed[0]!
  expect(anomalies).not.toEqual(findings[0]!.anomalies)
  for (const text of [`seed ${seed}: ${anomalies[0]}`, replay, shrink]) expect(html).toContain(text)
  const replayed = await runAsPrinted(killed, replay, '--json')
  expect([replayed.exitCode, replayed.stdout]).toEqual([1, expect.stringContaining(`"type": "${anomalies[0]}"`)])
  expect((await runAsPrinted(killed, shrink, '--shrink-runs', '3')).exitCode).toBe(1)
  expect(readPage(cwd).unminimized).toBeUndefined()
  expect(globSync('results/runs/pages/*.plan.json', { cwd })).toEqual([])
})

test('a hunt has its first violation on an unfinished page, without advice, while it minimizes', async () => {
  const cwd = createTestFolder()
  const [killed] = await copyWhileMinimizing(cwd, ...HUNT)
  expect(readPage(killed!)).toMatchObject({ findings: [], unminimized: { total: 1, listed: [{ seed: 1 }] } })
  expect(readPage(cwd).findings).toHaveLength(1)
  expect(readPage(cwd).unminimized).toBeUndefined()
  const { html } = readPage(killed!)
  expect(html).toContain('"badge">UNFINISHED<')
  expect(html).not.toContain('more time')
})

test('a job counts the violation that its hunt is minimizing', async () => {
  const cwd = createTestFolder()
  const system = join(import.meta.dirname, '../testing/simulated-store.mjs')
  const hunt = { system, backend: 'sim', faults: 'none', timeLimit: 1, rate: 50, options: { mode: 'garbage' } }
  writerIn(cwd)('gate.json', JSON.stringify({ runs: [{ ...hunt, hunt: '1s' }] }))
  const [killed] = await copyWhileMinimizing(cwd, ...'ci gate.json --output job --jobs 1 --verbose'.split(' '))
  const [one] = readCiRecord(join(killed!, 'job/ci.json')).cases
  expect(one).toMatchObject({ result: 'violation', command: expect.stringContaining('replay job/runs/pages/') })
  const replayed = await runAsPrinted(killed!, one!.command, '--system', system, '--option', 'mode=garbage')
  expect(replayed.exitCode, replayed.stderr).toBe(1)
})
