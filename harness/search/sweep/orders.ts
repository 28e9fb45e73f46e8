/** The runs in which other calls go on while one stands at a point. */

import { type PlannedEpisode, toPlannedCall } from '../../../results/contracts/schedule.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { builtIn } from '../../run/schedule/built-in.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import type { CallSet, SampledRun } from './call-sets.ts'
import { isRepeat } from './relations.ts'
import { type FaultCase, type NamedFaultPoint, type Script, toEpisode } from './script.ts'

export const ORDER = 'order of two calls'

/** How long the first call is held, s. The long hold outlasts short leases. */
const HOLD_S = { brief: 0.3, underLoad: 1.3, long: 6 }
/** The rival begins this long after a brief hold has begun, or this long before a long hold ends; s. */
const RIVAL_S = { early: 0.01, late: 1 }
/** Work that follows its call often waits for a poll. In a packed run, it may come this much later; s. */
const POLL_S = 0.15
/** A request this long after the end of its call comes from a timer, and often renews a lease; s. */
const TIMER_S = 1.2
/** What is added to the rank of a run. */
const PENALTY = { unrelatedRival: 3, readingRival: 1.6, longHold: 0.3 }

/** Above this rank, a point holds a read before it has read anything. */
const MAX_BASIC_RANK = 2

const holdFor = (point: NamedFaultPoint, holdS: number): PlannedEpisode => ({
  ...toEpisode(point),
  for: roundToTenthMs((point.actsAt ?? point.at) - point.at + holdS),
})

const labelHold = (call: string, { label, place }: NamedFaultPoint, column: string) => ({
  row: `${call}, held at ${label?.row ?? place}`,
  column,
})

/** A request that is held while the sample goes on meets many rivals, and more state than a small set has. */
export const holdUnderLoad = (script: Script, point: NamedFaultPoint): FaultCase => {
  const { at, actsAt = at, fault, place, family = place, pairRank = 0 } = point
  // No call may follow the hold, because it could repair the damage. A client that waits would make its calls then.
  const lastS = actsAt + 0.9 * HOLD_S.underLoad
  const calls = script.calls
    .filter((one) => one.at < lastS)
    .map((one) => ({ ...one, maxWait: roundToTenthMs(lastS - one.at) }))
  const label = labelHold('any call', point, 'the whole workload')
  const goal = { unit: ORDER, place: `${fault}\n${family}`, way: 'under load', label }
  return { goal, script: { ...script, calls, episodes: [holdFor(point, HOLD_S.underLoad)] }, rank: pairRank }
}

/** Once a call has its answer, the steps that need its result are rivals too. */
export const withFollowers = (set: CallSet, { at, actsAt = at }: NamedFaultPoint, { calls }: Recording): CallSet => {
  const { rivals, followers = [], before } = set
  return (calls[before.length]?.endS ?? Infinity) <= actsAt ? { ...set, rivals: [...rivals, ...followers] } : set
}

/** How long after the end of the call under test a point acts, s. */
const measureDelay = ({ call }: CallSet, { calls }: Script, { at, actsAt = at }: NamedFaultPoint): number =>
  actsAt - calls.at(-1)!.at - (call.endS - call.at)

const findSlack = (delayS: number): number => (delayS > RIVAL_S.early ? POLL_S : 0)

/** @param isBackground whether the point also exists without any call */
export const listRivalCallRaces = (
  set: CallSet,
  script: Script,
  point: NamedFaultPoint,
  isBackground: boolean,
  sample: SampledRun,
): readonly FaultCase[] => {
  const { at, actsAt = at, pairRank = 0 } = point
  const afterCallS = measureDelay(set, script, point)
  const isOfTimer = afterCallS > TIMER_S
  const slackS = findSlack(afterCallS)
  const first = isBackground ? 'background work' : set.call.f
  return set.rivals.flatMap(({ call: rival, isRelated, isBasic }) =>
    (isRelated ? [false, true] : [false]).map((isLong) => {
      const holdS = isLong ? HOLD_S.long : slackS + HOLD_S.brief + 2 * (rival.endS - rival.at)
      const startS = roundToTenthMs(actsAt + (isLong ? holdS - RIVAL_S.late : slackS + RIVAL_S.early))
      const second = rival.isRetry || isRepeat(set.call, rival) ? 'the same call' : rival.f
      const place = [first, second, point.fault, point.place, isLong].join('\n')
      const calls = [...script.calls, toPlannedCall(rival, startS)]
      const after = script.after.filter((one) => one !== rival || sample.isRead(rival) || isRepeat(set.call, rival))
      const penalty = (isRelated ? 0 : PENALTY.unrelatedRival) + (sample.isRead(rival) ? PENALTY.readingRival : 0)
      return {
        goal: { unit: ORDER, place, way: `${first} and ${second}`, label: labelHold(first, point, second) },
        script: { ...script, calls, after, episodes: [...script.episodes, holdFor(point, holdS)] },
        bystander: isRelated ? undefined : calls.at(-1),
        isBasic:
          (isBasic ? pairRank < MAX_BASIC_RANK : point.isBasic && rival.f === set.call.f) && !isLong && !isBackground,
        rank: pairRank + penalty + (isLong && !isOfTimer ? PENALTY.longHold : 0),
      }
    }),
  )
}

/**
 * Restarts the last node of each service meanwhile, so that its recovery or cleanup meets work that is half done. A
 * service that others depend on is left out, because its restart would only fail the call.
 */
export const listRestartRaces = (
  set: CallSet,
  script: Script,
  point: NamedFaultPoint,
  topology: Topology,
): readonly FaultCase[] => {
  const { at, actsAt = at, pairRank: rank = 0 } = point
  const killS = roundToTenthMs(actsAt + findSlack(measureDelay(set, script, point)) + RIVAL_S.early)
  const nodes = new Map(topology.members.map(({ name, role, service = role }) => [service, name]))
  for (const { to } of topology.dependencies ?? []) nodes.delete(to)
  return [...nodes].map(([service, node]) => {
    const kill = { at: killS, for: 0.1, ...builtIn.kill([node]) }
    const place = [service, point.fault, point.place].join('\n')
    const label = labelHold(script.calls.at(-1)!.f, point, `${service} restarts`)
    const goal = { unit: 'order of a call and a restart', place, way: `with a restart of ${service}`, label }
    return { goal, script: { ...script, episodes: [holdFor(point, HOLD_S.long), kill] }, rank }
  })
}
