import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { toBranchJob } from '../../executor/job.ts'
import { type Code, describeFaults, hunt, openWorker, target } from '../testing/worker.ts'
import { HuntMemory } from './memory.ts'
import type { Shard } from './order.ts'

const requests = ['A', 'B', 'C', 'D']

interface Circumstances {
  readonly shard?: Shard
  /** The hunt ends with a run under way, and saves nothing more. */
  readonly isKilled?: true
  /** What happens after its second run. */
  readonly meanwhile?: () => Promise<unknown>
}

const play = async (store: string, count: number, more: Partial<Code> & Circumstances = {}) => {
  const worker = openWorker({ requests, ...more })
  const warnings: string[] = []
  const settings = { hunt, catalog: target.catalog, store, choosing: { level: 1 as const }, excuses: '' }
  const memory = new HuntMemory({ ...worker, ...settings, shard: more.shard, warn: (line) => warnings.push(line) })
  const chooser = await memory.open()
  const runs = []
  while (runs.length < count && !chooser.hasEnded!()) {
    const { run, learn } = chooser.next()
    runs.push({ seed: run.seed, schedule: run.schedule })
    await learn!(await worker.executor.run(toBranchJob(run, true), worker.signal))
    if (runs.length === 2) await more.meanwhile?.()
  }
  if (more.isKilled) chooser.next()
  else memory.close(false)
  const faults = runs.map(describeFaults).filter((one) => one.startsWith('request'))
  return { runs, faults, warnings, level: chooser.summarize().sweep!.levels[0]! }
}

const locate = (store: string, ending: string): string =>
  join(store, 'hunts', readdirSync(join(store, 'hunts')).find((name) => name.endsWith(ending))!)

const whole = await play(createTestFolder(), Infinity)

test('hunts that are killed within an entry make the runs of one whole hunt', async () => {
  const store = createTestFolder()
  const runs = []
  for (const count of [5, 4, Infinity]) {
    runs.push(...(await play(store, count, { isKilled: true })).runs)
    appendFileSync(locate(store, '.runs'), 'H4sI')
  }
  expect(whole.runs.length).toBeGreaterThan(9)
  expect(runs).toEqual(whole.runs)
})

test.each([
  ['ends first', 2, {}, 8],
  ['is killed', 2, { isKilled: true }, 8],
  ['gets further', 7, {}, 9],
] as const)(
  'if a second hunt at the same time %s, the next goes on after the longer one',
  async (_, count, more, kept) => {
    const store = createTestFolder()
    const warnings: string[] = []
    const meanwhile = async () => warnings.push(...(await play(store, count, more)).warnings)
    const first = await play(store, 8, { meanwhile })
    const next = await play(store, Infinity)
    expect([...warnings, ...first.warnings, ...next.warnings]).toEqual([])
    expect([first.runs, next.runs]).toEqual([whole.runs.slice(0, 8), whole.runs.slice(kept)])
    expect(readdirSync(join(store, 'hunts')).filter((name) => name.endsWith('.tmp'))).toEqual([])
  },
)

test('after a change nothing counts as covered, a new request comes first, and the last tried ones come last', async () => {
  const store = createTestFolder()
  await play(store, Infinity)
  const recent = await play(store, whole.runs.length - 6, { requests: ['B', 'A', 'C', 'D'] })
  const { faults } = await play(store, Infinity, { requests: ['NEW', ...requests] })
  expect(faults).toEqual(expect.arrayContaining(whole.faults))
  expect(faults.slice(0, 2).every((one) => one.endsWith('NEW'))).toBe(true)
  expect(faults.slice(-recent.faults.length).toSorted()).toEqual(recent.faults.toSorted())
})

test('the next hunt begins with the run that had a violation', async () => {
  const store = createTestFolder()
  const repeats = { 'request:lose-answer B': 'B' }
  await play(store, Infinity, { repeats })
  expect((await play(store, 1, { repeats })).faults).toEqual(['request:lose-answer B'])
})

test.each([
  ['.runs', (text: string) => text.replace(/(\n.{30})./, '$1!')],
  ['.runs', (text: string) => text.split('\n').toSpliced(3, 2).join('\n')],
  ['.json', () => '{"version":'],
  ['.json', (text: string) => text.replace('dbos', 'other')],
])('a damaged or foreign %s is ignored with one line', async (ending, damage) => {
  const store = createTestFolder()
  await play(store, 6)
  writeFileSync(locate(store, ending), damage(readFileSync(locate(store, ending), 'utf8')))
  const { warnings, level } = await play(store, Infinity)
  expect(warnings).toEqual([expect.stringContaining('ignored')])
  expect(level).toEqual(whole.level)
})

test('shards divide the faults of a hunt', async () => {
  const parts = []
  for (const index of [1, 2]) parts.push((await play(createTestFolder(), Infinity, { shard: { index, of: 2 } })).faults)
  expect(parts.flat().toSorted()).toEqual(whole.faults.toSorted())
  expect(parts).not.toContainEqual([])
})
