import { CONSISTENCY_LEVELS, TRANSACTION_CHECKERS } from '../no-real-time.ts';
import { knowsAllWriters } from './unique-writes.ts';
const withoutRealTime = [
    ...CONSISTENCY_LEVELS,
    'bounded-staleness',
    'spectrum',
    ...TRANSACTION_CHECKERS,
    'long-fork',
    'write-skew',
    'dirty-read',
    'causal-reverse',
    'monotonic',
];
const rules = new Map([
    ...withoutRealTime.map((name) => [name, 'known-writers']),
    ...Object.entries({
        'run-processes': 'all',
        'run-answers': 'all',
        'run-assertions': 'all',
        linearizable: 'all',
        'linearizable-writes': 'all',
        'read-after-write': 'all',
        set: 'all',
        counter: 'all',
        predicate: 'all',
        'lock-safety': 'all',
        'election-safety': 'all',
        'unique-ids': 'all',
        'watch-order': 'all',
        commands: 'all',
        echo: 'all',
        bank: ['wrong-total', 'negative-value', 'missing-account', 'nil-balance'],
        'total-queue': ['unexpected', 'duplicated'],
        eventual: ['duplicated'],
        'strong-eventual': ['divergence', 'phantom', 'wrong-state', 'reversed-timestamps'],
        broadcast: ['duplicated', 'phantom', 'fifo-order', 'causal-order', 'total-order'],
        delivery: ['phantom', 'lost', 'reordered', 'duplicated'],
        'file-contents': ['lost', 'inconsistent', 'phantom', 'duplicated'],
        'job-output': ['wrong-output', 'lost'],
        'saga-outcome': ['incomplete', 'uncompensated', 'duplicated', 'changed-outcome', 'lost'],
        watch: [
            'out-of-order',
            'duplicated',
            'split-transaction',
            'before-start',
            'after-progress',
            'phantom',
            'altered',
            'missing',
            'unreadable',
        ],
        log: [
            'inconsistent-offsets',
            'duplicate',
            'unexpected',
            'poll-skip',
            'int-poll-skip',
            'nonmonotonic-poll',
            'int-nonmonotonic-poll',
            'nonmonotonic-send',
            'int-nonmonotonic-send',
            'precommitted-read',
            'G1a',
            'G1c',
        ],
    }),
]);
/** Isolation levels that respect real time: a write that begins after a read ends cannot explain that read. */
const withRealTime = ['strict-serializable', 'strong-snapshot-isolation'];
/** Finds a checker's rule by the first word of its name, because workloads may add a suffix, as in `broadcast fifo`. */
const findRule = (name, { model }) => {
    if (model !== 'list-append' && model !== 'rw-register')
        return rules.get(name.split(' ')[0]);
    return name === model || withRealTime.includes(name) ? 'all' : rules.get(model);
};
/**
 * Keeps the checkers that can find settled anomalies, and wraps them to report only those. The wrapped checkers never return
 * valid. They expect a history that ends with `RUN_IN_PROGRESS_EVENT`.
 */
export const restrictToSettledAnomalies = (checkers, context = {}) => Object.fromEntries(Object.entries(checkers).flatMap(([name, check]) => {
    const rule = findRule(name, context);
    return rule === undefined ? [] : [[name, restrict(check, rule, context)]];
}));
const restrict = (check, rule, context) => (history, limits) => {
    const verdict = check(history, limits);
    const isSettled = ({ type, ops }) => rule === 'known-writers'
        ? knowsAllWriters(history, ops, context)
        : rule === 'all' || rule.includes(type);
    const [first, ...rest] = verdict.valid === false ? verdict.anomalies.filter(isSettled) : [];
    return first === undefined
        ? { valid: 'unknown', code: 'incomplete-run', reason: 'the history has not ended' }
        : { ...verdict, valid: false, anomalies: [first, ...rest] };
};
