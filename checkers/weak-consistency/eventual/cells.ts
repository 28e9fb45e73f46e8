/**
 * A cell is the smallest unit with its own state: a register, or one element of a set (absent or present). A final state is
 * legal if it results from some order of all acknowledged updates and any subset of the indeterminate ones. The `order`
 * option restricts that order:
 * - `realtime`: updates that did not overlap keep their order.
 * - `any`: no restriction (the arbitration of Burckhardt, "Principles of Eventual Consistency", 2014, ch. 5).
 * - `session`: a register write follows the values that its process had read or written. For sets it is the same as `any`.
 */
import { type History, NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import type { CompletedRead, ReplicaReads } from '../../shared/quiescence.ts'

export type Order = 'realtime' | 'session' | 'any'

/** The state of a cell if concurrent last reads of the replica differ. */
export const UNSETTLED = -1

/** Values of `end` for states that no update produces, and for initial states. */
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
  abstract readonly reads: readonly CompletedRead[]
  /** Number of keys, with one more for operations without a key. */
  readonly keys: number
  readonly phantoms: Phantom[] = []
  readonly duplicates: { readonly cell: number; readonly read: number }[] = []
  attempted = 0
  acknowledged = 0
  /** By cell: the invocation of the acknowledged update that was invoked last, or NONE. */
  protected readonly acked: Int32Array
  /** By state: the latest completion of an update that produces it (`end`), and that update's invocation or NONE (`last`). */
  private readonly end: Int32Array
  protected readonly last: Int32Array
  /** By state: the invocation of its first update, or NONE. */
  protected readonly first: Int32Array
  /** By state: the number of updates that produce it (`updates`), and how many of them are indeterminate (`open`). */
  protected readonly updates: Int32Array
  private readonly open: Int32Array
  /** By state: whether a read returned it before the history became quiescent. */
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

  /** Whether an indeterminate update may have produced the state after the history became quiescent. */
  late(cell: number, state: number): boolean {
    return this.open[state]! > 0 && (this.early[state] === 0 || this.mayReturn(cell, state))
  }

  /** Whether a state that was already read may have been overwritten and then produced again. */
  protected abstract mayReturn(cell: number, state: number): boolean
  /** The cells of a key that an update or a last read contains. */
  abstract cellsOf(key: number): Iterable<number>
  /** Selects the key and the replicas that later calls of `state` and `differs` refer to. */
  abstract visit(key: number, sites: readonly ReplicaReads[]): void
  /** The last state of a cell at a selected replica, or UNSETTLED. */
  abstract state(cell: number, site: number): number
  /** Whether a read differs from the state that the selected replicas agree on. */
  abstract differs(key: number, read: number): boolean
  /** `element 3` or `x`. */
  abstract name(cell: number): string
  /** The element or key alone, for lists. */
  abstract label(cell: number): string | number
  /** `holds element 3` or `x = 7`. */
  abstract describeState(cell: number, state: number): string
  /** Why the updates rule out a last state; undefined if no update could lead to it. */
  abstract contradiction(cell: number, state: number): Contradiction | undefined

  /** Must be called in invocation order. @param end NEVER if the update is indeterminate */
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
