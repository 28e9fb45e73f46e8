/**
 * For tests: levels of isolation as their definitions say it, by trying every choice of the transactions that may have happened, every
 * order in which they commit and every set of earlier transactions that each may have seen. For about five transactions.
 * After the axioms of Cerone, Bernardi & Gotsman (CONCUR 2015); the two weakest levels, in which single reads see
 * others, after Adya (1999) and Bailis et al. (VLDB 2013). A list is the trace of its versions, as in Elle: every list
 * that was read is a beginning of the appends in the order of their commits, and its reader has seen every transaction whose element
 * it holds. That a transaction sees its own writes, and the same when it reads twice, is asked for from read atomic on (Elle's `internal`).
 */
import type { History } from '../core/history/history.ts'

type Key = string | number
type Step = readonly [f: string, key: Key, value: unknown]

interface Txn {
  readonly process: number
  readonly start: number
  /** Infinity where nobody knows. */
  readonly end: number
  readonly steps: readonly Step[]
}

export const kinds = [
  'read-committed',
  'monotonic-atomic-view',
  'read-atomic',
  'causal',
  'prefix',
  'parallel-snapshot-isolation',
  'snapshot-isolation',
  'serializable',
] as const
export type Kind = (typeof kinds)[number]

/** What orders transactions beside what they read: nothing, their sessions, or real time. */
export type Given = 'nothing' | 'session' | 'realtime'

export interface Level {
  readonly kind: Kind
  readonly given: Given
}

/** The state before the first transaction; a key that is not there began with nothing. */
export type Initial = Readonly<Record<Key, unknown>>

/** Whether a history of lists or of registers keeps a level. */
export const keeps = (history: History, level: Level, initial: Initial = {}): boolean =>
  choices(history).some((txns) => new Orders(level, initial).some(txns, []))

/** The transactions that happened, for every choice of those that may have; what these read tells nothing. */
const choices = (history: History): Txn[][] => {
  let all: Txn[][] = [[]]
  for (const { invoke, completion, outcome } of history.operations()) {
    if (outcome === 'fail') continue
    const ok = outcome === 'ok'
    const steps = (ok ? completion! : invoke).value as readonly Step[]
    const txn: Txn = {
      process: invoke.process as number,
      start: invoke.index,
      end: ok ? completion!.index : Number.POSITIVE_INFINITY,
      steps: ok ? steps : steps.filter(([f]) => f !== 'r'),
    }
    const happened = all.map((txns) => [...txns, txn])
    all = ok ? happened : [...all, ...happened]
  }
  return all
}

/** A transaction that has committed, and the places of those that it has seen, as bits. */
interface Placed {
  readonly txn: Txn
  readonly seen: number
}

class Orders {
  constructor(
    private readonly level: Level,
    private readonly initial: Initial,
  ) {}

  /** Whether the rest can commit, one after another, behind those that have. */
  some(left: readonly Txn[], order: readonly Placed[]): boolean {
    return (
      left.length === 0 ||
      left.some((txn) => {
        if (left.some((other) => this.precedes(other, txn))) return false
        const rest = left.filter((other) => other !== txn)
        if (this.level.kind === 'read-committed' || this.level.kind === 'monotonic-atomic-view')
          return this.reads(txn, order, 0, []) && this.some(rest, [...order, { txn, seen: 0 }])
        return this.views(order.length).some(
          (seen) => this.allows(txn, order, seen) && this.some(rest, [...order, { txn, seen }]),
        )
      })
    )
  }

  /** All sets of earlier transactions that one may have seen. */
  private views(length: number): readonly number[] {
    const { kind } = this.level
    if (kind === 'serializable') return [2 ** length - 1]
    if (kind === 'prefix' || kind === 'snapshot-isolation')
      return Array.from({ length: length + 1 }, (_, some) => 2 ** some - 1)
    return Array.from({ length: 2 ** length }, (_, seen) => seen)
  }

  private precedes(a: Txn, b: Txn): boolean {
    const { given } = this.level
    if (given === 'session') return a.process === b.process && a.start < b.start
    return given === 'realtime' && a.end < b.start
  }

