import { INVOKE, NEMESIS, NONE } from '../core/history/history.ts';
import { findObservations } from '../shared/fault-events.ts';
import { formatTime, pluralize } from '../shared/format.ts';
import { isAnswered } from './availability.ts';
export const completionChecker = (history) => {
    const phase = findObservations(history, 'phase').at(-1)?.phase;
    if (phase !== 'end') {
        const where = phase === undefined ? 'before its clients started' : `in the ${phase} phase`;
        return { valid: 'unknown', code: 'incomplete-run', reason: `the run stopped ${where}` };
    }
    const [stopped] = findObservations(history, 'stopped');
    if (stopped !== undefined) {
        const reason = `the run was stopped at ${formatTime(stopped.time)}, after the first violation (${stopped.anomaly})`;
        return { valid: 'unknown', code: 'incomplete-run', reason, notes: [reason] };
    }
    const { attempts, answers, keys, keysRead, silentNodes, readsKeys } = countFinalReads(history);
    if (attempts > 0 && answers === 0) {
        const reason = `none of the ${pluralize(attempts, 'final read')} was answered`;
        return { valid: 'unknown', code: 'no-final-reads', reason };
    }
    const notes = [
        ...(readsKeys && keysRead < keys
            ? [`the final reads covered only ${keysRead} of ${pluralize(keys, 'key')}`]
            : []),
        ...(silentNodes.length > 0 ? [`no final read was answered at ${silentNodes.join(', ')}`] : []),
    ];
    return { valid: true, notes, ...(readsKeys ? { stats: { keys, keysRead } } : {}) };
};
const countFinalReads = (history) => {
    const { type, process, key, value } = history.columns;
    const [used, read] = [new Set(), new Set()];
    const [asked, answering] = [new Set(), new Set()];
    const counts = { attempts: 0, answers: 0, readsKeys: false };
    let isFinal = false;
    for (let position = 0; position < history.length; position++) {
        if (process[position] === NEMESIS)
            isFinal ||= Object(value.at(position)).phase === 'final';
        else if (type[position] !== INVOKE)
            continue;
        else if (!isFinal)
            used.add(key[position]);
        else {
            counts.attempts++;
            counts.readsKeys ||= key[position] !== NONE;
            asked.add(history.nodeName(position));
            if (!isAnswered(history, position))
                continue;
            counts.answers++;
            answering.add(history.nodeName(position));
            read.add(key[position]);
        }
    }
    used.delete(NONE);
    return {
        ...counts,
        keys: used.size,
        keysRead: [...used].filter((one) => read.has(one)).length,
        silentNodes: [...asked].filter((node) => node !== undefined && !answering.has(node)).toSorted(),
    };
};
