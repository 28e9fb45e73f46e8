/**
 * Decides which final states are legal, one cell at a time. A cell is a register, or one element of a set (absent or
 * present). A final state is legal if it results from some order of all acknowledged updates and any subset of the
 * indeterminate ones. The `order` option restricts that order:
 * - `realtime`: updates that did not overlap keep their order.
 * - `any`: no restriction (the arbitration of Burckhardt, "Principles of Eventual Consistency", 2014, ch. 5).
 * - `session`: a register write follows the values that its process had read or written. For sets it is the same as `any`.
 */
import { NONE } from '../../core/history/history.ts';
import { NEVER } from '../../shared/part.ts';
/** Marks a cell whose final state at a replica is unclear, because the replica's last reads were concurrent and disagree. */
export const UNSETTLED = -1;
/** Special values of `CellHistory.end`: UNWRITTEN for a state that no update produces, INITIAL for an initial state. */
const UNWRITTEN = -2;
const INITIAL = -1;
/**
 * The updates and reads of a history, per cell (a register or set element). Each pair of a cell and a value is a numbered
 * state.
 */
export class CellHistory {
    history;
    order;
    /** The number of keys, plus one for operations that have no key. */
    keys;
    phantoms = [];
    duplicates = [];
    attempted = 0;
    acknowledged = 0;
    /** For each cell: the invocation position of its last acknowledged update, or NONE. */
    acked;
    /**
     * For each state: when the last update that produces it completed (`end`), and when that update was invoked (`last`, or
     * NONE).
     */
    end;
    last;
    /** For each state: the invocation position of the first update that produces it, or NONE. */
    first;
    /** For each state: how many updates produce it (`updates`), and how many of those are indeterminate (`open`). */
    updates;
    open;
    /** For each state: 1 if a read returned it before the history became quiescent. */
    early;
    updatedKeys;
    /** @param initial the state in which each cell starts */
    constructor(history, order, cells, states, initial) {
        this.history = history;
        this.order = order;
        const byState = () => new Int32Array(states).fill(NONE);
        this.keys = history.keys.length + 1;
        this.updatedKeys = new Uint8Array(this.keys);
        this.acked = new Int32Array(cells).fill(NONE);
        this.end = byState().fill(UNWRITTEN);
        for (const state of initial)
            this.end[state] = INITIAL;
        this.last = byState();
        this.first = byState();
        this.updates = new Int32Array(states);
        this.open = new Int32Array(states);
        this.early = new Uint8Array(states);
    }
    isUpdated(key) {
        return this.updatedKeys[key] === 1;
    }
    isLegalFinalState(cell, state) {
        const end = this.end[state];
        if (end === UNWRITTEN || this.acked[cell] === NONE)
            return end !== UNWRITTEN;
        return this.order === 'realtime' ? end >= this.acked[cell] : end !== INITIAL;
    }
    /** Whether an indeterminate update may have produced the state after the history became quiescent. */
    late(cell, state) {
        return this.open[state] > 0 && (this.early[state] === 0 || this.mayRecur(cell, state));
    }
    /**
     * Records an update that sets a cell to a state. Call it in invocation order. @param end NEVER if the update is
     * indeterminate
     */
    noteUpdate(key, cell, state, start, end) {
        this.attempted++;
        this.updatedKeys[key] = 1;
        this.updates[state]++;
        if (this.first[state] === NONE)
            this.first[state] = start;
        if (end === NEVER)
            this.open[state]++;
        else {
            this.acknowledged++;
            this.acked[cell] = start;
        }
        if (end <= this.end[state])
            return;
        this.end[state] = end;
        this.last[state] = start;
    }
}