  /** Whether a transaction may commit behind `order`, having seen some of it. */
  private allows(txn: Txn, order: readonly Placed[], seen: number): boolean {
    const { kind } = this.level
    const sees = (at: number): boolean => (seen & (1 << at)) !== 0
    const every = (must: (placed: Placed, at: number) => boolean): boolean =>
      order.every((placed, at) => sees(at) || !must(placed, at))
    if (!every((placed) => this.precedes(placed.txn, txn))) return false
    const isTransitive = kind === 'causal' || kind === 'parallel-snapshot-isolation'
    if (isTransitive && !order.every((placed, at) => !sees(at) || (placed.seen & ~seen) === 0))
      return false
    const guards = kind === 'snapshot-isolation' || kind === 'parallel-snapshot-isolation'
    if (guards && !every((placed) => writesOf(txn).some((key) => writes(placed.txn, key))))
      return false
    return this.explains(txn, order, sees)
  }

  /** Whether each read is what the last one of those seen left, and what the transaction itself did since. */
  private explains(txn: Txn, order: readonly Placed[], sees: (at: number) => boolean): boolean {
    const own = new Map<Key, unknown>()
    return txn.steps.every(([f, key, value]) => {
      const last = order.findLastIndex((placed, at) => sees(at) && writes(placed.txn, key))
      const before = own.has(key) ? own.get(key) : this.version(key, order, last)
      const seesUntil = (end: number): boolean =>
        order.every((placed, at) => at >= end || sees(at) || !writes(placed.txn, key))
      if (f === 'r') {
        own.set(key, before)
        return same(before, value) && (!Array.isArray(value) || seesUntil(last))
      }
      own.set(key, written(before, f, value))
      // A list that shows the transaction's own append shows all that were appended before.
      return f !== 'append' || !readsOwn(txn, key) || seesUntil(order.length)
    })
  }

  /** Whether the reads from a step on can each see some version, the later ones of no older state where the level says so. */
  private reads(
    txn: Txn,
    order: readonly Placed[],
    from: number,
    seen: readonly number[],
  ): boolean {
    const at = txn.steps.findIndex(([f], place) => place >= from && f === 'r')
    if (at === -1) return true
    const [, key, value] = txn.steps[at]!
    const isMonotonic = this.level.kind === 'monotonic-atomic-view'
    return this.sources(txn.steps.slice(0, at), order, key, value).some((source) => {
      const isOlder = seen.some((other) => other > source && writes(order[other]!.txn, key))
      if (isMonotonic && source !== OWN && isOlder) return false
      const isShown = (other: number): boolean =>
        other === source ||
        (Array.isArray(value) && other < source && writes(order[other]!.txn, key))
      return this.reads(txn, order, at + 1, [...seen, ...[...order.keys()].filter(isShown)])
    })
  }

  /** The places of the transactions whose versions a read may have seen; INITIAL, or OWN. */
  private sources(
    earlier: readonly Step[],
    order: readonly Placed[],
    key: Key,
    value: unknown,
  ): readonly number[] {
    const writers = order.flatMap(({ txn }, at) => (writes(txn, key) ? [at] : []))
    const found = [INITIAL, ...writers].filter((at) => same(this.version(key, order, at), value))
    const last = writers.at(-1) ?? INITIAL
    let own = this.version(key, order, last)
    for (const [f, other, given] of earlier) {
      if (f === 'r' || other !== key) continue
      own = written(own, f, given)
      // Behind its own append a transaction reads those of others as well.
      if (same(own, value)) found.push(f === 'append' ? last : OWN)
    }
    return found
  }

  /** What a key holds when the transaction at a place of the order has committed. */
  private version(key: Key, order: readonly Placed[], at: number): unknown {
    return order
      .slice(0, at + 1)
      .flatMap(({ txn }) => txn.steps)
      .filter(([f, other]) => f !== 'r' && other === key)
      .reduce<unknown>((value, [f, , given]) => written(value, f, given), this.initial[key] ?? null)
  }
}

const INITIAL = -1
const OWN = -2

const written = (before: unknown, f: string, value: unknown): unknown =>
  f === 'append' ? [...((before ?? []) as readonly unknown[]), value] : value

const writesOf = ({ steps }: Txn): readonly Key[] =>
  steps.filter(([f]) => f !== 'r').map(([, key]) => key)

const writes = (txn: Txn, key: Key): boolean => writesOf(txn).includes(key)

/** Whether a transaction reads a list after it has appended to it. */
const readsOwn = ({ steps }: Txn, key: Key): boolean => {
  const first = steps.findIndex(([f, other]) => f === 'append' && other === key)
  return steps.slice(first).some(([f, other]) => f === 'r' && other === key)
}

/** No list and the empty one are the same. */
const same = (one: unknown, other: unknown): boolean =>
  JSON.stringify(one ?? []) === JSON.stringify(other ?? [])
