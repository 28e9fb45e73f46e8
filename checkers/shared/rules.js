import { INVOKE, NEMESIS, NONE, } from '../core/history/history.ts';
import { appendTo } from '../core/maps.ts';
import { NotInModel } from '../core/model.ts';
import { defineChecker, makeVerdict, unexpectedOperationError } from './define-checker.ts';
import { makeAnomaly } from './format.ts';
import { explainUnhealedFault, findLastFault } from './quiescence.ts';
/**
 * Defines a checker from a function that judges the operations of one key.
 * @param judge reports the key's anomalies, and returns a reason if the verdict for the key is unknown
 */
export const defineRuleChecker = (name, shapes, judge) => defineChecker(name, (history, meter) => {
    const { time } = history.columns;
    const precedes = (end, b, byMs) => end < b.start && (byMs === 0 || (history.timed && time[b.start] - time[end] >= byMs * 1e6));
    const healed = explainUnhealedFault(history) === undefined ? findLastFault(history) : Infinity;
    const found = new Map();
    const stats = { keys: 0, reads: 0 };
    let undecided;
    for (const [key, steps] of readSteps(history, shapes, meter)) {
        const prefix = key === undefined ? '' : `key ${key}: `;
        const reads = steps.filter(({ f }) => f === 'read');
        const reason = judge({
            meter,
            reads,
            updates: steps.filter(({ f }) => f !== 'read'),
            precedes: (a, b, byMs = 0) => precedes(a.end, b, byMs),
            isOverdue: (since, read, graceMs) => precedes(Math.max(since.end, healed), read, graceMs),
            name: ({ f, process, start }) => `the ${f} of process ${process} at ${history.moment(start)}`,
            report: (type, summary, ...proof) => {
                const positions = proof.flatMap((step) => step?.start ?? []);
                if (!found.has(type))
                    found.set(type, makeAnomaly(history, type, prefix + summary, positions));
            },
            explain: (type, listSteps) => {
                const anomaly = found.get(type);
                if (anomaly && !anomaly.reasoning)
                    found.set(type, { ...anomaly, reasoning: listSteps() });
            },
        });
        undecided ??= reason && prefix + reason;
        stats.keys++;
        stats.reads += reads.length;
    }
    return makeVerdict([...found.values()], [undecided], stats, stats.reads === 0 ? 'nothing was read' : undefined);
});
const readSteps = (history, shapes, meter) => {
    const { type, process, partner } = history.columns;
    const byKey = new Map();
    for (let start = 0; start < history.length; start++) {
        meter.step();
        if (type[start] !== INVOKE || process[start] === NEMESIS)
            continue;
        const { invoke, completion, outcome } = history.operation(start);
        const { f, key, index } = invoke;
        if (!Object.hasOwn(shapes, f))
            throw unexpectedOperationError(history, start, Object.keys(shapes).join(' or '));
        if (f === 'read' && outcome !== 'ok')
            continue;
        const value = ((outcome === 'ok' ? completion.value : undefined) ?? invoke.value);
        const [expected, fits] = shapes[f];
        if (value === null || value === undefined || !fits(value))
            throw new NotInModel(`operation ${index}: the value of this ${f} must be ${expected}`);
        const end = outcome === 'info' || partner[start] === NONE ? Infinity : partner[start];
        appendTo(byKey, key, { f, process: process[start], value, outcome, start, end });
        meter.bytes += 100;
    }
    return byKey;
};
/** The default time that work may continue after the last fault, in ms. */
export const GRACE_MS = 5000;
