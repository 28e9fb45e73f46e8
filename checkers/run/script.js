import { INVOKE, NEMESIS } from '../core/history/history.ts';
import { readEpisodes } from '../shared/fault-events.ts';
import { isAnswered } from './availability.ts';
/**
 * Makes a checker accept a run in which some kind of operation never succeeded, or in which reads saw nothing.
 * @param reads the operations without side effects
 */
export const relaxForScript = (check, reads) => Object.assign((history, limits) => {
    const verdict = check(history, limits);
    if (verdict.valid !== 'unknown')
        return verdict;
    const { code, reason: _, ...rest } = verdict;
    const isEnough = code === 'too-few-operations' || (code === 'vacuous' && hasRead(history, reads));
    return isEnough && !refusesWrites(history, reads) ? { ...rest, valid: true } : verdict;
}, check);
/** Whether the system answered none of the attempted writes, in a run without faults. */
const refusesWrites = (history, reads) => {
    const { type, process, f } = history.columns;
    let hasTried = false;
    for (let position = 0; position < history.length; position++) {
        if (type[position] !== INVOKE || process[position] === NEMESIS)
            continue;
        if (reads.includes(history.fs[f[position]]))
            continue;
        if (isAnswered(history, position))
            return false;
        hasTried = true;
    }
    return hasTried && readEpisodes(history).length === 0;
};
const hasRead = (history, reads) => {
    for (const { type, f } of history)
        if (type === 'ok' && reads.includes(f))
            return true;
    return false;
};
