/**
 * Decides which final states are legal, one cell at a time. A cell is a register, or one element of a set (absent or
 * present). A final state is legal if it results from some order of all acknowledged updates and any subset of the
 * indeterminate ones. The `order` option restricts that order:
 * - `realtime`: updates that did not overlap keep their order.
 * - `any`: no restriction (the arbitration of Burckhardt, "Principles of Eventual Consistency", 2014, ch. 5).
 * - `session`: a register write follows the values that its process had read or written. For sets it is the same as
 *   `any`.
 */
import { type History, NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import type { CompletedRead, ReplicaReads } from '../../shared/quiescence.ts'

export type UpdateOrder = 'realtime' | 'session' | 'any'

/**
 * Marks a cell whose final state at a replica is unclear, because the replica's last reads were concurrent and
 * disagree.
 */
export const UNSETTLED = -1

/** Special values of `CellHistory.end`: UNWRITTEN for a state that no update produces, INITIAL for an initial state. */
const UNWRITTEN = -2
const INITIAL = -1

export interface UnwrittenStateRead {
  readonly cell: number
  readonly state: number
  readonly read: number
  readonly why: string
}

export interface IllegalCellState {
  readonly type: 'lost' | 'resurrected'
  /** The history positions of the updates that make the state illegal. */
  readonly updates: readonly number[]
  readonly why: string
}

/**
 * The updates and reads of a history, per cell (a register or set element). Each pair of a cell and a value is a
 * numbered state.
 */
export abstract class CellHistory {
  /** All ok reads, in the order of their completions. */
  abstract readonly reads: readonly CompletedRead[]
  /** The number of keys, plus one for operations that have no key. */
  readonly keys: number
  readonly phantoms: UnwrittenStateRead[] = []
  readonly duplicates: { readonly cell: number; readonly read: number }[] = []
  attempted = 0
  acknowledged = 0
  /** For each cell: the invocation position of its last acknowledged update, or NONE. */
  protected readonly acked: Int32Array
  /**
   * For each state: when the last update that produces it completed (`end`), and when that update was invoked (`last`,
   * or NONE).
   */
  private readonly end: Int32Array
  protected readonly last: Int32Array
  /** For each state: the invocation position of the first update that produces it, or NONE. */
  protected readonly first: Int32Array
  /** For each state: how many updates produce it (`updates`), and how many of those are indeterminate (`open`). */
  protected readonly updates: Int32Array
  private readonly open: Int32Array
  /** For each state: 1 if a read returned it before the history became quiescent. */
  protected readonly early: Uint8Array
  private readonly updatedKeys: Uint8Array

  /** @param initial the state in which each cell starts */
  constructor(
    readonly history: History,
    private readonly order: UpdateOrder,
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

  isUpdated(key: number): boolean {
    return this.updatedKeys[key] === 1
  }

  isLegalFinalState(cell: number, state: number): boolean {
    const end = this.end[state]!
    if (end === UNWRITTEN || this.acked[cell] === NONE) return end !== UNWRITTEN
    return this.order === 'realtime' ? end >= this.acked[cell]! : end !== INITIAL
  }

  /** Whether an indeterminate update may have produced the state after the history became quiescent. */
  late(cell: number, state: number): boolean {
    return this.open[state]! > 0 && (this.early[state] === 0 || this.mayRecur(cell, state))
  }

  /** Whether a state that was already read may have been overwritten and then produced again. */
  protected abstract mayRecur(cell: number, state: number): boolean
  /** Lists the cells of a key: the register itself, or the elements of the set. */
  abstract cellsOf(key: number): Iterable<number>
  /** Selects the key and the replicas that later calls of `state` and `differs` refer to. */
  abstract visit(key: number, replicas: readonly ReplicaReads[]): void
  /** The final state of a cell at one of the selected replicas. UNSETTLED if that replica's last reads disagree. */
  abstract state(cell: number, replica: number): number
  /** Whether a read differs from the state that the selected replicas agree on. */
  abstract differs(key: number, read: number): boolean
  /** Names a cell in messages, e.g. "element 3" or "x". */
  abstract name(cell: number): string
  /** The bare element or key of a cell, for use in lists. */
  abstract label(cell: number): string | number
  /** Describes a state in messages, e.g. "holds element 3" or "x = 7". */
  abstract describeState(cell: number, state: number): string
  /**
   * Explains why a final state is illegal. Undefined if no update produces the state, which makes it a phantom instead.
   */
  abstract contradiction(cell: number, state: number): IllegalCellState | undefined

  /**
   * Records an update that sets a cell to a state. Call it in invocation order. @param end NEVER if the update is
   * indeterminate
   */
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
