import { expect, test } from 'vitest'
import type { RunRecord } from '../../results/contracts/run.ts'
import { ask, Experiments } from './experiments.ts'

const toRun = (seed: number, id = 'a') => ({ seed, id, backend: 'sim', command: `schism replay ${id}` }) as RunRecord

const open = (...reasons: { code: string }[][]) => {
  const experiments = new Experiments()
  const executed: number[] = []
  const execute = async ({ seed }: RunRecord) => ({
    seed: executed.push(seed) && seed,
    verdict: { reasons: reasons.shift() ?? [] },
  })
  return { executed, conduct: (experiment) => experiments.conduct(experiment, execute) }
}

const double = (run: RunRecord, more = {}) => ask({ run, purpose: 'doubled', read: ({ seed }) => 2 * seed, ...more })

test('an experiment chooses its next run by the last answer', async () => {
  const { executed, conduct } = open()
  const twice = function* () {
    return yield* double(toRun(yield* double(toRun(3))))
  }
  expect(await conduct(twice())).toBe(12)
  expect(executed).toEqual([3, 6])
})

test('one plan is executed once for one purpose, whatever its name', async () => {
  const { executed, conduct } = open()
  for (const run of [toRun(1), toRun(1, 'b'), toRun(2)]) await conduct(double(run))
  expect(await conduct(double(toRun(1), { purpose: 'negated', read: ({ seed }) => -seed }))).toBe(-1)
  expect(executed).toEqual([1, 2, 1])
})

test('runs with one key share their answer', async () => {
  const { conduct } = open()
  await conduct(double(toRun(1), { key: 'k' }))
  expect(await conduct(double(toRun(5), { key: 'k' }))).toBe(2)
})

test.each([
  ['interrupted', 2],
  ['infrastructure', 2],
  ['abandoned', 2],
  ['vacuous', 1],
])('after the reason %s, two questions take %d runs', async (code, runs) => {
  const { executed, conduct } = open([{ code }])
  for (const _ of [1, 2]) await conduct(double(toRun(1)))
  expect(executed).toHaveLength(runs)
})

test('a run in real time is executed for each question', async () => {
  const { executed, conduct } = open()
  for (const _ of [1, 2]) await conduct(double({ ...toRun(1), backend: 'docker' }))
  expect(executed).toHaveLength(2)
})
