/**
 * A counter with `add` of a whole number, also a negative one, and `read`: is every read within what the adds
 * allow? An add certainly counts if it was acknowledged before the read began; it may count if it was invoked
 * before the read ended and did not fail. A read must lie between the least and the greatest sum of these.
 *
 * These are the bounds of Jepsen's `counter`, extended by negative adds. They are necessary for
 * linearizability, not sufficient: each read is checked alone. The model `counter` of `linearizable` is exact.
 *
 * `reads: 'final'` is for replicas that may lag: only the last reads of each node must count the acknowledged adds, and
 * earlier ones may count any of the attempted adds. Sums must stay within 2^53. O(n).
 */
import type { Checker, CheckerPlugin, InitialValues } from '../../core/checker.ts'
import { type History, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel } from '../../core/model.ts'
import { defineOptions, findInitialValue } from '../../shared/checker-options.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { explainUnrest, findNodeName, findRest } from '../../shared/quiescence.ts'
import { formatOutOfBounds } from './anomalies.ts'
import { Bounds } from './bounds.ts'

export interface CounterOptions {
  /** The value before the first add; 0 unless given. */
  readonly initial?: number | undefined
  readonly initials?: Readonly<Record<string, number>>
  /** Which reads are checked: `all` unless given, or the last ones of each node after all adds. */
  readonly reads?: 'all' | 'final' | undefined
}

export const counterWith = (options: CounterOptions): Checker =>
  definePerKeyChecker('counter', (history, meter) => {
    const { reads: judged = 'all', ...beginning } = options
    const initial = (findInitialValue(beginning, history) ?? 0) as number
    const final = judged === 'final' ? findFinalReadStarts(history) : undefined
    const bounds = new Bounds(history, initial, (start) => final?.has(start) ?? true, meter)
    const { low, high, reads } = bounds
    const stats = {
      adds: bounds.adds,
      acknowledged: bounds.acknowledged,
      reads,
      tooLow: low.length,
      tooHigh: high.length,
    }
    return makeVerdict(
      [
        formatOutOfBounds(history, 'too-low', low, initial),
        formatOutOfBounds(history, 'too-high', high, initial),
      ],
      [final === undefined ? undefined : explainUnrest(history)],
      stats,
      reads > 0
        ? undefined
        : `the counter was never read${final === undefined ? '' : ' once all adds were over'}`,
    )
  })

export const counter: Checker = counterWith({})

/**
 * Invocations of the reads that began after all adds and faults, and that no other read of their node certainly
 * follows; of all reads if the history names no nodes.
 */
const findFinalReadStarts = (history: History): ReadonlySet<number> => {
  const { type, process, partner, f } = history.columns
  const rest = findRest(history)
  const latest = new Map<string | undefined, number>()
  const final = new Set<number>()
  for (let end = history.length - 1; end > rest; end--) {
    if (type[end] !== OK || process[end] === NEMESIS || history.fs[f[end]!] !== 'read') continue
    const start = partner[end]!
    if (start <= rest) continue
    const site = findNodeName(history, start)
    const next = latest.get(site) ?? NONE
    if (end > next) final.add(start)
    latest.set(site, Math.max(next, start))
  }
  return final
}

/** @throws NotInModel */
const requireWholeNumbers = (beginning: InitialValues): InitialValues & CounterOptions => {
  const { initial, initials = {} } = beginning
  for (const value of [initial ?? 0, ...Object.values(initials)])
    if (!Number.isSafeInteger(value))
      throw new NotInModel(`initial state ${JSON.stringify(value)}: expected a whole number`)
  return beginning as CounterOptions
}

export default {
  summary: 'every read of a counter lies between the acknowledged and the attempted sum',
  check: counter,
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
    (options, beginning) => counterWith({ ...options, ...requireWholeNumbers(beginning) }),
    true,
  ),
} satisfies CheckerPlugin
