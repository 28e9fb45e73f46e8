/**
 * Runs every workload at every consistency model that it can check, against in-memory stores that each provide exactly
 * one model.
 */
import { describe, expect, test } from 'vitest'
import { combineValidity, unlimited, type Verdict } from '../../checkers/core/checker.ts'
import { History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import {
  type ConsistencyModel,
  consistencyModels,
  implies,
  isSessionGuarantee,
} from '../../checkers/shared/promises.ts'
import { propertyRuns } from '../../checkers/testing/runs.ts'
import { loadCatalog } from '../../harness/base/catalog.ts'
import { collectDefaults } from '../../harness/base/define.ts'
import { type Call, type Generator, type Key, random, type Workload } from '../../harness/index.ts'
import { canJudge, findLevel } from '../../harness/judge/promise.ts'
import { done, milliseconds, phases, stagger, stream, timeLimit } from '../../harness/run/generators/index.ts'
import { simulate } from '../../harness/run/simulate-calls.ts'
import { listPrefixAnomalies } from '../../harness/testing/prefixes.ts'
import { fileStores, outboxStores, queueStores, watchStores } from '../testing/message-stores.ts'
import { counterStores, registerStores, setStores } from '../testing/object-stores.ts'
import { LAG_MS, type StoresByPromise } from '../testing/store.ts'
import { bankStores, listStores, predicateStores, rowStores } from '../testing/transaction-stores.ts'

const catalog = await loadCatalog()
const workloads = new Map<string, Workload>([
  ...catalog.workloads,
  ...[...catalog.programWorkloads].map(([name, one]) => [`program ${name}`, one] as const),
])

/**
 * The in-memory stores for each workload, keyed by the workload's client type, or by its name for Maelstrom workloads.
 */
const storesByType: Readonly<Record<string, StoresByPromise>> = {
  register: registerStores,
  'read-write': registerStores,
  session: registerStores,
  object: registerStores,
  set: setStores,
  'list-append': listStores,
  'rw-register': rowStores,
  bank: bankStores,
  predicate: predicateStores,
  queue: queueStores,
  delivery: outboxStores,
  file: fileStores,
  watch: watchStores,
  'program lin-kv': registerStores,
  'program txn-list-append': listStores,
  'program txn-rw-register': rowStores,
  'program g-set': setStores,
  'program g-counter': counterStores,
  'program pn-counter': counterStores,
}
const findStores = (name: string): StoresByPromise | undefined =>
  storesByType[name] ?? storesByType[workloads.get(name)!.client]

/** Workload options that make anomalies likely in a short run: many keys, frequent reads and short waits. */
const OPTIONS = {
  'threads-per-key': 2,
  'adds-per-read': 2,
  settle: 600,
  'watch-ms': 20,
  'load-ms': 0,
  compact: 2,
}
/**
 * Seeds cycle through these values of `ops-per-key`. Low values expose wrong final values. With a high value, keys are
 * still changing when the final reads begin.
 */
const OPS_PER_KEY = [12, 4, 150]
const THREADS = 4
const RUN_MS = 700
/** Transactional workloads run for less time: their anomalies are frequent, and minimizing them is slow. */
const TRANSACTIONS_MS = 70
/**
 * The seeds with which a weaker store shows its anomaly, where seed 1 does not. After a change to a workload, try
 * others.
 */
const SEEDS: Readonly<Record<string, number>> = {
  'files: exactly-once against at-least-once': 2,
  'files: at-least-once against nothing': 2,
  'read-write: linearizable against read-after-write': 84,
  'read-write: ordered-sequential against sequential': 83,
  'read-write: sequential against causal': 2,
  'read-write: consistent-prefix against eventual': 2,
  'register: linearizable against read-after-write': 2,
  'register: ordered-sequential against sequential': 2,
  'register: sequential against causal': 2,
  'register: consistent-prefix against eventual': 2,
  'rw-register: strict-serializable against strong-snapshot-isolation': 4,
  'rw-register: strong-session-serializable against strong-session-snapshot-isolation': 3,
  'rw-register: serializable against snapshot-isolation': 4,
  'rw-register: strong-session-snapshot-isolation against causal': 2,
  'rw-register: read-committed against read-uncommitted': 2,
  'sessions: linearizable against read-after-write': 8,
  'sessions: ordered-sequential against sequential': 3,
  'sessions: sequential against causal': 2,
  'set: linearizable against read-after-write': 8,
  'program lin-kv: linearizable against read-after-write': 2,
  'program lin-kv: ordered-sequential against sequential': 2,
  'program lin-kv: sequential against causal': 2,
  'program lin-kv: consistent-prefix against eventual': 2,
  'program txn-list-append: read-atomic against monotonic-atomic-view': 6,
  'program txn-list-append: monotonic-atomic-view against read-committed': 4,
  'program txn-rw-register: strict-serializable against strong-snapshot-isolation': 4,
  'program txn-rw-register: strong-session-serializable against strong-session-snapshot-isolation': 3,
  'program txn-rw-register: serializable against snapshot-isolation': 8,
  'program txn-rw-register: strong-session-snapshot-isolation against causal': 2,
  'program txn-rw-register: snapshot-isolation against parallel-snapshot-isolation': 14,
  'program txn-rw-register: parallel-snapshot-isolation against read-atomic': 2,
  'program txn-rw-register: read-committed against read-uncommitted': 2,
}

const planAt = (workload: Workload, claimed: string, seed: number) =>
  workload.plan({
    random: random(seed),
    threads: THREADS,
    options: {
      ...collectDefaults(workload.options),
      ...OPTIONS,
      'ops-per-key': OPS_PER_KEY[seed % OPS_PER_KEY.length]!,
    },
    claimed: claimed === 'bounded-staleness' ? `${claimed}:${2 * LAG_MS}ms` : claimed,
    level: findLevel(workload, claimed)!,
  })

/** Runs a workload against a store, including the final reads for the given promise, and returns the history. */
const recordHistory = async (workload: Workload, promise: string, store: StoresByPromise[string], seed: number) => {
  const { generator, final = done, observe } = planAt(workload, promise, seed)
  const keys = new Set<Key>()
  const readFinalState: Generator = {
    step: (context) => (typeof final === 'function' ? final([...keys]) : final).step(context),
    update: () => readFinalState,
  }
  // Every fourth seed leaves longer gaps between calls, so that some calls do not overlap and real-time order matters.
  const gapMs = seed % 4 === 3 ? 10 : 4
  const isTransactional = [listStores, rowStores].some((all) => Object.values(all).includes(store))
  const runMs = isTransactional ? TRANSACTIONS_MS : RUN_MS
  const main = timeLimit(milliseconds(runMs), stagger(milliseconds(gapMs), stream(seed), generator))
  const history = await simulate<Call>({
    threads: THREADS,
    generator: phases(main, readFinalState),
    safe: workload.safe,
    invoke: store(random(seed).fork('store')),
    onEvent: (event) => {
      if (event.key !== undefined) keys.add(event.key)
      observe?.(event)
    },
  })
  const last = history.event(history.length - 1)
  const value = { kind: 'phase', phase: 'end' }
  const end = {
    process: 'nemesis',
    type: 'info',
    f: 'observe',
    value,
    time: last.time,
    index: last.index + 1,
  }
  return History.from([...history, end as HistoryEvent])
}

/** Runs all checkers except `stats`, which only checks that the run had enough operations. */
const runCheckers = (workload: Workload, promise: string, history: History): readonly Verdict[] =>
  Object.entries(planAt(workload, promise, 1).checkers).flatMap(([name, check]) =>
    name === 'stats' ? [] : [check(history, unlimited)],
  )

const isValid = ({ valid }: Verdict): boolean => valid === true

const isViolation = (verdicts: readonly Verdict[]): boolean =>
  combineValidity(verdicts.map(({ valid }) => valid)) === false

const listAccepted = (workload: Workload) => consistencyModels.filter((one) => canJudge(workload, one))
/** `workloads/sessions.test.ts` has the stores of these levels, because they need sessions that move. */
const hasOwnStores = (level: string): boolean => isSessionGuarantee(level) || level === 'bounded-staleness'
const listLevels = ({ promises = {} }: Workload) => Object.keys(promises) as ConsistencyModel[]

describe.each([...workloads.keys()])('the promise table row of %s', (name) => {
  const workload = workloads.get(name)!
  const levels = listLevels(workload)

  test('maps each level to itself, and never checks a stronger promise at a weaker level', () => {
    if (name !== 'commands') expect(levels).not.toEqual([])
    for (const level of levels) expect(findLevel(workload, level)).toBe(level)
    const rank = (promise: string) => levels.indexOf(findLevel(workload, promise) as ConsistencyModel)
    const accepted = listAccepted(workload)
    const inversions = accepted.flatMap((one) =>
      accepted.filter((other) => implies(one, other) && rank(one) > rank(other)).map((other) => [one, other]),
    )
    expect(inversions).toEqual([])
  })

  // A workload with a single level needs no stores here. It always uses the same checkers, and its own tests cover
  // them.
  test('is tested against in-memory stores if it has more than one level', () => {
    const isEquivalentWithStores = ([other, { plan, promises }]: readonly [string, Workload]): boolean =>
      plan === workload.plan && promises === workload.promises && findStores(other) !== undefined
    expect(levels.length <= 1 || [...workloads].some(isEquivalentWithStores)).toBe(true)
  })
})

describe.each([...workloads.keys()].filter(findStores))('the %s workload', (name) => {
  const workload = workloads.get(name)!
  const stores = findStores(name)!
  const accepted = listAccepted(workload)
  const levels = listLevels(workload)

  test('accepts a store that keeps a promise, and rejects a store that breaks it at all stronger promises too', async () => {
    for (const [seed, [kept, store]] of Object.entries(stores).entries()) {
      const strongest = accepted.find((promise) => implies(kept, promise)) ?? accepted.at(-1)!
      const history = await recordHistory(workload, strongest, store, seed)
      const verdicts = new Map(accepted.map((one) => [one, runCheckers(workload, one, history)]))
      for (const [promise, all] of verdicts) {
        const label = `a store that keeps ${kept}, under ${promise}`
        if (implies(kept, promise)) {
          expect(
            all.filter(({ valid }) => valid === false),
            label,
          ).toEqual([])
          if (promise === strongest) {
            const { checkers } = planAt(workload, promise, 1)
            expect(listPrefixAnomalies(history, checkers, propertyRuns(2)), `prefixes of ${label}`).toEqual([])
          }
          // If a verdict is not valid, record a new history for this promise: a weaker promise may need later final
          // reads.
          const finalVerdicts = all.every(isValid)
            ? all
            : runCheckers(workload, promise, await recordHistory(workload, promise, store, seed))
          expect(
            finalVerdicts.filter((verdict) => !isValid(verdict)),
            label,
          ).toEqual([])
        }
        const failed = accepted.filter((one) => implies(promise, one) && isViolation(verdicts.get(one)!))
        if (failed.length > 0) expect(isViolation(all), `${label}: fails ${failed}`).toBe(true)
      }
    }
  })

  /**
   * Returns the next weaker levels. For the weakest level, returns the name of a store that violates even that level.
   */
  const listNextWeaker = (level: ConsistencyModel): readonly string[] => {
    const others = levels.filter((other) => other !== level && implies(level, other))
    const next = others.filter((one) => !others.some((other) => other !== one && implies(other, one)))
    const below = level === 'read-committed' ? 'read-uncommitted' : 'nothing'
    return next.length > 0 ? next : Object.keys(stores).filter((kept) => kept === below)
  }
  const pairs = levels.flatMap((level) =>
    listNextWeaker(level)
      .filter((kept) => !hasOwnStores(kept))
      .map((kept) => [level, kept] as const),
  )

  test.each(pairs)('checked at %s, finds a violation in a store that only provides %s', async (level, kept) => {
    const seed = SEEDS[`${name}: ${level} against ${kept}`] ?? 1
    const history = await recordHistory(workload, level, stores[kept]!, seed)
    expect(isViolation(runCheckers(workload, level, history))).toBe(true)
  })
})
