/** The commands and paths of a CI job, after its folder has been downloaded. */
import { cpSync, existsSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { readCiRecord } from '../../../results/ci/record.ts'
import { splitCommand } from '../../../results/command-line.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'
import { makeReport } from '../serve/thread.ts'

const env = { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' }
const [machine, project] = [createTestFolder(), createTestFolder()]
const job = join(project, 'the download')
const read = (path: string): string => readFileSync(join(job, path), 'utf8')
const locateRun = (outcome: string): string =>
  readCiRecord(join(job, 'ci.json')).cases.find((one) => one.outcome === outcome)!.run!

beforeAll(async () => {
  const raft = { system: 'raft', backend: 'sim', nodes: 3, timeLimit: 2, seeds: [1] }
  const passing = { ...raft, faults: 'partition', nodes: 5, timeLimit: 10, rate: 20 }
  writerIn(machine)('gate.json', JSON.stringify({ again: 0, runs: [{ ...raft, options: { bug: 'RA4' } }, passing] }))
  expect((await commandIn({ cwd: machine, env })('ci', 'gate.json', '--jobs', '1')).exitCode).toBe(1)
  renameSync(join(machine, 'results/runs/ci'), job)
})

test.each([
  ['the folder of the job', job],
  ['the folder above it', project],
])('the commands of the summary and of a report run in %s', async (_, cwd) => {
  const schism = commandIn({ cwd, env })
  const run = locateRun('violation')
  const toArgs = (text: string, command: RegExp) => splitCommand(command.exec(text)![0]).slice(2)
  const replay = toArgs(read('summary.md'), /npx schism replay .*/)
  const shrink = toArgs(read(`${run}/report.html`), /npx schism shrink [^\\"]*/)
  const others = [
    ['check', replay[1]!],
    ['show', run.replace('runs/', '')],
  ]
  for (const args of [replay, [...shrink, '--shrink-runs', '1'], ...others]) {
    const { exitCode, stderr } = await schism(...args)
    expect(exitCode, stderr).toBe(1)
  }
})

test('the text report in the summary and on the page names its HTML report within the folder', () => {
  for (const name of ['summary.md', 'index.html']) {
    const path = /^report +([^<\n]*)/m.exec(read(name))![1]!
    expect([path, existsSync(join(job, path))]).toEqual([`${locateRun('violation')}/report.html`, true])
  }
})

test('a new finding is found in the one job that has it, and not guessed among several', async () => {
  const cwd = createTestFolder()
  const show = async () => (await commandIn({ cwd })('show', 'results/runs/ci/new-findings/raft/RA3')).exitCode
  const download = (name: string): void => {
    const finding = join(import.meta.dirname, '../../../corpus/findings/raft/RA3')
    cpSync(finding, join(cwd, name, 'new-findings/raft/RA3'), { recursive: true })
    cpSync(join(job, 'ci.json'), join(cwd, name, 'ci.json'))
  }
  download('monday')
  expect(await show()).toBe(1)
  download('tuesday')
  expect(await show()).toBe(254)
})

test('the report of a passed run has the numbers of the job without its history, and reports no damage', async () => {
  const run = locateRun('valid')
  const page = JSON.parse(/id="data">(.*)<\/script>/.exec(await makeReport(join(job, run)))![1]!)
  const { says } = readCiRecord(join(job, 'ci.json')).cases.find((one) => one.run === run)!
  expect(page).toMatchObject({ lacksHistory: true, headline: { sentence: says } })
  expect(page.figures).toContainEqual({ name: 'leader changes', text: /(\d+) leader change/.exec(says)![1] })
  expect(page.notes.join()).toMatch(/keep no history/)
  expect(page.notes.join()).not.toMatch(/cannot be read/)
  const { stdout } = await commandIn({ cwd: job })('show', run)
  const numbers = /faults? installed.*?(, \d+ leader change.*heal)/s
  const readNumbers = (text: string) => numbers.exec(text.replaceAll(/\s+/g, ' '))![1]
  expect(readNumbers(stdout)).toBe(readNumbers(read(`${run}/summary.txt`)))
})
