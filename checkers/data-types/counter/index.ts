/**
 * Checks that every read of a counter lies within the bounds that the adds allow. `add` takes an integer, which may be
 * negative. A read must include an add that was acknowledged before the read began. It may include an add that was
 * invoked before the read ended and did not fail.
 *
 * These are the bounds of Jepsen's `counter`, extended to negative adds. They are necessary for linearizability but not
 * sufficient, because each read is checked on its own. For an exact check, use `linearizable` with the model `counter`.
 *
 * `reads: 'final'` allows replica lag: only the final reads of each node must include the acknowledged adds, and
 * earlier reads may include any of the attempted adds. Sums must stay within 2^53. O(n).
 */

import type { Checker, CheckerPlugin, InitialValues } from '../../core/checker.ts'
import { type History, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { withRules } from '../../core/rule.ts'
import { counterRules } from '../../rules/collections.ts'
import { defineOptions, findInitialValue } from '../../shared/checker-options.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { explainUnhealedFault, findNodeName, findQuiescence } from '../../shared/quiescence.ts'
import { formatOutOfBounds } from './anomalies.ts'
import { CounterBounds } from './bounds.ts'

export interface CounterOptions {
  /** The value of the counter before the first add. Default: 0. */
  readonly initial?: number | undefined
  readonly initials?: Readonly<Record<string, number>>
  /** Which reads must be up to date: `all` (the default), or only the final reads of each node. */
  readonly reads?: 'all' | 'final' | undefined
}

export const createCounterChecker = (options: CounterOptions): Checker =>
  withRules(
    Object.values(counterRules),
    definePerKeyChecker('counter', (history, meter) => {
      const { reads: judged = 'all', ...initialValues } = options
      const initial = (findInitialValue(initialValues, history) ?? 0) as number
      const final = judged === 'final' ? findFinalReadStarts(history) : undefined
      const bounds = new CounterBounds(history, initial, (start) => final?.has(start) ?? true, meter)
      const { low, high, reads } = bounds
      const stats = {
        adds: bounds.adds,
        acknowledged: bounds.acknowledged,
        reads,
        tooLow: low.length,
        tooHigh: high.length,
      }
      return makeVerdict(
        [formatOutOfBounds(history, 'too-low', low, initial), formatOutOfBounds(history, 'too-high', high, initial)],
        [final === undefined ? undefined : explainUnhealedFault(history)],
        stats,
        reads > 0 ? undefined : `the counter was never read${final === undefined ? '' : ' once all adds were over'}`,
      )
    }),
  )

export const counterChecker: Checker = createCounterChecker({})

/**
 * Returns the positions at which the final reads were invoked. A read is final if it begins after all adds and faults,
 * and no other read of the same node begins after it ends. If the history names no nodes, all reads count as reads of
 * one node.
 */
const findFinalReadStarts = (history: History): ReadonlySet<number> => {
  const { type, process, partner, f } = history.columns
  const quiescentFrom = findQuiescence(history)
  const latest = new Map<string | undefined, number>()
  const final = new Set<number>()
  for (let end = history.length - 1; end > quiescentFrom; end--) {
    if (type[end] !== OK || process[end] === NEMESIS || history.fs[f[end]!] !== 'read') continue
    const start = partner[end]!
    if (start <= quiescentFrom) continue
    const node = findNodeName(history, start)
    const next = latest.get(node) ?? NONE
    if (end > next) final.add(start)
    latest.set(node, Math.max(next, start))
  }
  return final
}

/**
 * Validates the initial values.
 * @throws UnsupportedOperationError if one is not an integer
 */
const requireIntegers = (initialValues: InitialValues): InitialValues & CounterOptions => {
  const { initial, initials = {} } = initialValues
  for (const value of [initial ?? 0, ...Object.values(initials)])
    if (!Number.isSafeInteger(value))
      throw new UnsupportedOperationError(`initial state ${JSON.stringify(value)}: expected a whole number`)
  return initialValues as CounterOptions
}

export default {
  summary: 'every read of a counter lies between the acknowledged and the attempted sum',
  check: counterChecker,
  configurable: defineOptions(
    {
      initial: {
        type: 'integer',
        summary: 'initial value',
        min: Number.MIN_SAFE_INTEGER,
        max: Number.MAX_SAFE_INTEGER,
        default: 0,
      },
      reads: {
        type: 'choice',
        summary: 'check all reads, or only the last ones of each node after all adds',
        choices: ['all', 'final'],
        default: 'all',
      },
    },
    (options, initialValues) => createCounterChecker({ ...options, ...requireIntegers(initialValues) }),
    true,
  ),
} satisfies CheckerPlugin
