/**
 * Whether a lock has one holder at a time, by `acquire` and `release`; each key is a lock of its own. A process
 * certainly holds a lock from the completion of its `acquire` until the invocation of its next `release`, or
 * until its lease is over, counted from the invocation of the `acquire`: `leaseMs`, or the `ttlMs` that the
 * acquire records. An acquire of unknown outcome holds nothing, a release of unknown outcome counts as
 * successful, and a failed release frees nothing.
 *
 * - `two-holders`: two processes held the lock at the same moment.
 * - `fencing-order`: tokens do not grow from holder to holder (Kleppmann, "How to do distributed locking",
 *   2016; rules in `violations.ts`).
 *
 * Jepsen checks locks by linearizability against `mutex`. This checker ignores releases by processes that hold
 * nothing, and repeated acquires by the holder (see the model `reentrant-lock`). O(n log n).
 */
import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { readHoldings } from './holdings.ts'
import { checkFencingTokens, findTwoHolders } from './violations.ts'

export interface LockSafetyOptions {
  /** How long after its invocation an acquire holds at most, in ms; as long as it was granted for unless given. */
  readonly leaseMs?: number | undefined
  /** Whether two holders are a violation (the default), or only counted, as where tokens fence the late one off. */
  readonly holders?: 'one' | 'fenced' | undefined
}

export const lockSafetyWith = ({ leaseMs, holders = 'one' }: LockSafetyOptions): Checker =>
  defineChecker('lock-safety', (history, meter) => {
    const held = readHoldings(history, meter, leaseMs)
    const together = findTwoHolders(history, held, meter)
    const fencing = checkFencingTokens(history, held, meter)
    const named = held.find(({ token }) => typeof token === 'string')
    const stats = {
      acquired: held.length,
      twoHolders: together.count,
      tokens: held.filter(({ token }) => token !== undefined).length,
      fencingOrder: fencing.count,
    }
    return makeVerdict(
      [holders === 'one' ? together.anomaly : undefined, fencing.anomaly],
      [
        named &&
          `whether fencing tokens such as ${named.token} grow cannot be told: expected whole numbers`,
      ],
      stats,
      held.length === 0 ? 'the lock was never acquired' : undefined,
    )
  })

export const lockSafety: Checker = lockSafetyWith({})

export default {
  summary: 'a lock has one holder at a time, and later holders have larger fencing tokens',
  check: lockSafety,
  configurable: defineOptions(
    {
      'lease-ms': {
        type: 'integer',
        summary: 'longest time for which an acquire holds the lock, from its invocation',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        usually: 'its ttlMs, else until released',
      },
      holders: {
        type: 'choice',
        summary:
          'one: two holders at a time are a violation; fenced: not if fencing tokens exclude one of them',
        choices: ['one', 'fenced'],
        default: 'one',
      },
    },
    ({ 'lease-ms': leaseMs, holders }) => lockSafetyWith({ leaseMs, holders }),
  ),
} satisfies CheckerPlugin
