/**
 * No prefix of a correct history may stop a run. `workloads/shared/promise-table.test.ts` does the same for each
 * promise, with stores that provide no stronger guarantee.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type Checker, unlimited } from '../../../checkers/core/checker.ts'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import { logChecker } from '../../../checkers/data-types/log/index.ts'
import { okEvents } from '../../../checkers/testing/histories.ts'
import { correctLogHistories, logHistories } from '../../../checkers/testing/log.ts'
import { propertyRuns } from '../../../checkers/testing/runs.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { listPrefixAnomalies } from '../../testing/prefixes.ts'
import { drawRun, huntFactory, simulateRun } from '../../testing/trials.ts'
import type { CheckerChoice } from '../input.ts'
import { planWorkload } from '../plan-workload.ts'
import { selectCheckers } from '../select.ts'

const catalog = await loadCatalog()

/** Assigns each workload to the reference system that supports it and lags the most. */
const systems = {
  broadcast: ['broadcast'],
  crdt: ['crdt'],
  dynamo: ['read-write', 'removable-set', 'set'],
  aurora: ['multi-register'],
  frangipani: ['directories'],
  gfs: ['files'],
  'multi-leader': ['ids', 'sessions'],
  leases: ['election', 'lock'],
  mapreduce: ['jobs'],
  outbox: ['deliveries'],
  saga: ['sagas'],
  'transactional-store': [
    'bank',
    'causal-reverse',
    'dirty-read',
    'list-append',
    'long-fork',
    'monotonic',
    'predicate',
    'rw-register',
    'write-skew',
  ],
  'zookeeper-like': ['register', 'watch', 'watch-order'],
}
const pairs = Object.entries(systems).flatMap(([system, workloads]) =>
  workloads.map((workload) => [workload, system] as const),
)

test('every workload has a test of its prefixes', () => {
  // `commands` takes its calls from a plan and checks each answer alone. The promise table's test covers the others.
  // No anomaly of `job-queue`, `workflows` or `antithesis` stops a run early.
  const others = ['log', 'objects', 'queue', 'commands', 'job-queue', 'workflows', 'antithesis']
  const tested = [...pairs.map(([workload]) => workload), ...others]
  expect(tested.toSorted()).toEqual([...catalog.workloads.keys()].toSorted())
})

test.each(pairs)('a correct run of %s on %s with faults is never stopped early', async (workload, system) => {
  for (let seed = 1; seed <= propertyRuns(1); seed++) {
    const run = { ...drawRun(huntFactory(system, 2)({}, { workload }), seed), rate: 40 }
    const { simulated, outcome } = await simulateRun(run)
    expect(outcome).not.toBe('violation')
    const { checkers } = planWorkload(run, catalog.workloads.get(workload)!)
    expect(listPrefixAnomalies(simulated.history, checkers, 12), `seed ${seed}`).toEqual([])
  }
})

test('a log run is stopped early only if its full history is a violation', async () => {
  await fc.assert(
    fc.property(fc.oneof(correctLogHistories, logHistories), (history) => {
      if (logChecker(history, unlimited).valid !== false)
        expect(listPrefixAnomalies(history, { log: logChecker })).toEqual([])
    }),
    { numRuns: propertyRuns(40) },
  )
})

const read = (process: number, value: unknown) => okEvents(process, 'read', null, value)
const write = (process: number, value: unknown) => okEvents(process, 'write', value)
const sequential = { model: 'register', consistency: ['sequential'] }
const finalCounter = { model: 'counter', options: { reads: 'final' } }
const goesBack = [write(0, 1), write(0, 2), read(1, 2), read(1, 1)]

const isViolation = (checkers: Record<string, Checker>, history: History): boolean =>
  Object.values(checkers).some((check) => check(history, unlimited).valid === false)

test.each<[string, CheckerChoice, EventInput[][], EventInput[]]>([
  ['a set element that becomes visible late', { model: 'set' }, [okEvents(0, 'add', 1), read(1, [])], read(1, [1])],
  [
    'a counter increment that becomes visible late',
    finalCounter,
    [okEvents(0, 'add', 1), read(1, 0)],
    [...okEvents(0, 'add', 1), ...read(1, 2)],
  ],
  [
    'a late message',
    { model: 'total-queue' },
    [okEvents(0, 'enqueue', 1), okEvents(1, 'dequeue', null)],
    okEvents(1, 'dequeue', null, 1),
  ],
  ['a read before its write', sequential, [write(0, 1), read(1, 2)], write(0, 2)],
  ['a value that is written again', sequential, [write(2, 7), write(2, 7), ...goesBack], write(3, 1)],
])('%s looks like a violation, but does not stop a run', async (_, choice, start, rest) => {
  const checkers = await selectCheckers({ path: '-', choice })
  const [prefix, whole] = [History.from(start.flat()), History.from([...start.flat(), ...rest])]
  expect([isViolation(checkers, prefix), isViolation(checkers, whole)]).toEqual([true, false])
  expect(listPrefixAnomalies(whole, checkers)).toEqual([])
})

test.each<[string, CheckerChoice, EventInput[][]]>([
  ['a stale read', { model: 'register' }, [write(0, 1), write(0, 2), read(1, 1)]],
  ['a session that reads an older value after a newer one', sequential, goesBack],
  ['an element that nobody added', { model: 'set' }, [okEvents(0, 'add', 1), read(1, [1, 2])]],
  [
    'a write skew',
    { model: 'list-append' },
    [
      okEvents(
        0,
        'txn',
        [
          ['r', 'x', null],
          ['append', 'y', 1],
        ],
        [
          ['r', 'x', []],
          ['append', 'y', 1],
        ],
      ),
      okEvents(
        1,
        'txn',
        [
          ['r', 'y', null],
          ['append', 'x', 1],
        ],
        [
          ['r', 'y', []],
          ['append', 'x', 1],
        ],
      ),
    ],
  ],
])('%s stops a run as soon as the violating operation completes', async (_, choice, operations) => {
  const history = History.from(operations.flat())
  const stops = listPrefixAnomalies(history, await selectCheckers({ path: '-', choice }))
  expect(Number.parseInt(stops[0] ?? '', 10)).toBe(history.length)
})
