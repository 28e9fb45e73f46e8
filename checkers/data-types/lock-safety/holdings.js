/**
 * Computes the intervals in which a client certainly held a lock, called holdings. Each acknowledged acquire starts one
 * holding. Holdings are returned in the order of those acknowledgements.
 */
import { INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts';
import { NotInModel } from '../../core/model.ts';
import { isRenewed, readLockOperation, readOwner, } from '../../models/locks/operations.ts';
import { unexpectedOperationError } from '../../shared/define-checker.ts';
import { getRecordedOperation } from '../../shared/part.ts';
import { binarySearch } from '../../shared/sorting.ts';
/**
 * Returns all holdings of a history. O(n log n), because the end of each lease is found by binary search.
 * @param leaseMs the length of every lease; overrides the lease that an acquire records
 * @throws NotInModel if `leaseMs` is finite and the history has no timestamps
 */
export const readHoldings = (history, meter, leaseMs) => {
    if (leaseMs !== undefined && leaseMs < Infinity && history.length > 0 && !history.timed)
        throw new NotInModel('a lease needs times, and the events have none');
    const { type, process, f, partner } = history.columns;
    const holders = new HoldingTracker(history, leaseMs);
    for (let position = 0; position < history.length; position++) {
        meter.step();
        if (process[position] === NEMESIS)
            continue;
        const name = history.fs[f[position]];
        if (name !== 'acquire' && name !== 'release')
            throw unexpectedOperationError(history, position, 'acquire or release');
        const isInvoked = type[position] === INVOKE;
        if (name === 'release' && isInvoked)
            holders.release(position);
        else if (name === 'release' && type[position] === OK)
            holders.released(partner[position]);
        else if (!isInvoked && type[position] === OK)
            holders.acquired(partner[position], position);
    }
    return holders.held;
};
class HoldingTracker {
    history;
    leaseMs;
    held = [];
    locks = new Map();
    /** Maps a process to the name of its client, once a response has revealed that name. */
    names = new Map();
    constructor(history, leaseMs) {
        this.history = history;
        this.leaseMs = leaseMs;
    }
    /** Ends the owner's holding at the invocation of a release that may succeed. */
    release(start) {
        if (readLockOperation(getRecordedOperation(this.history, start)) === undefined)
            return;
        const owner = this.findOwner(start);
        for (const [one, { holding }] of this.lock(start)) {
            // If the releasing process's client name is unknown, assume that the release may end the holding of any named client.
            const mayBeOwner = one === owner || (typeof owner === 'number' && typeof one === 'string');
            if (holding === undefined || !mayBeOwner)
                continue;
            holding.until = Math.min(holding.until, start);
            holding.firstRelease = Math.min(holding.firstRelease, start);
        }
    }
    released(start) {
        const recorded = getRecordedOperation(this.history, start);
        if (readLockOperation(recorded) === undefined)
            return;
        const { releases, holding } = this.ownerState(start, this.findOwner(start));
        releases.push([start, this.history.columns.partner[start]]);
        if (holding?.firstRelease === start && holding.until < start && isRenewed(recorded)) {
            holding.until = start;
            holding.renewed = start;
        }
    }
    acquired(start, from) {
        const { history } = this;
        const op = readLockOperation(getRecordedOperation(history, start));
        if (op?.f !== 'acquire')
            return;
        const { owner, token } = op;
        const { time, key, process } = history.columns;
        if (typeof owner === 'string')
            this.names.set(process[start], owner);
        const ownerState = this.ownerState(start, owner);
        const until = this.leaseMs === undefined ? op.until : time[start] + this.leaseMs * 1e6;
        const leaseEnd = binarySearch(0, time.length, (position) => time[position] >= until);
        const holding = {
            key: key[start],
            owner,
            process: process[start],
            start,
            from,
            token,
            renewed: NONE,
            firstRelease: Infinity,
            leaseEnd,
            until: leaseEnd,
            released: ownerState.releases.findLast(([, end]) => end < start)?.[0] ?? NONE,
        };
        const { holding: before } = ownerState;
        if (before !== undefined)
            before.until = Math.min(before.until, from);
        ownerState.holding = holding;
        this.held.push(holding);
    }
    findOwner(start) {
        const owner = readOwner(getRecordedOperation(this.history, start));
        return typeof owner === 'string' ? owner : (this.names.get(owner) ?? owner);
    }
    lock(start) {
        const key = this.history.columns.key[start];
        const known = this.locks.get(key) ?? new Map();
        this.locks.set(key, known);
        return known;
    }
    ownerState(start, owner) {
        const lock = this.lock(start);
        const known = lock.get(owner) ?? { holding: undefined, releases: [] };
        lock.set(owner, known);
        return known;
    }
}
