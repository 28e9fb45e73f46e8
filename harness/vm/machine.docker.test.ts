/** docs/replay.md in a real machine, from an empty cache. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { getPriority, setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { perform, readGuide } from '../testing/guide.ts'
import { cleanMachineCache, machineCache } from './cache.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-replay-'))
process.env.XDG_CACHE_HOME = join(folder, 'cache')
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('the guide leads from a violation to the log line, and its finding replays exactly', async () => {
  // The machine does not notice a busy host, but the other tests would notice the machine.
  setPriority(Math.max(5, getPriority()))
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  symlinkSync(
    join(import.meta.dirname, '../../bin/schism.mjs'),
    join(folder, 'node_modules/.bin/schism'),
  )
  const { steps } = readGuide('replay.md')[0]!
  expect(steps).toHaveLength(5)
  for (const step of steps) await perform(step, folder)

  const finding = join(folder, 'findings/etcd', readdirSync(join(folder, 'findings/etcd'))[0]!)
  const replay = realpathSync(join(folder, 'results/runs/latest'))
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8')
  expect(read(replay, 'run.json')).toContain('npx schism replay findings/etcd/')
  expect(read(replay, 'history.jsonl')).toBe(read(finding, 'history.jsonl'))
  expect(read(replay, 'report.html')).toMatch(/npx schism replay \S+ --stop-at event:\d+/)
  expect(JSON.parse(read(finding, 'plan.json')).machine.disturbance.nodes).toHaveLength(3)

  expect(cleanMachineCache().filter((path) => path.includes('snapshot-'))).toHaveLength(1)
  expect(readdirSync(machineCache())).toEqual([])
}, 1_900_000)
