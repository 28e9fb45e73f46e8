/**
 * The small runs in which something else happens while a call stands at one of its points: a rival call, or a restart.
 */
import { type PlannedEpisode, toPlannedCall } from '../../../results/schedule.ts'
import type { RecordedOperation } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import type { CoverageGoal } from './agenda.ts'
import type { CallSet } from './call-sets.ts'
import { isRepeat } from './relations.ts'
import { type NamedFaultPoint, type Script, toEpisode, toScript } from './script.ts'

export const ORDER = 'order of two calls'
export const RESTART = 'kill'

/** How long the first call is held, s. The long hold outlasts short leases, and the start of most processes. */
const HOLD_S = { brief: 0.3, long: 6 }
/** The rival begins this long after a brief hold has begun, or this long before a long hold ends; s. */
const RIVAL_S = { early: 0.005, late: 1 }
/** A request this long after the end of its call comes from a timer, and often renews a lease; s. */
const TIMER_S = 1.2
const DOWN_S = 0.1
/** What is added to the rank of a run. */
const PENALTY = { unrelatedRival: 1.5, readingRival: 0.8, longHold: 0.3, restart: 0.9 }

export interface HeldCall {
  readonly set: CallSet
  readonly point: NamedFaultPoint
  /** Whether the point also exists without any call. */
  readonly isBackground: boolean
}

export interface RaceScript {
  readonly goal: CoverageGoal
  readonly script: Script
  /** Is added to the rank of the place. */
  readonly penalty: number
  /** The rank of the way to fail. */
  readonly wayRank: number
}

const holdFor = (point: NamedFaultPoint, holdS: number): PlannedEpisode => ({
  ...toEpisode(point),
  for: roundToTenthMs((point.actsAt ?? point.at) - point.at + holdS),
})

export const listRivalCallRaces = (
  { set, point, isBackground }: HeldCall,
  isRead: (call: RecordedOperation) => boolean,
): readonly RaceScript[] => {
  const script = toScript(set)
  const { at, actsAt = at, pairRank = 0 } = point
  const isOfTimer = actsAt > script.fromS + (set.call.endS - set.call.at) + TIMER_S
  const first = isBackground ? 'background work' : set.call.f
  return set.rivals.flatMap(({ call: rival, isRelated }) =>
    (isRelated ? [false, true] : [false]).map((isLong) => {
      const holdS = isLong ? HOLD_S.long : HOLD_S.brief + 2 * (rival.endS - rival.at)
      const startS = roundToTenthMs(actsAt + (isLong ? holdS - RIVAL_S.late : RIVAL_S.early))
      const second = isRepeat(set.call, rival) ? 'the same call' : rival.f
      const place = [first, second, point.fault, point.place, isLong].join('\n')
      return {
        goal: { unit: ORDER, place, way: `${first} and ${second}` },
        script: {
          ...script,
          calls: [...script.calls, toPlannedCall(rival, startS)],
          episodes: [holdFor(point, holdS)],
        },
        penalty: (isRelated ? 0 : PENALTY.unrelatedRival) + (isRead(rival) ? PENALTY.readingRival : 0),
        wayRank: pairRank + (isLong && !isOfTimer ? PENALTY.longHold : 0),
      }
    }),
  )
}

/**
 * Restarts the last node of each service meanwhile. What a process does at its start, such as a recovery or a cleanup,
 * then meets work that is half done. A service that others depend on is left out, because its restart would only fail
 * the call.
 */
export const listRestartRaces = (
  { set, point }: HeldCall,
  { members, dependencies = [] }: Topology,
): readonly RaceScript[] => {
  const { at, actsAt = at, pairRank = 0 } = point
  const nodes = new Map(members.map(({ name, role, service = role }) => [service, name]))
  for (const { to } of dependencies) nodes.delete(to)
  return [...nodes].map(([service, node]) => {
    const startS = roundToTenthMs(actsAt + RIVAL_S.early)
    const restart = { at: startS, for: DOWN_S, fault: RESTART, plan: { targets: [node] } }
    const place = [service, point.fault, point.place].join('\n')
    return {
      goal: { unit: 'order of a call and a restart', place, way: `with a restart of ${service}` },
      script: { ...toScript(set), episodes: [holdFor(point, HOLD_S.long), restart] },
      penalty: 0,
      wayRank: pairRank + PENALTY.restart,
    }
  })
}
