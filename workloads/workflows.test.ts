/** Runs the final reads of `workflows` against an engine that works off a backlog. */
import { expect, test } from 'vitest'
import { unlimited } from '../checkers/core/checker.ts'
import { listAnomalyTypes } from '../checkers/testing/verdicts.ts'
import { type Call, type Generator, random, type Workload } from '../harness/index.ts'
import { iterate, phases } from '../harness/run/generators/index.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import { toStore } from './testing/store.ts'
import workflows from './workflows.ts'

const GRACE_MS = 1000

/** The workflow with key N completes at `endsMs[N]`. */
const judge = async (endsMs: readonly number[]) => {
  const options = { stages: 1, children: 'off', settle: GRACE_MS }
  const plan = (workflows as Workload).plan({
    random: random(1),
    threads: 2,
    options,
    claimed: 'exactly-once',
    level: 'exactly-once',
  })
  const starts = iterate<number, Call>(0, (key) =>
    key < endsMs.length ? [{ f: 'start', key, value: { stages: ['step'] } }, key + 1] : undefined,
  )
  const final = plan.final as (keys: readonly number[]) => Generator
  const history = await simulate<Call>({
    generator: phases(starts, final([...endsMs.keys()])),
    safe: workflows.safe,
    invoke: toStore(({ f, key, value }, _, nowMs) => {
      if (f === 'start') return value
      if (nowMs < endsMs[Number(key)]!) return { state: 'running', runs: [] }
      return {
        state: 'completed',
        output: { 0: 1 },
        runs: [{ step: '0', seq: 1, by: 'w1.1', since: 0, saw: {} }],
      }
    }),
  })
  const verdict = plan.checkers['workflow-steps']!(history, unlimited)
  return verdict.valid === false ? listAnomalyTypes(verdict).join() : verdict.valid
}

const backlog = (length: number) => Array.from({ length }, (_, nth) => 500 * (nth + 1))

test('an engine that needs four grace periods for its backlog is valid', async () => {
  expect(await judge(backlog(8))).toBe(true)
})

test('a stuck workflow is found after the backlog of the others', async () => {
  expect(await judge([...backlog(7), Infinity])).toBe('unfinished')
})

test('an engine that is still behind after five grace periods is unknown', async () => {
  expect(await judge(backlog(16))).toBe('unknown')
})
