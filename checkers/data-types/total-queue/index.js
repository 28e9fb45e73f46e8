import { NONE } from '../../core/history/history.ts';
import { show } from '../../core/model.ts';
import { defineOptions } from '../../shared/checker-options.ts';
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts';
import { abbreviateList } from '../../shared/format.ts';
import { formatDuplicated, formatLost, formatUnexpected } from './anomalies.ts';
import { QueueFlow } from './flow.ts';
const options = {
    delivery: {
        type: 'choice',
        summary: 'whether an element may be dequeued more than once',
        choices: ['at-least-once', 'exactly-once'],
        default: 'at-least-once',
    },
    drained: {
        type: 'choice',
        summary: 'shown: an element counts as lost only if the history shows that the queue was empty in the end',
        choices: ['shown', 'assumed'],
        default: 'shown',
    },
    indeterminate: {
        type: 'choice',
        summary: 'whether a dequeue with an unknown outcome may have removed an element',
        choices: ['may-take', 'takes-nothing'],
        default: 'may-take',
    },
};
export const createTotalQueueChecker = ({ delivery = 'at-least-once', drained = 'shown', indeterminate = 'may-take', }) => definePerKeyChecker('total-queue', (history, meter) => {
    const flow = new QueueFlow(history, meter);
    const empty = drained === 'assumed' ? history.length : flow.emptyFrom();
    const missing = flow.missing(empty);
    const maybeRemoved = indeterminate === 'takes-nothing' ? 0 : flow.maybeRemoved;
    const surplus = missing.proven.length - maybeRemoved;
    const proven = surplus > 0;
    const stats = {
        attempted: flow.attempted,
        acknowledged: flow.acknowledged,
        dequeued: flow.dequeues.size,
        lost: proven ? surplus : 0,
        unexpected: flow.unexpected().length,
        duplicated: flow.duplicated().length,
        recovered: flow.recovered(),
    };
    const names = (elements) => abbreviateList(elements.map((element) => show(flow.element(element))));
    const waiting = missing.waiting.length === 0
        ? undefined
        : `the queue was not shown to be empty after ${missing.waiting.length} of ${flow.acknowledged} acknowledged ` +
            `enqueues that never came out (${names(missing.waiting)})`;
    return makeVerdict([
        proven ? formatLost(flow, missing.proven, maybeRemoved, drained) : undefined,
        formatUnexpected(flow),
        delivery === 'exactly-once' ? formatDuplicated(flow) : undefined,
    ], [
        waiting,
        !proven && missing.proven.length > 0
            ? `dequeues of unknown outcome may have taken what never came out (${names(missing.proven)})`
            : undefined,
    ], stats, flow.dequeues.size > 0 || flow.emptyStart !== NONE
        ? undefined
        : (waiting ?? 'nothing came out of the queue'));
});
export const totalQueueChecker = createTotalQueueChecker({});
export default {
    summary: 'every enqueued element is dequeued once, and nothing else',
    check: totalQueueChecker,
    configurable: defineOptions(options, createTotalQueueChecker),
};
