/**
 * Decides which anomalies in a growing history are settled, meaning that no later event can explain them away. Only a
 * settled anomaly may stop a run. For example, a set read that returns an element that was never added is settled. A
 * read that lacks an acknowledged element is not, because the element may show up later.
 *
 * The regular checkers run on the prefix, with four precautions:
 * - An open operation counts as indeterminate, which covers every way in which it can complete.
 * - The prefix ends with the marker `RUN_IN_PROGRESS_EVENT`, so no checker mistakes its last reads for final reads.
 * - The table below omits anomalies that a late arrival would resolve: an undelivered message, an unfinished job.
 * - At levels that ignore real time, a later write can explain a read: see `unique-writes.ts`.
 *
 * Checkers and anomalies that are not listed wait for the end of the history, so adding one cannot cause a false alarm.
 */

import type { Anomaly, Checker, InitialValues } from '../../../checkers/core/checker.ts'
import { withRules } from '../../../checkers/core/rule.ts'
import { modelsWithoutRealTime } from '../../../checkers/shared/promises.ts'
import { TRANSACTION_CHECKERS } from '../no-real-time.ts'
import { knowsAllWriters } from './unique-writes.ts'

/** Which anomalies of a checker are settled: all, the listed types, or those in which every read has a known writer. */
type Rule = 'all' | readonly string[] | 'known-writers'

const withoutRealTime = [
  ...modelsWithoutRealTime,
  'bounded-staleness',
  'spectrum',
  ...TRANSACTION_CHECKERS,
  'long-fork',
  'write-skew',
  'dirty-read',
  'causal-reverse',
  'monotonic',
]

const rules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ...withoutRealTime.map((name) => [name, 'known-writers'] as const),
  ...Object.entries<Rule>({
    'run-processes': 'all',
    'run-answers': 'all',
    'run-assertions': 'all',
    // The checkers of a test file. Those that wait for the system to settle have no verdict on a prefix.
    invariant: 'all',
    actions: 'all',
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
])

export interface PrefixContext extends InitialValues {
  /** The value of `--model`. It is needed because transaction checkers are named after their isolation levels. */
  readonly model?: string
}

/** Isolation levels that respect real time: a write that begins after a read ends cannot explain that read. */
const withRealTime = ['strict-serializable', 'strong-snapshot-isolation']

/** Finds a checker's rule by the first word of its name, because workloads may add a suffix, as in `broadcast fifo`. */
const findRule = (name: string, { model }: PrefixContext): Rule | undefined => {
  if (model !== 'list-append' && model !== 'rw-register') return rules.get(name.split(' ')[0]!)
  return name === model || withRealTime.includes(name) ? 'all' : rules.get(model)
}

/**
 * Keeps the checkers that can find settled anomalies, and wraps them to report only those. The wrapped checkers never
 * return valid. They expect a history that ends with `RUN_IN_PROGRESS_EVENT`.
 */
export const restrictToSettledAnomalies = (
  checkers: Readonly<Record<string, Checker>>,
  context: PrefixContext = {},
): Readonly<Record<string, Checker>> =>
  Object.fromEntries(
    Object.entries(checkers).flatMap(([name, check]) => {
      const rule = findRule(name, context)
      return rule === undefined ? [] : [[name, restrict(check, rule, context)]]
    }),
  )

const restrict = (check: Checker, rule: Rule, context: PrefixContext): Checker =>
  withRules(check.rules, (history, limits) => {
    const verdict = check(history, limits)
    const isSettled = ({ type, ops }: Anomaly): boolean =>
      rule === 'known-writers' ? knowsAllWriters(history, ops, context) : rule === 'all' || rule.includes(type)
    const [first, ...rest] = verdict.valid === false ? verdict.anomalies.filter(isSettled) : []
    return first === undefined
      ? { valid: 'unknown', code: 'incomplete-run', reason: 'the history has not ended' }
      : { ...verdict, valid: false, anomalies: [first, ...rest] }
  })
