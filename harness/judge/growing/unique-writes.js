/**
 * Whether every read in the proof has a known, unique writer. Costs O(size of the history).
 * @param proof the `index` of each invocation
 */
export const knowsAllWriters = (history, proof, { initial, initials, model }) => {
    const written = findWrittenValues(history);
    if (written === undefined)
        return false;
    const mayBeReset = model !== undefined && model !== 'list-append';
    const isInitial = ({ key, value }) => value == null || nameValue(key, value) === nameValue(key, initials?.[String(key)] ?? initial);
    const isKnown = (access) => access.isWrite ||
        (isInitial(access) ? !mayBeReset : written.has(nameValue(access.key, access.value)));
    const inProof = new Set(proof);
    for (const { invoke, completion } of history.operations())
        if (inProof.has(invoke.index) &&
            !listAccesses(completion ?? invoke, !mayBeReset)?.every(isKnown))
            return false;
    return true;
};
const nameValue = (key, value) => JSON.stringify([key, value]);
/**
 * Collects all written values. Returns undefined if a value was written twice, or if the objects are neither registers nor
 * lists.
 */
const findWrittenValues = (history) => {
    const written = new Set();
    for (const event of history) {
        if (event.type !== 'invoke' || event.process === 'nemesis')
            continue;
        const accesses = listAccesses(event);
        if (accesses === undefined)
            return undefined;
        for (const { isWrite, key, value } of accesses) {
            if (!isWrite)
                continue;
            if (written.has(nameValue(key, value)))
                return undefined;
            written.add(nameValue(key, value));
        }
    }
    return written;
};
/** The reads and writes of an event; undefined if it is not an operation on registers or lists. */
const listAccesses = ({ f, key, value }, readsLists = false) => {
    if (Array.isArray(value) && value.every(isMicroOperation))
        return value.flatMap(([name, own, item]) => {
            const isWrite = name !== 'r' && name !== 'read';
            const values = readsLists && !isWrite && Array.isArray(item) ? item : [item];
            return values.map((one) => ({ isWrite, key: own, value: one }));
        });
    if (f === 'read' || f === 'write')
        return [{ isWrite: f === 'write', key, value }];
    if (f !== 'cas' || !Array.isArray(value))
        return undefined;
    // A failed compare-and-set may include the value that it observed.
    return value.map((one, nth) => ({ isWrite: nth === 1, key, value: one }));
};
const microOperations = ['r', 'read', 'w', 'write', 'append'];
const isMicroOperation = (item) => Array.isArray(item) && microOperations.includes(item[0]);
