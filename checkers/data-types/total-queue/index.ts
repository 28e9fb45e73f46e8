/**
 * Checks that every enqueued element is dequeued, in any order. `enqueue` adds an element, `dequeue` returns one, and
 * `drain` returns a list of all remaining elements.
 *
 * - `lost`: acknowledged elements were never dequeued. This is certain only if the queue was found empty afterwards,
 *   and more elements are missing than indeterminate dequeues can have removed.
 * - `unexpected`: an element was dequeued before any enqueue of it that did not fail had begun.
 * - `duplicated`: an element was dequeued more often than it was enqueued. This is a violation only with
 *   `exactly-once`.
 * - `recovered` is not an anomaly: an indeterminate enqueue took effect.
 *
 * A dequeue found the queue empty if it completed ok with nil, or failed with the error `empty` or without an error.
 *
 * Jepsen's `total-queue` counts failed enqueues as attempts, and every missing element as lost. To count losses as
 * Jepsen does, use `drained: 'assumed'` with `indeterminate: 'takes-nothing'`. O(n).
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { withRules } from '../../core/rule.ts'
import { queueRules } from '../../rules/collections.ts'
import { defineOptions, type PartialOptions } from '../../shared/checker-options.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { abbreviateList } from '../../shared/format.ts'
import { formatDuplicated, formatLost, formatUnexpected } from './anomalies.ts'
import { QueueFlow } from './flow.ts'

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
} as const

export const createTotalQueueChecker = ({
  delivery = 'at-least-once',
  drained = 'shown',
  indeterminate = 'may-take',
}: PartialOptions<typeof options>): Checker =>
  withRules(
    [queueRules.lost, queueRules.phantom, delivery === 'exactly-once' && queueRules.duplicated],
    definePerKeyChecker('total-queue', (history, meter) => {
      const flow = new QueueFlow(history, meter)
      const empty = drained === 'assumed' ? history.length : flow.emptyFrom()
      const missing = flow.missing(empty)
      const maybeRemoved = indeterminate === 'takes-nothing' ? 0 : flow.maybeRemoved
      const surplus = missing.proven.length - maybeRemoved
      const proven = surplus > 0
      const stats = {
        attempted: flow.attempted,
        acknowledged: flow.acknowledged,
        dequeued: flow.dequeues.size,
        lost: proven ? surplus : 0,
        unexpected: flow.unexpected().length,
        duplicated: flow.duplicated().length,
        recovered: flow.recovered(),
      }
      const names = (elements: readonly number[]): string =>
        abbreviateList(elements.map((element) => show(flow.element(element))))
      const waiting =
        missing.waiting.length === 0
          ? undefined
          : `the queue was not shown to be empty after ${missing.waiting.length} of ${flow.acknowledged} acknowledged ` +
            `enqueues that never came out (${names(missing.waiting)})`
      return makeVerdict(
        [
          proven ? formatLost(flow, missing.proven, maybeRemoved, drained) : undefined,
          formatUnexpected(flow),
          delivery === 'exactly-once' ? formatDuplicated(flow) : undefined,
        ],
        [
          waiting,
          !proven && missing.proven.length > 0
            ? `dequeues of unknown outcome may have taken what never came out (${names(missing.proven)})`
            : undefined,
        ],
        stats,
        flow.dequeues.size > 0 || flow.emptyStart !== NONE ? undefined : (waiting ?? 'nothing came out of the queue'),
      )
    }),
  )

export const totalQueueChecker: Checker = createTotalQueueChecker({})

export default {
  summary: 'every enqueued element is dequeued once, and nothing else',
  check: totalQueueChecker,
  configurable: defineOptions(options, createTotalQueueChecker),
} satisfies CheckerPlugin
