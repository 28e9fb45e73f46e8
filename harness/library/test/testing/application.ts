/** Runs a test with one invariant against an application in this process, on virtual time. */
import assert from 'node:assert'
import type { Call } from '../../../../checkers/core/history/history.ts'
import type { World } from '../../../../workloads/testing/mutants/store.ts'
import { runStore } from '../../../../workloads/testing/whole-run.ts'
import { loadCatalog } from '../../../base/catalog.ts'
import { defineTest, type Invariant, type TestDefinition } from '../index.ts'

export const catalog = await loadCatalog(undefined, ['checkers', 'models', 'systems', 'protocols'])
export const NAME = 'it holds'
export const REPLICAS = 3

/** The application below answers in place of the test's own functions. */
export const failIfCalled = (): never => assert.fail('no client runs')

export interface Application {
  /** Answers a call of `put` or `get`. The input is a number that only retries share. */
  act(id: number, f: string): unknown
  /** @param replica the one that a final query asks; otherwise null */
  query?(replica?: unknown): unknown
}

export const run = (
  invariant: Invariant,
  create: (world: World) => Application,
  actions = ['put'],
  fields: Partial<TestDefinition> = {},
) =>
  runStore({
    catalog,
    workload: defineTest({
      compose: 'compose.yaml',
      settle: 5,
      actions: Object.fromEntries(actions.map((name) => [name, failIfCalled])),
      invariants: { [NAME]: invariant },
      ...fields,
    }),
    promise: 'invariants' as never,
    time: 'virtual',
    request: { timeLimitS: 4, rate: 50, operationTimeoutMs: 500 },
    open: (world) => {
      const { act, query } = create(world)
      return async ({ f, value }: Call) => (await (f === NAME ? query!(value) : act(value as number, f))) ?? null
    },
  })

export const judge = async (...args: Parameters<typeof run>): Promise<string> => {
  const { outcome, anomalies, reasons } = await run(...args)
  return [outcome, ...anomalies.map(({ type }) => type), ...reasons.map(({ message }) => message)].join(': ')
}
