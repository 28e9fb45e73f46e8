/** Parses the writes, reads and watches of a history for the watch checker. */
import { FAIL, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts';
import { appendTo } from '../../core/maps.ts';
import { NotInModel } from '../../core/model.ts';
import { unexpectedOperationError } from '../../shared/define-checker.ts';
export const formatChange = ([key, value]) => `${key}=${value}`;
export const readWatchHistory = (history, meter) => {
    const { type, process, f, partner, value } = history.columns;
    const watches = [];
    const reads = [];
    const writes = [];
    const attempts = new Map();
    /** For each process, the revision at which it opened its current watch. */
    const firstRevisions = new Map();
    for (let start = 0; start < history.length; start++) {
        meter.step();
        if (process[start] === NEMESIS || type[start] !== INVOKE)
            continue;
        const end = partner[start];
        const outcome = end === NONE ? NONE : type[end];
        const result = outcome === OK ? value.at(end) : undefined;
        switch (history.fs[f[start]]) {
            case 'write': {
                if (outcome === FAIL)
                    break;
                const { revision } = (result ?? {});
                const attempt = { start, revision, changes: readChanges(value.at(start)) };
                for (const change of attempt.changes)
                    appendTo(attempts, formatChange(change), attempt);
                if (revision !== undefined)
                    writes.push({ revision, changes: readChanges(result), start, acked: end });
                break;
            }
            case 'read':
                if (outcome === OK && typeof result === 'number')
                    reads.push({ start, revision: result });
                break;
            case 'watch':
                if (outcome === OK) {
                    const call = readWatch(value.at(start), result, start, end, firstRevisions.get(process[start]));
                    firstRevisions.set(process[start], call.first);
                    watches.push(call);
                    meter.hold(call.notices.length * 150);
                }
                break;
            case 'compact':
            case 'load':
                break;
            default:
                throw unexpectedOperationError(history, start, 'write, read, watch, compact or load');
        }
    }
    return { watches, reads, writes, attempts };
};
const readChanges = (value) => {
    const { changes } = (value ?? {});
    if (!isList(changes))
        throw new NotInModel('a write without a list of changes');
    return changes;
};
const isList = (changes) => Array.isArray(changes) && changes.every((change) => Array.isArray(change));
/**
 * Parses one call of a watch.
 * @param previousFirst the revision at which the process opened its previous watch; used if this call continues that watch
 */
const readWatch = (request, response, start, end, previousFirst) => {
    const continues = request?.from === undefined;
    const { from, start: first = (continues ? previousFirst : undefined) ?? from, notices, compacted, } = (response ?? {});
    if (typeof from !== 'number' || typeof first !== 'number' || !Array.isArray(notices))
        throw new NotInModel('a watch completed without its first revision or without notices');
    const list = notices.map((notice) => {
        const [revision, changes] = Array.isArray(notice) ? notice : [];
        if (typeof revision !== 'number' || !(changes === undefined || isList(changes)))
            throw new NotInModel('a notice without a revision or with something else than changes');
        return { revision, changes };
    });
    return {
        start,
        end,
        from,
        first,
        notices: list,
        to: list.reduce((max, { revision }) => Math.max(max, revision), from - 1),
        continues,
        isCompacted: compacted !== undefined,
    };
};
