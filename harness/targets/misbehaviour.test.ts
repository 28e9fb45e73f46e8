/** Programs and servers that crash, hang or answer garbage, from the command line to the stored verdict. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { listErrorReasons } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'
import { Loopback } from '../testing/loopback.ts'

const cwd = createTestFolder()
const latest = join(cwd, 'results/runs/latest')
const schism = commandIn({ cwd })
/** A run reads the sources in the project of its program, so this one is not in the repository. */
const node = join(cwd, 'lin-kv-node.mjs')
cpSync(join(import.meta.dirname, '../testing/lin-kv-node.mjs'), node)
const short = '--time-limit 1 --rate 100 --seed 1 --operation-timeout 1 --recovery-timeout 2'.split(' ')

const runProgram = (mode: string, nodes = '1') =>
  schism('test', '--program', `node ${node} ${mode}`, '-w', 'lin-kv', '--nodes', nodes, ...short)

const readVerdict = (): VerdictRecord => JSON.parse(readFileSync(join(latest, 'verdict.json'), 'utf8'))

/**
 * Expects a no-progress violation. `unknown` is accepted too, because it is the correct verdict on an overloaded host.
 */
const expectNoProgress = (exitCode: number): void => {
  const { anomalies, reasons } = readVerdict()
  if (exitCode === 2) expect(reasons.map(({ code }) => code)).toContain('starved-host')
  else expect([exitCode, anomalies[0]?.type]).toEqual([1, 'no-progress'])
}

test.each([
  ['correct', 0, undefined],
  ['refuse', 2, undefined],
  ['read-only', 2, undefined],
  ['no-write', 2, undefined],
  ['lose-writes', 1, expect.any(String)],
  ['crash', 1, 'crash'],
  ['assertion', 1, 'assertion'],
  ['garbage', 1, 'malformed-answer'],
  ['garbage-code', 1, 'malformed-answer'],
  ['print-garbage', 1, 'protocol-error'],
])('testing a program in the mode %s exits with %i, and so does rechecking its run', async (mode, code, type) => {
  expect((await runProgram(mode)).exitCode).toBe(code)
  const verdict = readVerdict()
  expect([verdict.anomalies[0]?.type, listErrorReasons(verdict)]).toEqual([type, []])
  expect((await schism('check', latest)).exitCode).toBe(code)
})

test.each(['die', 'hang'])('a program in the mode %s is reported as making no progress', async (mode) => {
  expectNoProgress((await runProgram(mode)).exitCode)
})

test('a node that answers no client is a violation on virtual time, and leaves a run in real time without a verdict', async () => {
  const { exitCode, stdout } = await runProgram('mute-n1', '2')
  const { anomalies, reasons } = readVerdict()
  if (stdout.replaceAll(/\s+/g, ' ').includes('on virtual time'))
    expect([exitCode, anomalies[0]?.node]).toEqual([1, 'n1'])
  else expect([exitCode, reasons.map(({ code }) => code)]).toEqual([2, expect.arrayContaining(['not-recovered'])])
})

test('a program that exits at startup is reported as not ready, with its exception', async () => {
  const { exitCode } = await schism('test', '--program', 'node missing.mjs', '-w', 'echo')
  expect([exitCode, listErrorReasons(readVerdict())]).toMatchObject([
    253,
    [{ code: 'not-ready', message: expect.stringContaining('Cannot find module') }],
  ])
})

test('the report of a crash names the node and the exception', async () => {
  const { stdout } = await runProgram('crash')
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
    /^VIOLATION \S+ crashed: n0 ended with exit code 1 at .* TypeError: the log has a hole/,
  )
  expect(stdout).not.toContain('answered none')
  // `--promise` replaces only the workload's checkers, so the crash is still reported.
  expect((await schism('check', latest, '--promise', 'linearizable')).exitCode).toBe(1)
})

test('a valid run is rechecked as unknown if its history has lost its last event', async () => {
  await runProgram('correct')
  const file = join(latest, 'history.jsonl')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/.*"phase":"end".*\n/, ''))
  expect((await schism('check', latest)).exitCode).toBe(2)
  expect((await schism('check', latest, '--model', 'cas-register')).exitCode).toBe(2)
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

test('a server that stops answering even the readiness check is reported as making no progress', async () => {
  let requests = 0
  const server = createServer(({ method }, response) => {
    if (++requests < 10) response.writeHead(method === 'GET' ? 404 : 500).end()
  })
  const hosts = ['--hosts', `n1=127.0.0.1:${await loopback.listen(server)}`, '--client', 'http']
  expectNoProgress((await schism('test', ...hosts, '-w', 'register', ...short)).exitCode)
})
