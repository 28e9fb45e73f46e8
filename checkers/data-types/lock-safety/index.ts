/**
 * Checks mutual exclusion in a history of `acquire` and `release`. Each key is a separate lock.
 *
 * A process certainly holds a lock from the completion of its `acquire` until it invokes its next `release` or its
 * lease expires. The lease starts at the invocation of the `acquire`, and lasts for `leaseMs` or the `ttlMs` that the
 * acquire records. An indeterminate acquire is ignored, an indeterminate release counts as successful, and a failed
 * release has no effect. If a release completes with `{renewed: true}`, the lease lasted until its invocation.
 *
 * - `two-holders`: two processes held the lock at the same moment.
 * - `fencing-order`: tokens do not increase from holder to holder (Kleppmann, "How to do distributed locking", 2016;
 *   the rules are in `violations.ts`).
 * - `never-free`: at the end, the system refuses a lock whose lease has long been over (`takeovers.ts`).
 *
 * Jepsen checks locks for linearizability against `mutex`. This checker ignores releases by processes that do not hold
 * the lock, and repeated acquires by the holder (see the model `reentrant-lock`). O(n log n).
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { withRules } from '../../core/rule.ts'
import { lockRules } from '../../rules/invariants.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { readHoldings } from './holdings.ts'
import { LockTakeovers } from './takeovers.ts'
import { checkFencingTokens, findTwoHolders } from './violations.ts'

export interface LockSafetyOptions {
  /** The length of a lease in ms, from the invocation of the acquire. The default is the lease that was granted. */
  readonly leaseMs?: number | undefined
  /**
   * With `one` (the default), two simultaneous holders are a violation. With `fenced`, they are only counted, because
   * fencing tokens lock the old holder out. That needs a token from every acquire.
   */
  readonly holders?: 'one' | 'fenced' | undefined
}

export const createLockSafetyChecker = ({ leaseMs, holders = 'one' }: LockSafetyOptions): Checker =>
  withRules(
    Object.values(lockRules),
    defineChecker('lock-safety', (history, meter) => {
      const held = readHoldings(history, meter, leaseMs)
      const overlaps = findTwoHolders(history, held, meter)
      const fencing = checkFencingTokens(history, held, meter)
      const takeovers = new LockTakeovers(history, held, meter)
      const stuck = takeovers.judge()
      const withStringToken = held.find(({ token }) => typeof token === 'string')
      const stats = {
        acquired: held.length,
        twoHolders: overlaps.count,
        tokens: held.filter(({ token }) => token !== undefined).length,
        fencingOrder: fencing.count,
        contended: takeovers.contended,
        ...(takeovers.hasLeases && { takenOver: takeovers.takenOver }),
      }
      const isFenced = holders === 'fenced' && stats.tokens > 0
      const untokened = stats.acquired - stats.tokens
      return makeVerdict(
        [isFenced ? undefined : overlaps.anomaly, fencing.anomaly, stuck.anomaly],
        [
          stuck.reason,
          isFenced && overlaps.count > 0 && untokened > 0
            ? `the lock had two holders, and ${untokened} of ${stats.acquired} acquires returned no fencing token`
            : undefined,
          withStringToken &&
            `whether fencing tokens such as ${withStringToken.token} grow cannot be told: expected whole numbers`,
        ],
        stats,
        held.length === 0 ? 'the lock was never acquired' : undefined,
      )
    }),
  )

export const lockSafetyChecker: Checker = createLockSafetyChecker({})

export default {
  summary: 'a lock has one holder at a time, and later holders have larger fencing tokens',
  check: lockSafetyChecker,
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
        summary: 'one: two holders at a time are a violation; fenced: not if fencing tokens exclude one of them',
        choices: ['one', 'fenced'],
        default: 'one',
      },
    },
    ({ 'lease-ms': leaseMs, holders }) => createLockSafetyChecker({ leaseMs, holders }),
  ),
} satisfies CheckerPlugin
