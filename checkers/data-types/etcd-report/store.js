/** etcd's key-value store as one client sees it: revisions, transactions, leases and compaction. */
/** The initial store. `compacted` starts at -1 because etcd accepts a first compaction at revision 0. */
export const EMPTY_STORE = { revision: 1, compacted: -1, entries: [], leases: [] };
const NO_RESULT = { versions: [], count: 0, deleted: 0 };
export const NO_VALUE = '""';
/** etcd's marker for a range without an upper bound. */
const NO_END = '\0';
export const findEntry = ({ entries }, key) => entries.find((entry) => entry.key === key);
export const readRange = ({ entries }, { start, end, limit, keysOnly }) => {
    const all = entries.filter(({ key }) => end === '' ? key === start : key >= start && (end === NO_END || key < end));
    const some = limit > 0 ? all.slice(0, limit) : all;
    const versions = keysOnly ? some.map((one) => ({ ...one, value: NO_VALUE })) : some;
    return { versions, count: all.length, deleted: 0 };
};
export const runTransaction = (before, { conditions, success, failure }) => {
    const failed = conditions.some(({ key, modRevision, version }) => {
        const entry = findEntry(before, key);
        return version > 0 ? entry?.version !== version : (entry?.modRevision ?? 0) !== modRevision;
    });
    const revision = before.revision + 1;
    let { entries } = before;
    const results = (failed ? failure : success).map((action) => {
        if (action.kind === 'range')
            return readRange({ entries }, action.range);
        const { key } = action;
        const old = findEntry({ entries }, key);
        const others = entries.filter((entry) => entry !== old);
        if (action.kind === 'delete') {
            if (old !== undefined)
                entries = others;
            return { ...NO_RESULT, deleted: old === undefined ? 0 : 1 };
        }
        const { value, lease } = action;
        if (lease !== '' && !before.leases.includes(lease))
            return NO_RESULT;
        const put = { key, value, modRevision: revision, version: (old?.version ?? 0) + 1, lease };
        entries = [...others, put].sort(compareByKey);
        return NO_RESULT;
    });
    const after = entries === before.entries ? before : { ...before, revision, entries };
    return { after, failed, results };
};
export const grantLease = (before, lease) => ({
    ...before,
    leases: [...before.leases, lease].sort(),
});
export const revokeLease = (before, lease) => {
    const entries = before.entries.filter((entry) => entry.lease !== lease);
    const revision = before.revision + (entries.length < before.entries.length ? 1 : 0);
    return { ...before, revision, entries, leases: before.leases.filter((one) => one !== lease) };
};
export const compareByKey = (a, b) => a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
export const isSameVersion = (seen, stored) => seen.key === stored?.key &&
    seen.value === stored.value &&
    seen.modRevision === stored.modRevision &&
    (seen.version === 0 || seen.version === stored.version);
export const isSameResult = (seen, stored) => seen.count === stored.count &&
    seen.deleted === stored.deleted &&
    seen.versions.length === stored.versions.length &&
    seen.versions.every((version, nth) => isSameVersion(version, stored.versions[nth]));
