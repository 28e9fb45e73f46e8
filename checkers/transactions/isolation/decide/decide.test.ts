/** Compares the commit-order search with brute force, on short histories alone and embedded in long ones. */

import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../../core/checker.ts'
import { History } from '../../../core/history/history.ts'
import { ResourceMeter } from '../../../shared/limits.ts'
import {
  CYCLE_IN_EVERY_VERSION_ORDER,
  type DatabaseOptions,
  generateDatabaseEvents,
  type TransactionStep,
} from '../../../testing/databases.ts'
import { testExcuse } from '../../../testing/excuses.ts'
import { restrictToOperations } from '../../../testing/histories.ts'
import { satisfiesLevel } from '../../../testing/isolation-oracle.ts'
import { propertyRuns, readTestSeed } from '../../../testing/runs.ts'
import { hasValidExecution, type StoreLevel, storeLevels } from '../../../testing/store-oracle.ts'
import { seededRandom } from '../../../testing/stores.ts'
import { createHistoryBuilders } from '../../../testing/transactions.ts'
import { createListAppendChecker } from '../../list-append.ts'
import { createRwRegisterChecker } from '../../rw-register.ts'
import { buildTransactionColumns } from '../columns.ts'
import { WriterIndex } from '../writers.ts'
import { SearchBudget } from './budget.ts'
import { restrictFootprints } from './footprints.ts'
import { levelDefinitions } from './levels.ts'
import { buildCommitOrderProblem, type CommitOrderProblem } from './read-footprints.ts'
import { isValidCommitOrder } from './replay.ts'
import { CommitOrderSearchAttempt, type SearchResult, searchCommitOrder } from './search.ts'

const RUNS = propertyRuns(60)
const seeds = (count: number, first = readTestSeed()): number[] =>
  Array.from({ length: count }, (_, nth) => first + nth)
/** For tests that need both verdicts. The fixed seeds alone give them, so these tests cannot fail by bad luck. */
const fixedAndNewSeeds = (count: number): number[] => [...seeds(count, 0), ...seeds(count)]
const names = Object.keys(storeLevels) as StoreLevel[]

const historyOf = (database: DatabaseOptions): History => History.from(generateDatabaseEvents(database))

const smallHistory = (seed: number, more: Partial<DatabaseOptions> = {}): History => {
  const randomBelow = seededRandom(~seed)
  return historyOf({
    seed,
    transactions: 3 + randomBelow(6),
    keys: 1 + randomBelow(3),
    clients: 2 + randomBelow(3),
    snapshots: randomBelow(2) === 0,
    lag: randomBelow(2) * 3,
    staleReads: randomBelow(4),
    faults: randomBelow(2) * 15,
    ...more,
  })
}

const meter = new ResourceMeter(unlimited)
const problemOf = (history: History): CommitOrderProblem => {
  const transactions = buildTransactionColumns(history, 'rw-register', {}, { deletes: true })
  return buildCommitOrderProblem(transactions, 'rw-register', [], new WriterIndex(transactions), meter)
}

const proofOf = (verdict: Verdict) => (verdict.valid === false ? verdict.anomalies[0] : undefined)
const isVacuous = (verdict: Verdict): boolean => 'code' in verdict && verdict.code === 'vacuous'

