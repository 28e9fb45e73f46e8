import { defineOptions } from '../../shared/checker-options.ts';
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts';
import { explainUnhealedFault, findLastFault } from '../../shared/quiescence.ts';
import { findAlteredEvents } from './altered.ts';
import { WatchFormatter } from './anomalies.ts';
import { formatChange, readWatchHistory } from './events.ts';
import { findMissingChanges, findUndeliveredWrites } from './loss.ts';
import { findMisplacedNotices } from './order.ts';
/** The watch guarantees that can be checked, from weakest to strongest. */
export const watchPromises = ['ordered', 'complete', 'linearizable'];
export const createWatchChecker = ({ promise = 'complete', graceMs = 10000, }) => defineChecker('watch', (history, meter) => {
    const events = readWatchHistory(history, meter);
    const { watches, writes } = events;
    const misplaced = watches.flatMap((call) => findMisplacedNotices(call, meter));
    const formatter = new WatchFormatter(history);
    const anomalies = [
        ...formatter.formatMisplaced(misplaced),
        formatter.formatPhantom(findPhantoms(events)),
        formatter.formatAltered(findAlteredEvents(events)),
    ];
    const reasons = [];
    if (promise !== 'ordered') {
        const unhealedFault = explainUnhealedFault(history);
        const undelivered = unhealedFault === undefined
            ? findUndeliveredWrites(history, events, { quiet: findLastFault(history), graceMs })
            : [];
        anomalies.push(formatter.formatMissing(findMissingChanges(events, meter)), formatter.formatUndelivered(undelivered));
        reasons.push(unhealedFault, explainUnreachedWrite(events));
    }
    if (promise === 'linearizable')
        anomalies.push(formatter.formatUnreadable(events));
    const reported = watches.reduce((sum, { notices }) => sum + notices.length, 0);
    const stats = { writes: writes.length, watches: watches.length, reported };
    return makeVerdict(anomalies, reasons, stats, reported === 0 ? 'no watch reported anything' : undefined);
});
export const watchChecker = createWatchChecker({});
/** Finds changes that a watch reported before any client had tried to write them. */
const findPhantoms = ({ watches, attempts }) => watches.flatMap((call) => call.notices
    .flatMap(({ changes = [] }) => changes.map(formatChange))
    .filter((change) => !((attempts.get(change)?.[0]?.start ?? call.end) < call.end))
    .map((change) => ({ call, change })));
/** Returns a reason for an unknown verdict if no watch reached the last acknowledged write. */
const explainUnreachedWrite = ({ watches, writes }) => {
    const last = writes.reduce((max, { revision }) => Math.max(max, revision), 0);
    return last === 0 || watches.some(({ from, to }) => from <= last && to >= last)
        ? undefined
        : `no watch reached the last acknowledged write (revision ${last})`;
};
export default {
    summary: 'watches report every change once, in order, and from the requested revision on',
    check: watchChecker,
    configurable: defineOptions({
        promise: {
            type: 'choice',
            summary: 'guarantee to check',
            choices: watchPromises,
            default: 'complete',
        },
        'grace-ms': {
            type: 'integer',
            summary: 'time for a watch to report a change without faults',
            unit: 'ms',
            min: 0,
            max: 86400000,
            default: 10000,
        },
    }, ({ promise, 'grace-ms': graceMs }) => createWatchChecker({ promise, graceMs })),
};
