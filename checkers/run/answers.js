import { makeVerdict } from '../shared/define-checker.ts';
import { findObservations } from '../shared/fault-events.ts';
import { formatTime, pluralize } from '../shared/format.ts';
export const answersChecker = (history) => {
    const malformed = findObservations(history, 'malformed-answer');
    const [first] = malformed;
    const others = malformed.length - 1;
    const wrongAnswer = first && {
        type: 'malformed-answer',
        summary: `a ${first.f} at ${first.node} got a malformed answer: ${first.message}` +
            (others === 0 ? '' : ` (and ${pluralize(others, 'more malformed answer')})`),
        ops: [first.operation],
        node: first.node,
    };
    const protocolErrors = findObservations(history, 'protocol-error').map(({ node, message, time }) => ({
        type: 'protocol-error',
        summary: `at ${formatTime(time)}, ${node} ${message}`,
        ops: [],
        node,
        time,
    }));
    return makeVerdict([wrongAnswer, ...protocolErrors], [], {}, undefined);
};
