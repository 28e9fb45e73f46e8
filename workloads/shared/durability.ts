/**
 * The final reads of the transactional workloads. Without them, no client would ever read the last writes of a run, or
 * a key that the workload has retired.
 *
 * If the promise respects real time, the isolation checker reports a final read that misses a write. Other levels allow
 * a stale snapshot, so the reads repeat for the settling time, and the `durability` checker reports what is still
 * missing.
 */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { type Rule, situationFromStat, withRules } from '../../checkers/core/rule.ts'
import { defineChecker, explainMissingFinalReads, makeVerdict } from '../../checkers/shared/define-checker.ts'
import { abbreviateList, formatTime, pluralize } from '../../checkers/shared/format.ts'
import { implies, listModelsForbidding } from '../../checkers/shared/promises.ts'
import type { Anomaly, Checker, Generator, Plan } from '../../harness/index.ts'
import {
  iterate,
  later,
  milliseconds,
  phases,
  readByAll,
  type TransactionCall,
  timeLimit,
  untilAgreed,
} from '../../harness/run/generators/index.ts'
import { type FinalRead, listFinalReads } from './settling.ts'

type Step = readonly [kind: string, key: number, value: unknown]
type Transaction = TransactionCall<Step>

/** A longer transaction would hold many locks, and might exceed the operation timeout. */
const KEYS_PER_READ = 10
/** The time limit for reading all keys once. */
const ROUND_NS = milliseconds(30_000)
/** How often a round repeats a read that did not succeed, and how long it waits before each repetition. */
const RETRIES = 9
const RETRY_NS = milliseconds(250)

/**
 * Adds final reads of all written keys to a plan and, if the promise allows stale snapshots, the `durability` checker.
 */
export const withFinalReads = <C extends Transaction>(
  context: { readonly claimed: string; readonly options: { readonly settle: number } },
  plan: Plan<C>,
): Plan<C> => {
  const { claimed, options } = context
  const mayLag = !implies(claimed, 'strong-snapshot-isolation')
  const keepsAppends = listModelsForbidding('lost-update').some((model) => model === claimed)
  const writes = new Writes(keepsAppends)
  const final = (): Generator<C> => {
    const reads = planReads(writes.listKeys()) as C[]
    if (!mayLag) return readRound(reads)
    return untilAgreed<C>({
      reads,
      // Replicas may differ by writes of unknown outcome.
      seen: () => '',
      countMissing: (steps) => steps.flatMap((step) => writes.listMissing(step)).length,
      withinNs: milliseconds(options.settle),
      readRound,
    })
  }
  const durability = createDurabilityChecker(keepsAppends, options.settle)
  return {
    ...plan,
    observe: (event) => writes.observe(event),
    final,
    checkpoint: () => ({ calls: readRound(planReads(writes.listKeys()) as C[]) }),
    checkers: { ...plan.checkers, ...(mayLag && { durability }) },
  }
}

const planReads = (keys: readonly number[]): readonly Transaction[] =>
  Array.from({ length: Math.ceil(keys.length / KEYS_PER_READ) }, (_, nth) => ({
    f: 'txn',
    value: keys.slice(nth * KEYS_PER_READ, (nth + 1) * KEYS_PER_READ).map((key) => ['r', key, null]),
  }))

/**
 * Every thread reads the latest keys. Some workloads write thousands of keys, so any one thread reads each of the
 * others.
 */
const readRound = <C extends Transaction>(reads: readonly C[]): Generator<C> =>
  timeLimit(ROUND_NS, phases(readByAll(reads.slice(0, 1)), readEach(reads.slice(1), RETRIES)))

/** Makes each read on any thread, and then repeats the reads that did not succeed. */
const readEach = <C extends Transaction>(reads: readonly C[], retries: number): Generator<C> => {
  const from = (calls: Generator<C>, unread: readonly C[]): Generator<C> => ({
    step(context) {
      const step = calls.step(context)
      if (step.kind !== 'done') return { ...step, next: from(step.next, unread) }
      if (unread.length === 0 || retries === 0) return step
      if (context.free.length < context.threads.length) return { kind: 'pending', next: this }
      return later(RETRY_NS, readEach(unread, retries - 1)).step(context)
    },
    update(_, event) {
      if (event.type !== 'ok' || event.process === 'nemesis') return this
      const isOther = ({ value }: C): boolean => value[0]![1] !== event.value[0]?.[1]
      return from(calls, unread.filter(isOther))
    },
  })
  return from(
    iterate<number, C>(0, (nth) => (nth < reads.length ? [reads[nth]!, nth + 1] : undefined)),
    reads,
  )
}

