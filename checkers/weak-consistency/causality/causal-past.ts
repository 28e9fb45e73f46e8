/**
 * Computes the ordering constraints that causal consistency puts on writes (Cerone, Bernardi & Gotsman, CONCUR 2015,
 * with sessions; Biswas & Enea, OOPSLA 2019): if a transaction reads a key from t1, every other writer t2 of that key
 * in the reader's causal past must come before t1. The caller checks the constraints for cycles.
 *
 * Transactions are visited in topological order, and a vector clock represents the causal past of each. Only the last
 * such t2 of each session is needed, because session order covers the earlier ones.
 *
 * Example: session A writes x = 1 and then y = 1, session B writes x = 2, and session C reads y = 1 and then x = 2. The
 * write x = 1 is in the causal past of C's second read, so it must come before x = 2.
 *
 * The cost is O(n · sessions). The algorithm is AWDIT's (Møldrup & Pavlogiannis, PLDI 2025), with two changes that save
 * most of its time and memory: constraints that t1's own past implies are not stored, and the initial state is a
 * transaction that precedes all others.
 */

import { NONE } from '../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { VectorClocks } from './clocks.ts'
import { OrderConstraints } from './implied.ts'
import { LastWrites } from './last-writes.ts'
import { INITIAL, type PrecedenceGraph, type SessionHistory } from './session-history.ts'

const OPEN = 1
const DONE = 2

/**
 * Computes each transaction's causal past, and the write orderings that its reads imply. The graph may have extra nodes
 * after the transactions, which stand for list elements.
 */
export class CausalPast {
  /** The ordering constraints that the reads imply. */
  readonly implied = new OrderConstraints()
  private readonly state: Uint8Array
  /** The stack of the depth-first search. For each entry, `passed` counts the reads-from edges already followed. */
  private readonly path: number[] = []
  private readonly passed: number[] = []
  private readonly clocks: VectorClocks
  /** For each transaction: how many successors have yet to use its vector clock. At 0, the clock is freed. */
  private readonly waiting: Int32Array

  constructor(
    private readonly history: SessionHistory,
    private readonly precedence: PrecedenceGraph,
    private readonly meter: ResourceMeter,
    /** If set, only this session's reads produce constraints. */
    private readonly observer?: number,
    /** Whether to keep the vector clocks of all writers instead of freeing them. `precedes` needs them. */
    keepsClocks = false,
    /** Pass this in to reuse one table across several searches of the same history. */
    private readonly writes = new LastWrites(history),
  ) {
    const { previous, seen } = precedence
    this.state = new Uint8Array(previous.length)
    this.clocks = new VectorClocks(previous.length, history.sessions, meter)
    writes.clear()
    this.waiting = new Int32Array(previous.length)
    for (let at = 0; at < seen.length; at++) if (seen[at]! >= 0) this.waiting[seen[at]!]!++
    for (let one = 0; one < previous.length; one++) if (previous[one] !== NONE) this.waiting[previous[one]!]!++
    const { firstWrite } = history
    if (keepsClocks)
      for (let one = 0; one < firstWrite.length - 1; one++)
        if (firstWrite[one] !== firstWrite[one + 1]) this.waiting[one]!++
    meter.hold(previous.length * 5 + this.writes.bytes)
  }

  /**
   * Visits all transactions in topological order, and fills `implied`. O(n · sessions)
   * @returns false if there is a cycle
   * @throws LimitExceededError
   */
  visitAll(): boolean {
    const { happened } = this.history
    for (let one = 0; one < happened.length; one++) if (happened[one] === 1 && !this.visit(one)) return false
    return true
  }

  /** Whether transaction `one` is in the causal past of `writer`, or is `writer` itself. Requires `keepsClocks`. */
  precedes(one: number, writer: number): boolean {
    const { session, sessionIndex } = this.history
    if (session[one] === session[writer]) return sessionIndex[one]! <= sessionIndex[writer]!
    return this.clocks.items[this.clocks.at(writer) + session[one]!]! >= sessionIndex[one]!
  }

  /** Visits a transaction after all of its predecessors. @returns false if there is a cycle */
  private visit(root: number): boolean {
    const { path, passed, state } = this
    if (state[root] === DONE) return true
    let depth = 0
    path[0] = root
    passed[0] = 0
    while (depth >= 0) {
      const one = path[depth]!
      const before = this.findUnvisitedPredecessor(one, depth)
      if (before === NONE) {
        this.computeClock(one)
        state[one] = DONE
        depth--
        continue
      }
      if (state[before] === OPEN) return false
      state[one] = OPEN
      path[++depth] = before
      passed[depth] = 0
    }
    return true
  }

