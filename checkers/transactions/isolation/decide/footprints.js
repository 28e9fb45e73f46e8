/**
 * The input of the search: the versions that each transaction installs, and the versions that each of its reads may have
 * seen. Registers, lists and predicate reads are all reduced to this form.
 *
 * Failed transactions are left out. A transaction of unknown outcome has no reads and never completes, so it can always
 * commit last, which is equivalent to not committing.
 */
import { IntList, NONE } from '../../../core/history/typed-arrays.ts';
import { appendTo, internKey } from '../../../core/maps.ts';
import { REAL_TIME, SESSION } from './levels.ts';
/**
 * A sentinel that sorts last. It is the completion time of a transaction of unknown outcome, and the rank of an append that
 * no read saw.
 */
export const NEVER = 2 ** 31 - 1;
/** Whether transaction `one` must precede `other` because of session order or real-time order, whichever `given` selects. */
export const mustPrecede = ({ process, invoked, completed }, given, one, other) => completed[one] < invoked[other] &&
    (given === REAL_TIME || (given === SESSION && process[one] === process[other]));
/**
 * Whether session or real-time order makes it impossible that `reader` saw `version`. That is the case if the version was
 * written after the read, or overwritten before it.
 * @param others transactions that write the version's key
 */
export const isHidden = (footprints, given, version, reader, others) => {
    const writer = footprints.writer[version];
    if (writer === reader)
        return true;
    if (writer !== NONE && mustPrecede(footprints, given, reader, writer))
        return true;
    return others.some((other) => mustPrecede(footprints, given, other, reader) &&
        (writer === NONE || mustPrecede(footprints, given, writer, other)));
};
/**
 * If a read could have seen at most this many versions, a proof has a case for each. With more versions, the proof skips
 * those that session or real-time order rules out.
 */
export const FEW_CANDIDATES = 4;
/** Builds the read columns of `TransactionFootprints`, one transaction at a time. */
export class ReadColumns {
    candidates = [];
    first;
    key;
    source;
    at;
    constructor(transactions, expectedReads = 0) {
        this.first = new Int32Array(transactions + 1);
        this.key = new IntList(new Int32Array(expectedReads));
        this.source = new IntList(new Int32Array(expectedReads));
        this.at = new IntList(new Int32Array(expectedReads));
    }
    get length() {
        return this.key.length;
    }
    add(key, source, at) {
        this.key.push(key);
        this.source.push(source);
        this.at.push(at);
    }
    /** Registers the versions that a read may have seen. @returns the negative `source` value that refers to this list */
    addCandidates(versions) {
        return ~(this.candidates.push(versions) - 1);
    }
    endTransaction(one) {
        this.first[one + 1] = this.key.length;
    }
    finish() {
        const used = ({ items, length }) => items.subarray(0, length);
        return {
            firstRead: this.first,
            readKey: used(this.key),
            source: used(this.source),
            readAt: used(this.at),
            candidates: this.candidates,
        };
    }
}
/** The integers in [first[one], first[one + 1]). */
export const listRowIndexes = (first, one) => Array.from({ length: first[one + 1] - first[one] }, (_, at) => first[one] + at);
/**
 * Keeps only the transactions in `members`. A read is dropped if it may have seen a write by another transaction. Dropping
 * constraints is safe: if the subset has no valid commit order, neither has the full history.
 * @param members in ascending order
 */
export const restrictFootprints = (all, members, { view, given, allowsPhantoms }) => {
    const written = members.flatMap((one) => listRowIndexes(all.firstVersion, one));
    const keys = new Map();
    for (const version of written)
        internKey(keys, all.key[version]);
    for (const one of members)
        for (const read of listRowIndexes(all.firstRead, one))
            internKey(keys, all.readKey[read]);
    const versions = [...keys.keys(), ...written];
    const renumbered = new Map(versions.map((version, at) => [version, at]));
    const numbers = new Map(members.map((one, at) => [one, at]));
    const writersOfKey = new Map();
    for (const version of written)
        appendTo(writersOfKey, all.key[version], all.writer[version]);
    const reads = new ReadColumns(members.length);
    const hidden = new Map();
    const sourceOf = (read, reader) => {
        const source = all.source[read];
        if (source >= 0)
            return renumbered.get(source);
        const others = view === 'committed' ? [] : (writersOfKey.get(all.readKey[read]) ?? []);
        const kept = [];
        const candidates = all.candidates[~source];
        for (const version of candidates) {
            if (renumbered.has(version))
                kept.push(renumbered.get(version));
            else if (candidates.length <= FEW_CANDIDATES ||
                !isHidden(all, given, version, reader, others))
                return undefined;
        }
        if (kept.length < candidates.length)
            hidden.set(reads.length, candidates.length - kept.length);
        return reads.addCandidates(kept);
    };
    const firstVersion = new Int32Array(members.length + 1).fill(keys.size);
    for (const [at, one] of members.entries()) {
        firstVersion[at + 1] = firstVersion[at] + all.firstVersion[one + 1] - all.firstVersion[one];
        for (const read of listRowIndexes(all.firstRead, one)) {
            const source = allowsPhantoms && all.readAt[read] < 0 ? undefined : sourceOf(read, one);
            if (source !== undefined)
                reads.add(keys.get(all.readKey[read]), source, all.readAt[read]);
        }
        reads.endTransaction(at);
    }
    const pick = (column, rows) => Int32Array.from(rows, (row) => column[row]);
    return {
        size: members.length,
        original: pick(all.original, members),
        process: pick(all.process, members),
        invoked: pick(all.invoked, members),
        completed: pick(all.completed, members),
        hasRealTime: all.hasRealTime,
        keys: keys.size,
        originalKey: pick(all.originalKey, [...keys.keys()]),
        firstVersion,
        writer: pick(all.writer, versions).map((one) => numbers.get(one) ?? NONE),
        key: pick(all.key, versions).map((key) => keys.get(key)),
        writtenAt: pick(all.writtenAt, versions),
        hidden,
        rank: all.rank && pick(all.rank, versions),
        ...reads.finish(),
    };
};