describe('short histories', () => {
  test.each<[string, Partial<DatabaseOptions>]>([
    ['repeated values and deletes', { values: 3 }],
    ['predicate reads', { scans: true }],
    ['repeated values and predicate reads', { values: 4, scans: true }],
  ])('with %s get the same verdict as brute force, and each proof violates the level by itself', (_, more) => {
    const verdicts = fixedAndNewSeeds(RUNS).map((seed) => {
      const [history, level] = [smallHistory(seed, more), names[seed % names.length]!]
      const verdict = createRwRegisterChecker(level)(history, unlimited)
      if (!isVacuous(verdict)) expect([seed, verdict.valid]).toEqual([seed, hasValidExecution(history, level)])
      const ops = proofOf(verdict)?.ops
      if (ops) expect([seed, hasValidExecution(restrictToOperations(history, ops), level)]).toEqual([seed, false])
      return verdict.valid
    })
    expect(verdicts.filter((valid) => valid === false).length).toBeGreaterThan(RUNS / 10)
  })

  test.each([
    ['read-committed', 'read-committed', 'nothing'],
    ['strong-read-committed', 'read-committed', 'realtime'],
    ['parallel-snapshot-isolation', 'parallel-snapshot-isolation', 'nothing'],
    ['prefix', 'prefix', 'nothing'],
  ] as const)('with repeated values get the same verdict as the definition of %s', (level, kind, given) => {
    // With the first seed, the solver changes the source of a read that the sweep has passed.
    for (const seed of [587_403_275, ...seeds(RUNS / 3)]) {
      const history = smallHistory(seed, { values: 3, transactions: 5 })
      const verdict = createRwRegisterChecker(level)(history, unlimited)
      if (isVacuous(verdict)) continue
      expect([seed, verdict.valid]).toEqual([seed, satisfiesLevel(history, { kind, given })])
    }
  })

  test('get the brute-force verdict with pruning on, and no reported unsatisfiable core has a valid order', () => {
    for (const seed of seeds(RUNS * 2)) {
      const name = names[seed % names.length]!
      const history = smallHistory(seed, seed % 5 === 0 ? { values: 4 } : {})
      const { footprints, ignored } = problemOf(history)
      if (ignored.size > 0) continue
      const level = levelDefinitions.get(name)!
      const findings: SearchResult = { cores: new Map(), steps: 0 }
      new CommitOrderSearchAttempt(footprints, level, level.given, findings, new SearchBudget(meter, 1e9)).run(true)
      expect([seed, findings.order !== undefined]).toEqual([seed, hasValidExecution(history, name)])
      for (const core of findings.cores.values())
        expect(searchCommitOrder(restrictFootprints(footprints, core, level), level, 1e9, meter).order).toBeUndefined()
    }
  })

  test('pass the replay check in some order if and only if brute force finds a valid execution', () => {
    const orders = (events: readonly number[]): number[][] =>
      events.length === 0
        ? [[]]
        : events.flatMap((event) => orders(events.filter((other) => other !== event)).map((rest) => [event, ...rest]))
    const all = orders([0, ~0, 1, ~1, 2, ~2]).map((events) => Int32Array.from(events))
    for (const seed of seeds(RUNS / 2)) {
      const name = names[seed % names.length]!
      const history = smallHistory(seed, { transactions: 3, faults: 0, clients: 2, keys: 2 })
      if ([...history.operations()].some(({ outcome }) => outcome !== 'ok')) continue
      const problem = problemOf(history)
      const isAccepted = all.some((events) => isValidCommitOrder(problem, levelDefinitions.get(name)!, events, meter))
      expect([seed, isAccepted]).toEqual([seed, hasValidExecution(history, name)])
    }
  })
})

describe('long histories', () => {
  const long = { seed: 1, transactions: 3000, keys: 30 }

  test.each<[StoreLevel, Partial<DatabaseOptions>]>([
    ['strict-serializable', {}],
    ['strict-serializable', { values: 4 }],
    ['strict-serializable', { scans: true, transactions: 500 }],
    ['strong-snapshot-isolation', { snapshots: true }],
    ['strong-session-serializable', { lag: 30 }],
    ['snapshot-isolation', { snapshots: true, lag: 30 }],
  ])('from a correct database satisfy %s: %j', (level, more) => {
    expect(createRwRegisterChecker(level)(historyOf({ ...long, ...more }), unlimited).valid).toBe(true)
  })

  test('get the same verdict as the short history that is embedded in them', () => {
    const verdicts = fixedAndNewSeeds(RUNS / 5).map((seed) => {
      const level = seed % 2 === 0 ? 'serializable' : 'snapshot-isolation'
      const short = smallHistory(seed, { transactions: 8, keys: 3, staleReads: 4, faults: 0 })
      const committed = [...short.operations()].filter(({ outcome }) => outcome === 'ok')
      const planted = committed.map(({ completion }) =>
        (completion!.value as TransactionStep[]).map(([f, key, value]): TransactionStep => [f, `p${key}`, value]),
      )
      const history = historyOf({ ...long, seed, transactions: 500, lag: 10, planted })
      const { valid } = createRwRegisterChecker(level)(history, unlimited)
      expect([seed, valid]).toEqual([seed, hasValidExecution(short, level)])
      return valid
    })
    expect(new Set(verdicts)).toEqual(new Set([true, false]))
  })

  test.each(['serializable', 'snapshot-isolation'])(
    'with eight planted transactions that violate %s get a proof by cases that names only eight',
    (level) => {
      const proof = proofOf(
        createRwRegisterChecker(level)(historyOf({ ...long, planted: CYCLE_IN_EVERY_VERSION_ORDER }), unlimited),
      )
      expect(proof?.ops).toHaveLength(8)
      expect(proof?.reasoning?.filter((line) => line.startsWith('Case'))).toEqual(['Case 1:', 'Case 2:'])
    },
  )

  test('with a violation are unknown if the time limit is too short, and invalid with every longer limit', () => {
    const history = historyOf({ ...long, transactions: 400, planted: CYCLE_IN_EVERY_VERSION_ORDER })
    const verdicts = seeds(40, 0).map((polls) => {
      let left = polls
      const exceeded = () => (left-- > 0 ? undefined : 'out of time')
      return createRwRegisterChecker('serializable')(history, { exceeded }).valid
    })
    expect(verdicts.join(' ')).toMatch(/^(unknown )+(false ?)+$/)
  })
})

