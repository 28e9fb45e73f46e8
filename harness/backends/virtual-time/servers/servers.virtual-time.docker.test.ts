/** Real systems on virtual time, through the command line. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const SCHISM = join(import.meta.dirname, '../../../../bin/schism.mjs')
const folder = mkdtempSync(join(tmpdir(), 'schism-servers-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const runTest = async (words: string) => {
  const store = mkdtempSync(join(folder, 'store-'))
  const argv = [SCHISM, 'test', ...words.split(' '), '--backend', 'virtual-time', '--store', store]
  const { all, exitCode } = await execa('node', argv, {
    cwd: store,
    all: true,
    reject: false,
    env: { NO_COLOR: '1' },
  })
  const run = readdirSync(store).find((name) => /^\d/.test(name))
  return { all, exitCode, read: (file: string) => readFileSync(join(store, run!, file), 'utf8') }
}

test('Redis with Sentinel loses writes in a partition, and does so again byte for byte', async () => {
  const words = 'redis-sentinel --workload set --faults partition --time-limit 10 --rate 20 --seed 1'
  const first = await runTest(words)
  expect(first.all).toContain('a probe was dropped on')
  expect(first.all).toMatch(/^found +lost/m)
  expect(first.exitCode).toBe(1)
  expect(first.read('logs/s1.log')).toContain('+switch-master')
  const second = await runTest(words)
  for (const file of ['history.jsonl', 'logs/r1.log', 'logs/s1.log']) expect(second.read(file)).toBe(first.read(file))
})

test("a power failure loses the unsynced writes in a server's data folder", async () => {
  const { all } = await runTest(
    'redis-sentinel --workload set --faults lose-unsynced --fault-interval 1 --time-limit 4 --rate 20 --seed 1',
  )
  expect(all).toMatch(/files lost [1-9]\d* bytes/)
})

test("etcd's stale read replays from its stored plan, twice with the same bytes", async () => {
  const argv = [SCHISM, 'replay', 'etcd-stale-read', '--runs', '2', '--store', join(folder, 'etcd')]
  const { stdout, stderr, exitCode } = await execa('node', argv, { reject: false, env: { NO_COLOR: '1' } })
  expect(stdout).toMatch(/^found +stale-read/m)
  expect(stdout, stderr).toContain('2 of 2 replays gave the same history')
  expect(exitCode).toBe(1)
})

test('a fault that the supervisor lacks is refused before a node starts', async () => {
  const { all } = await runTest('etcd --faults cpu')
  expect(all).toContain('--backend virtual-time: cannot inject the fault cpu into etcd; use --backend docker')
  expect(all).not.toContain('cluster ready')
})
