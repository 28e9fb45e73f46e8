/**
 * `--stop-on-violation`: checks a run while it is in progress, and ends its main phase at the first definite violation. The
 * run then finishes normally, with final reads, so that the ordinary check sees a complete history.
 */
import { hasReason } from '../../results/outcome.ts';
import { messageOf } from '../base/errors.ts';
import { follow } from '../judge/growing/follow.ts';
import { withReasons } from '../judge/record.ts';
/**
 * Starts checking the growing history. Returns a function that stops the checks and resolves with the violation found, if
 * any. It never rejects.
 */
export const watchForViolation = (context) => {
    const ended = new AbortController();
    const found = findViolation(context, ended.signal).catch((error) => {
        context.progress.printLine(`the run is no longer checked as it goes: ${messageOf(error)}`);
        return undefined;
    });
    return () => {
        ended.abort();
        return found;
    };
};
const findViolation = async ({ folder, limits, progress, stop }, signal) => {
    const result = await follow({ input: { path: folder }, limits, reportMode: 'verdict', signal });
    if (typeof result === 'string')
        return undefined;
    const { anomalies, reasons } = result.verdict;
    if (anomalies[0] === undefined)
        throw new Error(reasons[0]?.message);
    progress.printLine(`violation: ${anomalies[0].summary}`);
    stop(anomalies[0].type);
    return result.verdict;
};
/** Returns the early verdict if checking the full history ran out of time or memory before it found the violation again. */
export const fallBackToEarlyVerdict = (whole, early) => {
    const wasLimited = hasReason(whole, 'out-of-time') || hasReason(whole, 'out-of-memory');
    return whole.valid !== false && wasLimited ? withReasons(early, whole.reasons) : undefined;
};