test('a proof lists the premises of each step', () => {
  const skewed = createHistoryBuilders('rw-register').concurrent('wx1wy1', 'rx1wy2', 'ry1wx2')
  expect(proofOf(createRwRegisterChecker('serializable')(skewed, unlimited))).toMatchObject({
    type: 'G2-item',
    reasoning: [
      '(1) T1 < T3: T3 read y = 1 from T1.',
      '(2) T2 < T3: T2 read x = 1 from T1, and T3 later wrote 2 to x, by (1).',
      '(3) T2 < T1: T3 read y = 1 from T1, although T2 wrote 2 to y before that read, by (2).',
      '(4) T1 < T2: T2 read x = 1 from T1.',
      '(3), (4) form a cycle: a contradiction.',
    ],
  })
})

test('thousands of reads of the initial state and thousands of unread appends are checked quickly', () => {
  const events = seeds(6000).flatMap((process) => {
    const value = [process < 3000 ? ['append', 'x', process] : ['r', 'x', []]]
    return (['invoke', 'ok'] as const).map((type) => ({ type, process, f: 'txn', value }))
  })
  let polls = 0
  const exceeded = () => (++polls > 300 ? 'out of time' : undefined)
  expect(createListAppendChecker('serializable')(History.from(events), { exceeded }).valid).toBe(true)
})

test.each([
  ['a read that misses its own write, at repeatable read', createRwRegisterChecker('repeatable-read'), ['wx1rx']],
  [
    'a value written twice, with linearizable keys',
    createRwRegisterChecker('serializable', ['linearizable-keys']),
    ['wx1', 'wx2', 'rx1', 'wx2'],
  ],
])('the verdict is unknown for %s', (_, check, texts) => {
  expect(check(createHistoryBuilders('rw-register').oneByOne(...texts), unlimited).valid).toBe('unknown')
})

test('two transactions with unread appends to one key must not overlap under snapshot isolation', () => {
  const history = createHistoryBuilders('list-append').concurrent('ryax1az1', 'rzax2ay1')
  expect(createListAppendChecker('prefix')(history, unlimited).valid).toBe(true)
  expect(createListAppendChecker('snapshot-isolation')(history, unlimited).valid).toBe(false)
})

describe('a tolerated anomaly', () => {
  const { concurrent } = createHistoryBuilders('rw-register')
  const check = (tolerate: readonly string[], ...texts: readonly string[]) =>
    createRwRegisterChecker('serializable', [], { tolerate })(concurrent(...texts), unlimited)
  const writeSkew = ['rxwy1', 'rywx1']
  const readSkew = ['wa1wb1', 'ra1rb']

  test('is not a violation, and its excuse says which level holds instead', () => {
    expect(check(['G2'], ...writeSkew)).toMatchObject({
      valid: true,
      excuses: [{ detail: expect.stringMatching(/serializable itself does not hold.* keeps strong-snapshot/) }],
    })
    expect(check(['lost-update'], 'rxwx1', 'rxwx2').valid).toBe(true)
    expect(check(['G-single-item'], ...readSkew).valid).toBe(true)
    expect(check(['internal'], 'wx1rx').valid).toBe(true)
  })

  testExcuse(
    'tolerated-anomaly',
    'read skew beside write skew',
    () => check(['G2-item'], ...writeSkew, ...readSkew).valid,
  )

  test('does not hide other anomalies', () => {
    expect(check(['G-single-item'], ...readSkew, 'wx1wy1', 'rx1wy2', 'ry1wx2')).toMatchObject({
      anomalies: [{ type: 'G2-item' }],
    })
    expect(check(['internal'], 'wz1rz', ...writeSkew).valid).toBe(false)
    const planted = historyOf({
      seed: 1,
      transactions: 300,
      keys: 5,
      snapshots: true,
      planted: CYCLE_IN_EVERY_VERSION_ORDER,
    })
    expect(createRwRegisterChecker('serializable', [], { tolerate: ['G2-item'] })(planted, unlimited).valid).toBe(false)
  })
})
