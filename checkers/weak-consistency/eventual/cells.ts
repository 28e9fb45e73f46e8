/**
 * A cell is the smallest thing with a state of its own: an element of a set (absent or present) or a register.
 * A state may be the last one if some order of all acknowledged updates, and any of unknown outcome, ends in
 * it. With `order: 'realtime'` updates that did not overlap keep their order; with `'any'` they need not (the
 * arbitration of Burckhardt, "Principles of Eventual Consistency", 2014, ch. 5). `'session'` is between them, for
 * registers: a write comes after the values that its own process had read or written before. For sets it is `'any'`.
 */
import { type History, NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import type { Read, ReplicaReads } from '../../shared/quiescence.ts'

export type Order = 'realtime' | 'session' | 'any'

/** The state of a cell if concurrent last reads of the replica differ. */
export const UNSETTLED = -1

/** `end` of states that no update leads to, and of the initial ones. */
const UNWRITTEN = -2
const INITIAL = -1

export interface Phantom {
  readonly cell: number
  readonly state: number
  readonly read: number
  readonly why: string
}

export interface Contradiction {
  readonly type: 'lost' | 'resurrected'
  /** Positions of the invocations that rule the state out. */
  readonly updates: readonly number[]
  readonly why: string
}

/** States of different cells have different numbers. */
export abstract class Cells {
  /** All ok reads, in the order of their completions. */
  abstract readonly reads: readonly Read[]
  /** Number of keys, with one more for operations without a key. */
  readonly keys: number
  readonly phantoms: Phantom[] = []
  readonly duplicates: { readonly cell: number; readonly read: number }[] = []
  attempted = 0
  acknowledged = 0
  /** By cell: the invocation of the acknowledged update that was invoked last, or NONE. */
  protected readonly acked: Int32Array
  /** By state: the end of the last of its updates, and the invocation of this update, or NONE. */
  private readonly end: Int32Array
  protected readonly last: Int32Array
  /** By state: the invocation of its first update, or NONE. */
  protected readonly first: Int32Array
  /** By state: the number of its updates, and of those of unknown outcome. */
  protected readonly updates: Int32Array
  private readonly open: Int32Array
  /** By state: whether a read returned it before the history was at rest. */
  protected readonly early: Uint8Array
  private readonly updatedKeys: Uint8Array

  /** @param initial the initial states */
  constructor(
    readonly history: History,
    private readonly order: Order,
    cells: number,
    states: number,
    initial: Iterable<number>,
  ) {
    const byState = (): Int32Array => new Int32Array(states).fill(NONE)
    this.keys = history.keys.length + 1
    this.updatedKeys = new Uint8Array(this.keys)
    this.acked = new Int32Array(cells).fill(NONE)
    this.end = byState().fill(UNWRITTEN)
    for (const state of initial) this.end[state] = INITIAL
    this.last = byState()
    this.first = byState()
    this.updates = new Int32Array(states)
    this.open = new Int32Array(states)
    this.early = new Uint8Array(states)
  }

  updated(key: number): boolean {
    return this.updatedKeys[key] === 1
  }

  possible(cell: number, state: number): boolean {
    const end = this.end[state]!
    if (end === UNWRITTEN || this.acked[cell] === NONE) return end !== UNWRITTEN
    return this.order === 'realtime' ? end >= this.acked[cell]! : end !== INITIAL
  }

  /** Whether an update of unknown outcome may have caused the state after the history came to rest. */
  late(cell: number, state: number): boolean {
    return this.open[state]! > 0 && (this.early[state] === 0 || this.mayReturn(cell, state))
  }

  /** Whether a state that was seen may have been replaced, and caused again. */
  protected abstract mayReturn(cell: number, state: number): boolean
  /** The cells of a key that an update or a last read contains. */
  abstract cellsOf(key: number): Iterable<number>
  /** Selects the replicas of a key that `state` and `differs` are about. */
  abstract visit(key: number, sites: readonly ReplicaReads[]): void
  /** The last state of a cell at a selected replica, or UNSETTLED. */
  abstract state(cell: number, site: number): number
  /** Whether a final read shows another state than the selected replicas, which agree. */
  abstract differs(key: number, read: number): boolean
  /** `element 3` or `x`. */
  abstract name(cell: number): string
  /** The element or key alone, for lists. */
  abstract label(cell: number): string | number
  /** `holds element 3` or `x = 7`. */
  abstract describeState(cell: number, state: number): string
  /** Why the updates rule out a last state; undefined if no update could lead to it. */
  abstract contradiction(cell: number, state: number): Contradiction | undefined

  /** Updates come in the order of their invocations. @param end NEVER for an unknown outcome */
  protected noteUpdate(key: number, cell: number, state: number, start: number, end: number): void {
    this.attempted++
    this.updatedKeys[key] = 1
    this.updates[state]!++
    if (this.first[state] === NONE) this.first[state] = start
    if (end === NEVER) this.open[state]!++
    else {
      this.acknowledged++
      this.acked[cell] = start
    }
    if (end <= this.end[state]!) return
    this.end[state] = end
    this.last[state] = start
  }
}