interface Write {
  readonly step: Step
  /** The index of its transaction's invocation. */
  readonly operation: number
}

class Writes {
  /**
   * The acknowledged writes of each key that a transaction has tried to write. The key of the latest attempt comes
   * last.
   */
  private readonly byKey = new Map<number, Write[]>()
  private readonly invoked = new Map<unknown, number>()

  /** @param keepsAppends false if the promise allows lost updates, so that an append may overwrite a concurrent one */
  constructor(private readonly keepsAppends: boolean) {}

  observe({ type, process, index, value }: HistoryEvent<Transaction>): void {
    if (process === 'nemesis' || type === 'fail' || type === 'info') return
    if (type === 'invoke') this.invoked.set(process, index)
    for (const step of value.filter(([kind]) => kind !== 'r')) {
      const acknowledged = this.byKey.get(step[1]) ?? []
      if (type === 'ok') acknowledged.push({ step, operation: this.invoked.get(process)! })
      else this.byKey.delete(step[1])
      this.byKey.set(step[1], acknowledged)
    }
  }

  /** Lists the keys, the most recently written first. */
  listKeys(): readonly number[] {
    return [...this.byKey.keys()].reverse()
  }

  /** Lists the keys that have an acknowledged write. */
  listAcknowledgedKeys(): readonly number[] {
    return [...this.byKey].flatMap(([key, acknowledged]) => (acknowledged.length > 0 ? key : []))
  }

  /**
   * Lists the acknowledged writes that a read certainly lacks. Any value of a register may have overwritten the others.
   */
  listMissing([, key, value]: Step): readonly Write[] {
    const acknowledged = this.byKey.get(key) ?? []
    if (!Array.isArray(value)) return value === null ? acknowledged : []
    if (value.length > 0 && !this.keepsAppends) return []
    const elements = new Set(value)
    return acknowledged.filter(({ step }) => !elements.has(step[2]))
  }
}

const isReadOnly = ({ value }: Transaction): boolean => value.every(([kind]) => kind === 'r')

interface Loss {
  readonly read: FinalRead<Transaction>
  readonly missing: readonly Write[]
}

const rule: Rule = {
  name: 'lost-write',
  says: 'the writes of a committed transaction are there at the end',
  broken: 'lost the writes of committed transactions',
  source: 'Härder and Reuter 1983',
  situation: situationFromStat('keysRead', 'a final read of a key'),
  isOfModel: true,
}

const createDurabilityChecker = (keepsAppends: boolean, settleMs: number): Checker<Transaction> =>
  withRules(
    [rule],
    defineChecker('durability', (untyped, meter) => {
      const history = untyped as Parameters<Checker<Transaction>>[0]
      const writes = new Writes(keepsAppends)
      for (const event of history) {
        meter.step()
        writes.observe(event)
      }
      /** By key: its first settled read that lacks a write, or else its last final read. */
      const last = new Map<number, Loss>()
      const isLoss = (one?: Loss): boolean => one?.read.isSettled === true && one.missing.length > 0
      for (const read of listFinalReads(history, isReadOnly, settleMs))
        for (const step of read.value) {
          meter.step()
          if (!isLoss(last.get(step[1]))) last.set(step[1], { read, missing: writes.listMissing(step) })
        }
      const late = [...last].flatMap(([key, { missing }]) => (missing.length > 0 ? String(key) : []))
      const reason = `writes of the keys ${abbreviateList(late)} are missing, but no read succeeded after the settling time`
      const written = writes.listAcknowledgedKeys()
      const unread = written.filter((key) => !last.has(key)).map((key) => `key ${key}`)
      return makeVerdict(
        [describeLosses([...last.values()].filter(isLoss), settleMs)],
        [late.length > 0 ? reason : undefined, explainMissingFinalReads(unread)],
        { keysRead: last.size },
        written.length === 0 ? 'no write was acknowledged' : undefined,
      )
    }),
  )

const describeLosses = (losses: readonly Loss[], settleMs: number): Anomaly | undefined => {
  const [first] = losses
  if (first === undefined) return undefined
  const { invoke } = first.read
  const { step, operation } = first.missing[0]!
  const count = losses.reduce((sum, { missing }) => sum + missing.length, 0)
  return {
    type: 'lost-write',
    summary:
      `the final reads lack ${pluralize(count, 'acknowledged write')} after a settling time of ${settleMs} ms: ` +
      `operation ${operation} wrote ${step[2]} to key ${step[1]}, ` +
      `and operation ${invoke.index} did not see it at ${formatTime(invoke.time)}`,
    ops: [operation, invoke.index],
  }
}
