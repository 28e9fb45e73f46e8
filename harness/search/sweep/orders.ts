/** The runs in which other calls go on while one stands at a point. */
import { type PlannedEpisode, toPlannedCall } from '../../../results/schedule.ts'
import type { RecordedOperation } from '../../plugin/recording.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import type { CallSet, SampledRun } from './call-sets.ts'
import { isRepeat } from './relations.ts'
import { type Branch, type NamedFaultPoint, type Script, toEpisode, toScript } from './script.ts'

const ORDER = 'order of two calls'

/** How long the first call is held, s. The long hold outlasts short leases. */
const HOLD_S = { brief: 0.3, underLoad: 1.3, long: 6 }
/** The rival begins this long after a brief hold has begun, or this long before a long hold ends; s. */
const RIVAL_S = { early: 0.005, late: 1 }
/** A request this long after the end of its call comes from a timer, and often renews a lease; s. */
const TIMER_S = 1.2
/** What is added to the rank of a run. */
const PENALTY = { unrelatedRival: 3, readingRival: 1.6, longHold: 0.3 }

const holdFor = (point: NamedFaultPoint, holdS: number): PlannedEpisode => ({
  ...toEpisode(point),
  for: roundToTenthMs((point.actsAt ?? point.at) - point.at + holdS),
})

/** A request that is held while the sample goes on meets many rivals, and more state than a small set has. */
export const holdUnderLoad = (script: Script, point: NamedFaultPoint, seen: readonly RecordedOperation[]): Branch => {
  const { at, actsAt = at, fault, place, family = place, pairRank = 0 } = point
  // No call may follow the hold, because it could repair the damage. A client that waits would make its calls then.
  const waiting = seen.filter((call) => call.at < actsAt && actsAt < call.endS).map(({ thread }) => thread)
  const calls = script.calls.filter(
    (one) => one.at < actsAt + (waiting.includes(one.thread) ? 0 : 0.9 * HOLD_S.underLoad),
  )
  const goal = { unit: ORDER, place: `${fault}\n${family}`, way: 'under load' }
  return { goal, script: { ...script, calls, episodes: [holdFor(point, HOLD_S.underLoad)] }, rank: pairRank }
}

/** @param isBackground whether the point also exists without any call */
export const listRivalCallRaces = (
  set: CallSet,
  point: NamedFaultPoint,
  isBackground: boolean,
  sample: SampledRun,
): readonly Branch[] => {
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
      const calls = [...script.calls, toPlannedCall(rival, startS)]
      const penalty = (isRelated ? 0 : PENALTY.unrelatedRival) + (sample.isRead(rival) ? PENALTY.readingRival : 0)
      return {
        goal: { unit: ORDER, place, way: `${first} and ${second}` },
        script: { ...script, calls, episodes: [holdFor(point, holdS)] },
        rank: pairRank + penalty + (isLong && !isOfTimer ? PENALTY.longHold : 0),
      }
    }),
  )
}
