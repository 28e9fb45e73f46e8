import { defineOptions } from '../../shared/checker-options.ts';
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts';
import { summarizeQuantiles } from '../../shared/quantiles.ts';
import { explainUnhealedFault, findQuiescence } from '../../shared/quiescence.ts';
import { checkAgreement } from './agreement.ts';
import { AnomalyFormatter } from './anomalies.ts';
import { readChannels } from './channel.ts';
import { findCausalViolations, findFifoViolations, findTotalOrderViolations } from './order.ts';
import { findDuplicates, findLongestLogs, findPhantoms, measureStaleness } from './reads.ts';
/** The broadcast guarantees that can be checked, from weakest to strongest. */
export const broadcastPromises = ['best-effort', 'reliable', 'fifo', 'causal', 'total'];
export const createBroadcastChecker = (options) => defineChecker('broadcast', (history, meter) => {
    const { promise = 'reliable', channel: only, graceMs = 0 } = options;
    const rest = findQuiescence(history);
    const unhealedFault = promise === 'best-effort' ? undefined : explainUnhealedFault(history);
    const counts = {};
    const stableMs = [];
    const results = readChannels(history, meter)
        .filter(({ key }) => only === undefined || key === only)
        .map((channel) => {
        const tally = (name, number) => {
            counts[name] = (counts[name] ?? 0) + number;
        };
        const stale = measureStaleness(channel, meter);
        tally('broadcasts', channel.sent);
        tally('acknowledged', channel.acknowledged);
        tally('reads', channel.reads.length);
        tally('staleReads', stale.reads);
        tally('stale', stale.messages);
        stableMs.push(...stale.stableMs);
        const checksAgreement = promise !== 'best-effort' && unhealedFault === undefined;
        const agreed = checksAgreement
            ? checkAgreement(channel, { rest, graceMs }, meter)
            : undefined;
        const formatter = new AnomalyFormatter(channel);
        return {
            anomalies: [
                ...findReadAnomalies(channel, promise, meter, tally),
                formatter.formatLost(agreed?.lost ?? []),
                formatter.formatDisagreement(agreed?.differing ?? []),
            ],
            reasons: agreed?.reasons ?? [],
        };
    });
    const stats = {
        ...counts,
        ...(history.timed ? summarizeQuantiles('stableMs', stableMs) : {}),
    };
    return makeVerdict(keepFirstOfEachType(results.flatMap(({ anomalies }) => anomalies)), [unhealedFault, ...results.flatMap(({ reasons }) => reasons)], stats, (counts.reads ?? 0) === 0 ? 'nothing was ever read' : undefined);
});
export const broadcastChecker = createBroadcastChecker({});
const findReadAnomalies = (channel, promise, meter, tally) => {
    const formatter = new AnomalyFormatter(channel);
    const duplicates = findDuplicates(channel, meter);
    const phantoms = findPhantoms(channel, meter);
    tally('duplicated', duplicates.length);
    tally('phantom', phantoms.length);
    const order = (name, find) => {
        const found = find(channel, logs, meter);
        tally(name, found.length);
        return formatter.formatOutOfOrder(name, found);
    };
    const hasFifo = promise === 'fifo' || promise === 'causal';
    const logs = hasFifo || promise === 'total' ? findLongestLogs(channel, meter) : [];
    return [
        formatter.formatDuplicated(duplicates),
        formatter.formatPhantom(phantoms),
        hasFifo ? order('fifo-order', findFifoViolations) : undefined,
        promise === 'causal' ? order('causal-order', findCausalViolations) : undefined,
        promise === 'total' ? order('total-order', findTotalOrderViolations) : undefined,
    ];
};
/** Keeps only the first anomaly of each type. */
const keepFirstOfEachType = (anomalies) => {
    const first = new Map();
    for (const anomaly of anomalies)
        if (anomaly !== undefined && !first.has(anomaly.type))
            first.set(anomaly.type, anomaly);
    return [...first.values()];
};
export default {
    summary: 'broadcast: no message is lost, duplicated or invented; optionally FIFO, causal or total order',
    check: broadcastChecker,
    configurable: defineOptions({
        promise: {
            type: 'choice',
            summary: 'guarantee to check',
            choices: broadcastPromises,
            default: 'reliable',
        },
        'grace-ms': {
            type: 'integer',
            summary: 'time for nodes to deliver a message after another node has shown it',
            unit: 'ms',
            min: 0,
            max: 86400000,
            default: 0,
        },
    }, ({ promise, 'grace-ms': graceMs }) => createBroadcastChecker({ promise, graceMs })),
};
