/** Runs the transactional workloads against in-memory stores: a serial one, and several with isolation bugs. */
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../checkers/core/checker.ts'
import { listAnomalyTypes } from '../checkers/testing/verdicts.ts'
import { seconds } from '../harness/base/clock.ts'
import { type Balances, type Call, DefiniteError, random, type Workload } from '../harness/index.ts'
import { findLevel } from '../harness/judge/promise.ts'
import { phases, stagger, stream, timeLimit } from '../harness/run/generators/index.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import bank from './bank.ts'
import causalReverse from './causal-reverse.ts'
import dirtyRead from './dirty-read.ts'
import listAppend from './list-append.ts'
import longFork from './long-fork.ts'
import monotonic from './monotonic.ts'
import predicate from './predicate.ts'
import rwRegister from './rw-register.ts'
import writeSkew from './write-skew.ts'

type Operation = readonly [kind: string, key: number, value: unknown]

/** Whether a read of `key` sees the transaction with commit index `commit`. */
type Visibility = (commit: number, now: number, key: number, nth: number) => boolean

const seesAll: Visibility = () => true
/** Hides the last two commits, as if they were still running. */
const missesLastTwo: Visibility = (commit, now) => commit < now - 2

/** A store of lists or registers that never aborts a transaction. */
const store = (sees: Visibility, type: 'lists' | 'registers' = 'registers') => {
  const log: (readonly Operation[])[] = []
  return (call: Call, nth: number): readonly Operation[] => {
    const done: Operation[] = []
    for (const [kind, key, value] of call.value as readonly Operation[]) {
      const seen = log.filter((_, commit) => sees(commit, log.length, key, nth))
      const writes = [...seen, done].flat().filter(([f, other]) => f !== 'r' && other === key)
      const values = writes.map((write) => write[2])
      done.push(kind === 'r' ? [kind, key, type === 'lists' ? values : (values.at(-1) ?? null)] : [kind, key, value])
    }
    log.push(done)
    return done
  }
}

/**
 * An in-memory bank. With `usesStaleBalances`, a transfer reads the balances from before the previous write, which
 * loses updates.
 */
const bankStore = (usesStaleBalances: boolean) => {
  let now: Record<string, number> = {}
  let before = now
  return ({ f, value }: Call): unknown => {
    if (f === 'read') return { ...now }
    const seen = usesStaleBalances ? before : now
    before = { ...now }
    if (f === 'open') now = { ...(value as Record<string, number>), ...now }
    else {
      const { from, to, amount } = value as { from: string; to: string; amount: number }
      if (seen[from]! < amount) throw new DefiniteError('too little')
      now = { ...now, [from]: seen[from]! - amount, [to]: seen[to]! + amount }
    }
    return value as Balances
  }
}

/**
 * A store for the predicate workload. If `missesRows`, inserts and the first scan of a transaction miss existing rows.
 */
const predicateStore = (missesRows: boolean) => {
  const found = new Map<unknown, number[]>()
  return ({ f, key, value }: Call): unknown => {
    const keyRows = found.get(key) ?? []
    if (f === 'scan') return [missesRows ? [] : keyRows, keyRows]
    if (keyRows.length > 0 && !missesRows) throw new DefiniteError('there is a row')
    found.set(key, [...keyRows, (value as { row: number }).row])
    return value
  }
}

interface Scenario {
  readonly workload: Workload
  readonly serve: (call: Call, nth: number) => unknown
  readonly claimed?: string
}

/**
 * Runs a workload for one second against a store that handles one call at a time, and returns the verdict of checker
 * `name`.
 */
const runAndCheck = async (name: string, scenario: Scenario): Promise<Verdict> => {
  const { workload, serve, claimed = 'strict-serializable' } = scenario
  const defaults = Object.entries(workload.options).map(([key, option]) => [key, option.default])
  const plan = workload.plan({
    random: random(1),
    threads: 3,
    options: Object.fromEntries(defaults),
    claimed,
    level: findLevel(workload, claimed)!,
  })
  const paced = stagger(seconds(0.005), stream(5), plan.generator)
  const main = timeLimit(seconds(1), paced)
  const final = typeof plan.final === 'function' ? plan.final([]) : plan.final
  const history = await simulate<Call>({
    threads: 3,
    generator: final === undefined ? main : phases(main, final),
    invoke: (call, _, nth) => {
      try {
        return { afterMs: 3, value: serve(call, nth) }
      } catch (error) {
        return { afterMs: 3, throws: error as Error }
      }
    },
  })
  expect(plan.checkers.stats!(history, unlimited).valid).toBe(true)
  return plan.checkers[name]!(history, unlimited)
}

/** Even-numbered calls miss recent writes to odd keys, and odd-numbered calls miss recent writes to even keys. */
const forkedByKey: Visibility = (commit, now, key, nth) => commit < now - 8 || key % 2 === nth % 2
const staleOnOddCalls: Visibility = (commit, now, _, nth) => nth % 2 === 0 || commit < now - 5

const workloads: readonly (readonly [string, Workload, (isBuggy: boolean) => Scenario['serve'], string])[] = [
  ['list-append', listAppend, (isBuggy) => store(isBuggy ? missesLastTwo : seesAll, 'lists'), 'G-single-item'],
  ['rw-register', rwRegister, (isBuggy) => store(isBuggy ? forkedByKey : seesAll), 'G-single-item'],
  ['bank', bank, bankStore, 'wrong-total'],
  ['long-fork', longFork, (isBuggy) => store(isBuggy ? forkedByKey : seesAll), 'long-fork'],
  ['write-skew', writeSkew, (isBuggy) => store(isBuggy ? missesLastTwo : seesAll), 'write-skew'],
  ['dirty-read', dirtyRead, (isBuggy) => store(isBuggy ? forkedByKey : seesAll), 'inconsistent-read'],
  ['causal-reverse', causalReverse, (isBuggy) => store(isBuggy ? forkedByKey : seesAll), 'causal-reverse'],
  ['monotonic', monotonic, (isBuggy) => store(isBuggy ? staleOnOddCalls : seesAll, 'lists'), 'non-monotonic-read'],
  ['predicate', predicate, predicateStore, 'G2'],
]

describe.each(workloads)('the %s workload', (name, workload, serve, type) => {
  test('is valid on a serial store', async () => {
    expect((await runAndCheck(name, { workload, serve: serve(false) })).valid).toBe(true)
  })

  test(`finds ${type} on a store with an isolation bug`, async () => {
    const found = listAnomalyTypes(await runAndCheck(name, { workload, serve: serve(true) }))
    expect(found.some((one) => one.startsWith(type))).toBe(true)
  })
})

describe('a store with stale read-only transactions', () => {
  const workload = listAppend
  /** Read-only transactions see a stale snapshot, which is serializable but not strict serializable. */
  const serve = () => {
    const serveAll = store((commit, now, _, nth) => nth < 0 || commit < now - 5, 'lists')
    return (call: Call, nth: number) => {
      const writes = (call.value as readonly Operation[]).some(([kind]) => kind !== 'r')
      return serveAll(call, writes ? -1 : nth)
    }
  }

  test.each([
    ['strict-serializable', false],
    ['linearizable', false],
    ['serializable', true],
    ['read-committed', true],
  ])('that claims %s gets the verdict valid=%s', async (claimed, valid) => {
    const verdict = await runAndCheck('list-append', { workload, serve: serve(), claimed })
    expect(verdict.valid).toBe(valid)
  })
})
