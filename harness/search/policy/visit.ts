/** A visit: a few steps of one user, in order. It is over before a timed fault begins, so only the sweep can hit it. */
import { CLIENTS } from '../../plugin/capabilities/traffic.ts'
import type { RecordedOperation, Recording } from '../../plugin/recording.ts'
import type { CallSet } from '../sweep/call-sets.ts'
import { listRequestsOf } from '../sweep/shared-steps.ts'
import type { Kind } from './policy.ts'

/** Each step of a visit races with each step that does not need a later result. A second set retries it. */
export const listVisitSets = (
  steps: readonly RecordedOperation[],
  events: Recording['events'] = [],
): readonly CallSet[] =>
  steps.flatMap((call, nth) => {
    const sent = listRequestsOf(call, events).filter(({ from }) => from === CLIENTS)
    // A step that only reads may fill a cache, and the next step is the one that makes it stale.
    const onlyReads = sent.length > 0 && sent.every(({ isRead }) => isRead)
    const possible = steps
      .map((other, place) => ({
        call: { ...other, thread: 1 },
        isRelated: Math.abs(place - nth) <= 1,
        ...(onlyReads && place === nth + 1 && ({ isBasic: true } as const)),
      }))
      .filter(({ call: { uses } }) => !steps.slice(nth + 1).some(({ f }) => uses?.includes(f)))
    const followers = possible.filter(({ call: { uses } }) => uses?.includes(call.f))
    const rivals = possible.filter((one) => !followers.includes(one))
    const set = { readyS: 0, before: steps.slice(0, nth), call, rivals: [], after: [], rank: 0 }
    return [
      { ...set, rivals, followers },
      { ...set, after: [call], rank: 2 },
    ]
  })

export const visit: Kind = ({ workload }) =>
  workload?.isVisit === true && {
    sweepShare: Infinity,
    shareOfLevel: () => Infinity,
    leastLevel: 1,
    needsUsualFaults: false,
    hasFullRuns: false,
    hasLevelZero: true,
    needsValidSample: true,
    keepsPlainKills: true,
    listCallSets: listVisitSets,
    watchesLateTimers: true,
    // A read whose route has moved would hide the bug.
    needsWorkingCalls: true,
    variesOnlySeed: true,
    // Each seed needs its own references.
    leastVariants: 1,
  }
