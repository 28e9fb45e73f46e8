import { INVOKE, NEMESIS, NONE } from '../core/history/history.ts';
import { defineChecker, makeVerdict } from '../shared/define-checker.ts';
import { findObservations } from '../shared/fault-events.ts';
import { makeAnomaly } from '../shared/format.ts';
import { roundToThousandths, summarizeQuantiles } from '../shared/quantiles.ts';
import { isAnswered } from './availability.ts';
import { findPhaseStart } from './phases.ts';
import { HostSpeed } from './slow-host.ts';
/**
 * Creates a checker for the given performance goals.
 * @param convergence a checker that measures `stableMs`, the time until an update is visible everywhere. If it is given, the
 * latency goals apply to that time instead of the latency of operations.
 */
export const createPerformanceChecker = (goals, convergence) => (history, limits) => defineChecker('performance', () => {
    const main = measureMainPhase(history);
    const stable = Object.entries(convergence?.(history, limits).stats ?? {}).filter(([name]) => name.startsWith('stableMs.'));
    const stats = {
        ...summarizeQuantiles('latencyMs', main.latencies),
        ...countMessages(history),
        ...Object.fromEntries(stable),
    };
    const host = goals.requested && main.hasEnded
        ? new HostSpeed(history, goals.requested, main.count, main.busyMs)
        : undefined;
    const all = listLimits(goals, stats, convergence !== undefined);
    const misses = [
        ...all.flatMap((limit) => findMiss(limit, host) ?? []),
        ...findUnavailable(history, main, goals, host),
    ];
    return conclude(misses, all, stats, host);
})(history, limits);
const conclude = (misses, limits, stats, host) => {
    const anomalies = misses.filter(({ isExcused }) => !isExcused).map(({ anomaly }) => anomaly);
    if (anomalies.length === 0 && misses.length > 0) {
        const missed = misses.map(({ anomaly }) => anomaly.summary).join('; ');
        const reason = `${host.describe()}. That may be why ${missed}`;
        return { valid: 'unknown', code: 'starved-host', reason, stats };
    }
    if (misses.length === 0 && limits.length > 0 && host?.hasSpoiledLoad) {
        const reason = `${host.describe()}. That is too little load to judge the limits`;
        return { valid: 'unknown', code: 'starved-host', reason, stats };
    }
    const unmeasured = limits.filter(({ found }) => found === undefined);
    const reasons = unmeasured.map(({ what }) => `${what} was not measured`);
    return { ...makeVerdict(anomalies, reasons, stats, undefined), notes: host?.listNotes() ?? [] };
};
const listLimits = (goals, stats, isStable) => {
    const [name, latency] = isStable ? ['stableMs', 'stable latency'] : ['latencyMs', 'latency'];
    const limits = Object.entries(goals.latencyMs).map(([quantile, max]) => ({
        type: 'too-slow',
        what: `the ${latency} (${quantile})`,
        unit: ' ms',
        found: stats[`${name}.${quantile}`],
        max,
        isExcused: (host, found) => host.explainsLatency(quantile, found, max),
    }));
    const { messagesPerOp: max } = goals;
    if (max !== undefined)
        limits.push({
            type: 'too-many-messages',
            what: 'the number of messages per operation',
            unit: '',
            found: stats.messagesPerOp,
            max,
            isExcused: (host, found) => host.explainsMessages(found, max),
        });
    return limits;
};
const findMiss = (limit, host) => {
    const { type, what, unit, found, max } = limit;
    if (found === undefined || found <= max)
        return undefined;
    const summary = `${what} is ${found}${unit}: expected at most ${max}${unit}`;
    const isExcused = host !== undefined && limit.isExcused(host, found);
    return { anomaly: { type, summary, ops: [] }, isExcused };
};
const findUnavailable = (history, { count, unanswered }, { availability = 0, requested }, host) => {
    const isTooMany = (failures) => (count - failures) / count < availability;
    if (!isTooMany(unanswered.length))
        return [];
    const summary = `${unanswered.length} of ${count} operations failed or timed out: expected answers to ${100 * availability} %`;
    const refused = unanswered.filter((at) => measureMs(history, at) < (requested?.timeoutMs ?? 0));
    const isExcused = host?.explainsTimeouts === true && !isTooMany(refused.length);
    return [
        { anomaly: makeAnomaly(history, 'unavailable', summary, unanswered.slice(0, 3)), isExcused },
    ];
};
const measureMs = ({ columns: { partner, time } }, position) => partner[position] === NONE ? 0 : (time[partner[position]] - time[position]) / 1e6;
/** The positions of the client invocations before the time `end` (ns). */
const listInvocations = (history, end) => {
    const { type, process, time } = history.columns;
    const positions = [];
    for (let position = 0; position < history.length && time[position] < end; position++)
        if (type[position] === INVOKE && process[position] !== NEMESIS)
            positions.push(position);
    return positions;
};
const measureMainPhase = (history) => {
    const end = findPhaseStart(history, 'recovery');
    const latencies = [];
    const unanswered = [];
    let busyMs = 0;
    for (const position of listInvocations(history, end ?? Number.POSITIVE_INFINITY)) {
        const durationMs = measureMs(history, position);
        busyMs += durationMs;
        if (isAnswered(history, position))
            latencies.push(durationMs);
        // In an interrupted run, unanswered operations may simply have been cut off, so they do not count.
        else if (end !== undefined)
            unanswered.push(position);
    }
    const count = latencies.length + unanswered.length;
    return { count, latencies, unanswered, busyMs, hasEnded: end !== undefined };
};
const countMessages = (history) => {
    const messages = findObservations(history, 'messages').at(-1);
    const operations = messages === undefined ? 0 : listInvocations(history, messages.time).length;
    if (messages === undefined || operations === 0)
        return {};
    const refusals = Object.entries(messages.refusals ?? {});
    return {
        messages: messages.all,
        ...Object.fromEntries(refusals.map(([kind, times]) => [`refusals.${kind}`, times])),
        messagesPerOp: roundToThousandths(messages.betweenServers / operations),
    };
};
