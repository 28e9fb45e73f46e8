import { INVOKE, NEMESIS } from '../core/history/history.ts';
import { findObservations, nameEpisode, readEpisodes, } from '../shared/fault-events.ts';
import { formatTime, pluralize } from '../shared/format.ts';
import { isAnswered } from './availability.ts';
import { findTearingFault, isHarmfulToData } from './tolerance.ts';
/** How long after a heal an exit may still be attributed to the fault, in ns. */
const EXIT_GRACE_NS = 30e9;
/** Signals that indicate a bug in the program. */
const FATAL_SIGNALS = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'];
export const crashChecker = (history) => {
    const exits = findObservations(history, 'exit');
    if (exits.length === 0)
        return { valid: true };
    const episodes = readEpisodes(history);
    const explained = exits.map((exit) => ({ exit, excuse: findExcuse(exit, episodes, history) }));
    const notes = explained.flatMap(({ exit, excuse }) => excuse === undefined ? [] : [`${describeExit(exit)}. This is no crash: ${excuse}`]);
    const unexplained = explained.flatMap(({ exit, excuse }) => (excuse === undefined ? [exit] : []));
    return { ...judgeExits(unexplained), stats: { exits: exits.length }, notes };
};
const judgeExits = (exits) => {
    const crashes = exits.filter(({ killedBy }) => killedBy === undefined);
    if (crashes.length > 0)
        return { valid: false, anomalies: [describeCrashes(crashes)] };
    const [killed] = exits;
    if (killed === undefined)
        return { valid: true };
    const what = `${killed.node} was killed at ${formatTime(killed.time)}`;
    return killed.killedBy === 'lack-of-memory'
        ? { valid: 'unknown', code: 'starved-host', reason: `${what}: the host ran out of memory` }
        : { valid: 'unknown', code: 'killed-from-outside', reason: `${what}, and not by a fault` };
};
/** Describes the first crash and only counts the others, because they are often its consequences. */
const describeCrashes = (crashes) => {
    const first = crashes[0];
    const others = crashes.length - 1;
    const more = others === 0 ? '' : ` (and ${pluralize(others, 'later exit')})`;
    const { node, time } = first;
    return { type: 'crash', summary: describeExit(first) + more, ops: [], node, time };
};
const describeExit = ({ node, time, signal, exitCode, logLine }) => {
    const status = signal ?? (exitCode === undefined ? 'an exception' : `exit code ${exitCode}`);
    const log = logLine === undefined ? '' : `; its log says: ${logLine}`;
    return `${node} ended with ${status} at ${formatTime(time)}${log}`;
};
/** Returns the reason why even a correct system might exit like this, or undefined if there is none. */
const findExcuse = (exit, episodes, history) => {
    if (exit.isNeverIntended === true)
        return undefined;
    const harmful = episodes.findLast((episode) => mayHaveCausedExit(episode, exit));
    if (harmful !== undefined)
        return `a server may stop after the fault ${nameEpisode(harmful)}`;
    if (exit.killedBy !== undefined)
        return undefined;
    const isOrderly = exit.hasFatalError !== true && !FATAL_SIGNALS.includes(exit.signal);
    const tearing = findTearingFault(episodes, exit);
    if (tearing !== undefined && isOrderly && hasFailedToStart(exit, tearing, history))
        return `a server may refuse a file that the fault ${nameEpisode(tearing)} has torn`;
    const isSupervised = exit.isSupervised === true;
    const fault = episodes.findLast((episode) => wasExposedTo(exit, episode));
    if (isSupervised && isOrderly && (fault !== undefined || exit.exitCode === 0))
        return 'the node expects a supervisor to restart it';
    if (fault === undefined || !(isSupervised || isOrderly))
        return undefined;
    return hasFailedToStart(exit, fault, history)
        ? `the process started during the fault ${nameEpisode(fault)}, and gave up`
        : undefined;
};
const mayHaveCausedExit = (episode, exit) => {
    const { harm, targets, requestedAt } = episode;
    if (harm === undefined)
        return false;
    // An injection that failed halfway records no targets, so assume that it may have hit any node.
    const isHit = harm === 'may-end-any-node' || targets.length === 0 || targets.includes(exit.node);
    return (isHit && (isHarmfulToData(episode) ? requestedAt <= exit.time : wasExposedTo(exit, episode)));
};
const findStart = ({ time, upMs = Number.POSITIVE_INFINITY }) => time - upMs * 1e6;
/** Whether the process was running during the fault, and exited during the fault or soon after it was healed. */
const wasExposedTo = (exit, { requestedAt, endedAt = Number.POSITIVE_INFINITY }) => findStart(exit) <= endedAt && requestedAt <= exit.time && exit.time <= endedAt + EXIT_GRACE_NS;
/** Whether the process started during the fault and answered no client. O(events) */
const hasFailedToStart = (exit, { requestedAt }, history) => {
    const startedAt = findStart(exit);
    if (startedAt < requestedAt)
        return false;
    const { type, process, time } = history.columns;
    for (let position = 0; position < history.length && time[position] <= exit.time; position++) {
        if (time[position] < startedAt || type[position] !== INVOKE)
            continue;
        if (process[position] === NEMESIS || history.nodeName(position) !== exit.node)
            continue;
        if (isAnswered(history, position))
            return false;
    }
    return true;
};
