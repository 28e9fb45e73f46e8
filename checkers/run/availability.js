import { FAIL, INVOKE, NEMESIS, NONE, OK, UNEXPLAINED, } from '../core/history/history.ts';
import { defineChecker } from '../shared/define-checker.ts';
import { faultPhases, findFaultWindows, findWindowAt, } from '../shared/fault-windows.ts';
import { roundToThousandths } from '../shared/quantiles.ts';
export const availabilityChecker = defineChecker('availability', (history, meter) => {
    const windows = findFaultWindows(history);
    const tallies = countAnswered(history, windows, meter);
    const gapsMs = history.timed ? findLongestGaps(history, windows, meter) : {};
    const stats = {};
    for (const phase of faultPhases) {
        Object.assign(stats, makeStats(history, tallies, phase));
        const gapMs = gapsMs[phase];
        if (gapMs !== undefined)
            stats[`gapMs.${phase}`] = roundToThousandths(gapMs);
    }
    return { valid: true, stats };
});
/** Whether the operation invoked at `position` was answered: it completed ok, or it failed without an error. */
export const isAnswered = (history, position) => {
    const { type, partner } = history.columns;
    const completion = partner[position];
    if (completion === NONE)
        return false;
    if (type[completion] === OK)
        return true;
    return type[completion] === FAIL && [undefined, UNEXPLAINED].includes(history.error(completion));
};
/** Counts all operations and the answered ones, for each `f` and each fault phase. O(n). */
const countAnswered = (history, windows, meter) => {
    const { type, process, f, time } = history.columns;
    const none = () => ({ all: 0, answered: 0 });
    const tallies = history.fs.map(() => ({ before: none(), during: none(), after: none() }));
    let window = 0;
    for (let position = 0; position < history.length; position++) {
        meter.step();
        if (type[position] !== INVOKE || process[position] === NEMESIS)
            continue;
        window = findWindowAt(windows, time[position], window);
        const tally = tallies[f[position]][windows[window].phase];
        tally.all++;
        if (isAnswered(history, position))
            tally.answered++;
    }
    return tallies;
};
/**
 * Builds the statistics of one phase: the share of answered operations, overall and for each `f`. Returns no statistics if
 * the phase has no operations.
 */
const makeStats = ({ fs }, tallies, phase) => {
    const invoked = fs.map((f, at) => ({ f, ...tallies[at][phase] })).filter(({ all }) => all > 0);
    if (invoked.length === 0)
        return {};
    const total = invoked.reduce((sum, { all }) => sum + all, 0);
    const answers = invoked.reduce((sum, { answered }) => sum + answered, 0);
    return {
        [`operations.${phase}`]: total,
        [`answered.${phase}`]: roundToThousandths(answers / total),
        ...Object.fromEntries(invoked.map(({ f, all, answered }) => [
            `answered.${phase}.${f}`,
            roundToThousandths(answered / all),
        ])),
    };
};
const findLongestGaps = (history, windows, meter) => {
    const { type, process, partner, time } = history.columns;
    const longestMs = {};
    let window = 0;
    /** Records a gap. Must be called in time order. */
    const recordGap = (from, to) => {
        while (window < windows.length - 1 && from >= windows[window].to)
            window++;
        for (let at = window; at < windows.length && windows[at].from < to; at++) {
            const { phase, from: begin, to: end } = windows[at];
            const ms = (Math.min(to, end) - Math.max(from, begin)) / 1e6;
            longestMs[phase] = Math.max(longestMs[phase] ?? 0, ms);
        }
    };
    /** How many operations are pending. */
    let pending = 0;
    /** When the current gap began; undefined if no operation has been pending since the last answer. */
    let gapStart;
    /** `idleSince` is when the last pending operation ended unanswered. `resumedAt` is when the next operation was invoked. */
    let idleSince = 0;
    let resumedAt;
    for (let position = 0; position < history.length; position++) {
        meter.step();
        if (process[position] === NEMESIS)
            continue;
        const now = time[position];
        if (type[position] === INVOKE) {
            if (gapStart === undefined)
                gapStart = now;
            else if (pending === 0)
                resumedAt = now;
            pending++;
            continue;
        }
        pending--;
        if (isAnswered(history, partner[position])) {
            if (gapStart !== undefined)
                recordGap(gapStart, resumedAt === undefined ? now : idleSince);
            if (resumedAt !== undefined)
                recordGap(resumedAt, now);
            gapStart = pending > 0 ? now : undefined;
        }
        else if (pending === 0)
            idleSince = now;
        resumedAt = undefined;
    }
    const end = time[history.length - 1];
    if (gapStart !== undefined)
        recordGap(gapStart, pending > 0 && resumedAt === undefined ? end : idleSince);
    if (resumedAt !== undefined)
        recordGap(resumedAt, end);
    return longestMs;
};
export default {
    summary: 'share of answered operations and longest outage, before, during and after faults',
    check: availabilityChecker,
};
