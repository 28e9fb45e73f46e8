/**
 * Merges lists so that all advance at the same relative speed, by sorting the items by their relative position in their
 * list. For example, [a, b, c, d] and [X, Y] give a, X, b, c, Y, d. O(n log n) for n items.
 */
export const interleave = (lists) => lists
    .flatMap((list) => list.map((item, nth) => ({ item, share: (nth + 0.5) / list.length })))
    .sort((a, b) => a.share - b.share)
    .map(({ item }) => item);
export const addSessions = (sessions, sink) => {
    sink.forgetRealTime();
    const lists = [...sessions].map(([process, all]) => all.map((one) => ({ process, ...one })));
    for (const { process, accesses, outcome } of interleave(lists)) {
        const asked = accesses.map((access) => (access[0] === 'r' ? ['r', access[1], null] : access));
        sink.add({ type: 'invoke', process, f: 'txn', value: asked }, NO_LINE);
        sink.add({ type: outcome, process, f: 'txn', value: outcome === 'ok' ? accesses : asked }, NO_LINE);
    }
};
/** A placeholder line number. The generated events are well-formed, so it never appears in an error. */
const NO_LINE = 0;
/** Converts the initial value of dbcop and PolySI (0) to schism's initial value (null). */
export const zeroAsNull = (value) => value === 0 ? null : value;
