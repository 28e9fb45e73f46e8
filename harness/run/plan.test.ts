/** Tests how a run is planned from the user's parameters. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { loadCatalog } from '../base/catalog.ts'
import { planRun } from './plan.ts'

const catalog = await loadCatalog()
const folder = createTestFolder()
const request = { system: 'raft', options: {}, seed: 3, faults: ['kill'], timeLimitS: 60 }

test('no fault is active in the quiet time', () => {
  const lastEnd = (quietTimeS: number): number =>
    Math.max(
      ...planRun({ ...request, quietTimeS }, catalog).schedule.episodes.map(({ at, for: length }) => at! + length),
    )
  expect(lastEnd(20)).toBeLessThanOrEqual(40)
  expect(lastEnd(1)).toBeGreaterThan(40)
  expect(() => planRun({ ...request, quietTimeS: 60 }, catalog)).toThrow('less than the time limit')
})

test('the command that repeats the run lists every parameter', () => {
  const { command } = planRun({ ...request, quietTimeS: 20, lenientFaults: true }, catalog)
  expect(command).toBe(
    'npx schism test raft --workload register --lenient-faults --faults kill --nodes 5 --time-limit 60 ' +
      '--quiet-time 20 --rate 200 --concurrency 10 --placement spread --operation-timeout 3 --seed 3',
  )
})

test('each thread of a plan gets a client', () => {
  const calls = [{ at: 1, thread: 4, f: 'read', key: 0, value: null }]
  const plan = (concurrency: number) => planRun({ ...request, concurrency, schedule: { episodes: [], calls } }, catalog)
  expect([plan(2).concurrency, plan(8).concurrency]).toEqual([5, 8])
})

test('the calls of a plan file are sorted by time, and none may come after the time limit', () => {
  const planFile = join(folder, 'plan.json')
  const planCalls = (...times: readonly number[]) => {
    const calls = times.map((at, thread) => ({ at, thread, f: 'read', key: 0, value: null }))
    writeFileSync(planFile, JSON.stringify({ episodes: [], calls }))
    return planRun({ ...request, faults: [], quietTimeS: 20, planFile }, catalog).schedule.calls!
  }
  expect(planCalls(50, 1).map(({ thread }) => thread)).toEqual([1, 0])
  expect(() => planCalls(1, 60)).toThrow('calls.1.at: found 60 s, expected a time before the time limit of 60 s')
})
