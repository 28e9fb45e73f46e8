/**
 * Checks that every response from the system was well-formed. No fault excuses these anomalies: a system that cannot
 * read its data must answer with an error.
 *
 * - `malformed-answer`: a response with a value of the wrong form, such as text in a register of integers.
 * - `protocol-error`: a Maelstrom program printed something that is not a valid message.
 */

import type { Anomaly, Checker } from '../core/checker.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { makeVerdict } from '../shared/define-checker.ts'
import { findObservations } from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'

export const malformedResponseChecker: Checker = withRules(
  [runRules['malformed-answer'], runRules['protocol-error']],
  (history) => {
    const malformed = findObservations(history, 'malformed-answer')
    const [first] = malformed
    const others = malformed.length - 1
    const wrongAnswer: Anomaly | undefined = first && {
      type: 'malformed-answer',
      summary:
        `a ${first.f} at ${first.node} got a malformed answer: ${first.message}` +
        (others === 0 ? '' : ` (and ${pluralize(others, 'more malformed answer')})`),
      ops: [first.operation],
      node: first.node,
    }
    const protocolErrors = findObservations(history, 'protocol-error').map(
      ({ node, message, time }): Anomaly => ({
        type: 'protocol-error',
        summary: `at ${formatTime(time)}, ${node} ${message}`,
        ops: [],
        node,
        time,
      }),
    )
    return makeVerdict([wrongAnswer, ...protocolErrors], [], {}, undefined)
  },
)
