/**
 * Tracks each session's last write to each key, and links each write to the previous one. The entries of a key are adjacent
 * in memory, because every read of the key scans all of them.
 */
import { NONE } from '../../core/history/typed-arrays.ts';
import { bucketSort } from '../../shared/sorting.ts';
export class LastWrites {
    history;
    /**
     * The table has one slot for each pair of a key and a session that writes it. A key's slots are the range [start[key],
     * start[key + 1]).
     */
    start;
    /** The session of each slot. */
    session;
    /** For each slot: the latest write recorded so far, as an index into `history.write`, or NONE. */
    last;
    /**
     * For each slot: the index within its session of the transaction that made the latest write. Cached because most reads
     * need only this.
     */
    lastSessionIndex;
    /** For each write: the same session's previous write to the same key, or NONE. */
    older;
    slot;
    /** O(writes + keys + sessions) */
    constructor(history) {
        this.history = history;
        const { transactions, sessions, session, write } = history;
        const { keys, key, owner } = transactions;
        const sessionOf = write.map((at) => session[owner[at]]);
        const bySession = bucketSort(sessionOf, sessions).items;
        const { offset, items } = bucketSort(bySession.map((one) => key[write[one]]), keys);
        this.start = new Int32Array(keys + 1);
        this.slot = new Int32Array(write.length);
        this.older = new Int32Array(write.length).fill(NONE);
        const slots = new Int32Array(write.length);
        let used = 0;
        for (let one = 0; one < keys; one++) {
            for (let at = offset[one]; at < offset[one + 1]; at++) {
                const next = bySession[items[at]];
                const before = at === offset[one] ? NONE : bySession[items[at - 1]];
                if (before !== NONE && sessionOf[before] === sessionOf[next])
                    this.older[next] = before;
                else
                    slots[used++] = sessionOf[next];
                this.slot[next] = used - 1;
            }
            this.start[one + 1] = used;
        }
        this.session = slots.slice(0, used);
        this.last = new Int32Array(used).fill(NONE);
        this.lastSessionIndex = new Int32Array(used).fill(NONE);
    }
    get bytes() {
        return this.older.length * 8 + this.start.length * 4 + this.session.length * 12;
    }
    /** The transaction that made a write. */
    of(write) {
        const { transactions, write: at } = this.history;
        return transactions.owner[at[write]];
    }
    /** Forgets all recorded writes, so that the table can be reused. */
    clear() {
        this.last.fill(NONE);
        this.lastSessionIndex.fill(NONE);
    }
    /** Records a transaction's writes. Must be called in session order. O(writes) */
    add(one) {
        const { sessionIndex, firstWrite } = this.history;
        for (let at = firstWrite[one]; at < firstWrite[one + 1]; at++) {
            this.last[this.slot[at]] = at;
            this.lastSessionIndex[this.slot[at]] = sessionIndex[one];
        }
    }
}