  /** A direct predecessor that was not visited yet, or NONE. */
  private findUnvisitedPredecessor(one: number, depth: number): number {
    const { previous, first, seen } = this.precedence
    const before = previous[one]!
    if (before !== NONE && this.state[before] !== DONE) return before
    const end = first[one + 1]!
    for (let at = first[one]! + this.passed[depth]!; at < end; at++) {
      const from = seen[at]!
      if (from >= 0 && this.state[from] !== DONE) return from
      this.passed[depth]!++
    }
    return NONE
  }

  private computeClock(one: number): void {
    const { first, seen } = this.precedence
    this.meter.step()
    this.inheritSessionClock(one)
    const from = first[one]!
    const end = first[one + 1]!
    for (let at = from; at < end; at++) if (seen[at]! >= 0) this.mergeClock(seen[at]!, one)
    if (this.isTransaction(one)) {
      if (this.observer === undefined || this.observer === this.history.session[one]) this.findImplied(one)
      this.writes.add(one)
    }
    for (let at = from; at < end; at++) if (seen[at]! >= 0) this.releaseClock(seen[at]!)
    if (this.waiting[one] === 0) this.clocks.release(one)
  }

  private isTransaction(node: number): boolean {
    return node < this.history.transactions.size
  }

  private inheritSessionClock(one: number): void {
    const { session, sessionIndex } = this.history
    const before = this.precedence.previous[one]!
    if (before === NONE) {
      this.clocks.create(one)
      return
    }
    if (this.waiting[before] === 1) this.clocks.move(before, one)
    else this.clocks.copy(before, one)
    this.waiting[before]!--
    if (this.isTransaction(one)) this.clocks.items[this.clocks.at(one) + session[one]!] = sessionIndex[before]!
  }

  /** Merges the clock of a transaction into that of its reader. */
  private mergeClock(from: number, one: number): void {
    const { clocks } = this
    const { session, sessionIndex } = this.history
    const { items, sessions } = clocks
    const to = clocks.at(one)
    const own = this.isTransaction(from) ? to + session[from]! : NONE
    if (own !== NONE && items[own]! >= sessionIndex[from]!) return
    const at = clocks.at(from)
    for (let other = 0; other < sessions; other++)
      if (items[at + other]! > items[to + other]!) items[to + other] = items[at + other]!
    if (own !== NONE) items[own] = sessionIndex[from]!
  }

  private releaseClock(from: number): void {
    if (--this.waiting[from]! === 0) this.clocks.release(from)
  }

  private findImplied(one: number): void {
    const { firstRead, source } = this.history
    const offset = this.precedence.first[one]! - firstRead[one]!
    for (let read = firstRead[one]!; read < firstRead[one + 1]!; read++)
      if (source[read]! >= 0 || source[read] === INITIAL)
        this.addConstraintsForRead(read, one, this.precedence.seen[read + offset]!)
  }

  /**
   * Adds the constraints for one read. For each session, it finds the last write to the key in the reader's causal
   * past. That write must precede the version that was read.
   */
  private addConstraintsForRead(read: number, one: number, node: number): void {
    const { transactions, session, sessionIndex, source } = this.history
    const { start, session: sessionOf, last, lastSessionIndex, older } = this.writes
    const { items } = this.clocks
    const key = transactions.key[this.history.read[read]!]!
    const to = source[read]!
    const seen = this.clocks.at(one)
    const known = to === INITIAL ? NONE : this.clocks.at(node)
    const toSession = to === INITIAL ? NONE : session[to]!
    const toSessionIndex = to === INITIAL ? NONE : sessionIndex[to]!
    const end = start[key + 1]!
    for (let slot = start[key]!; slot < end; slot++) {
      const other = sessionOf[slot]!
      let covered = NONE
      if (to !== INITIAL) covered = toSession === other ? toSessionIndex : items[known + other]!
      // Common case: the writer of the version had already seen this session's last write, so the order is known.
      if (lastSessionIndex[slot]! <= covered) continue
      const until = items[seen + other]!
      if (until <= covered) continue
      let write = last[slot]!
      while (write !== NONE && this.sessionIndexOfWrite(write) > until) write = older[write]!
      if (write !== NONE && this.sessionIndexOfWrite(write) > covered) this.implied.add(this.writes.of(write), to, read)
    }
  }

  /** The index of a write's transaction in its session. */
  private sessionIndexOfWrite(write: number): number {
    return this.history.sessionIndex[this.writes.of(write)]!
  }
}
