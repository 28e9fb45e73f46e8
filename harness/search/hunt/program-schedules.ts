/**
 * Schedules for hunts of Maelstrom programs. Their elections and retries take seconds, so a hunt has time for only a few
 * runs. Most runs therefore use long episodes of a single fault: the network fault that finds the most bugs.
 */
import type { PlannedEpisode, Schedule } from '../../../results/schedule.ts'
import {
  generateSchedule,
  hasPossiblePlan,
  type ScheduleRequest,
} from '../../run/schedule/generate.ts'
import { roundSeconds } from '../../run/schedule/times.ts'

type Span = { readonly from: number; readonly to: number }

/** The durations below apply to runs of at least this length, s. Shorter runs scale them down. */
const RUN_S = 20
const FAULT_S: Span = { from: 3, to: 10 }
const PAUSE_S: Span = { from: 0.2, to: 2 }

const scale = ({ from, to }: Span, timeLimitS: number): Span => {
  const factor = Math.min(1, timeLimitS / RUN_S)
  return { from: factor * from, to: factor * to }
}

/** Returns the range of fault lengths for a Maelstrom program, s. */
export const scaleProgramFaultDurations = (timeLimitS: number): Span => scale(FAULT_S, timeLimitS)

/**
 * Generates a schedule for a Maelstrom program. Returns undefined if this run should use a general schedule
 * (`schedules.ts`).
 */
export const generateProgramSchedule = (request: ScheduleRequest): Schedule | undefined => {
  const { topology, random } = request
  const [best] = [...request.faults]
    .filter(([, fault]) => fault.acts === 'links' && hasPossiblePlan(fault, topology))
    .toSorted(([, a], [, b]) => (b.weight ?? 1) - (a.weight ?? 1))
  const draw = random.pick([undefined, generateSchedule, drawSeries, drawSeries])
  return best && draw?.({ ...request, faults: new Map([best]) })
}

/** Long episodes with short pauses. schism does not know the leader of a program, so it takes several tries to isolate it. */
const drawSeries = ({ faults, topology, timeLimitS, random }: ScheduleRequest): Schedule => {
  const [name, fault] = [...faults][0]!
  const draw = (span: Span): number => {
    const { from, to } = scale(span, timeLimitS)
    return roundSeconds(from + random.float() * (to - from))
  }
  const episodes: PlannedEpisode[] = []
  for (let at = draw(PAUSE_S); at + scaleProgramFaultDurations(timeLimitS).from <= timeLimitS; ) {
    const length = Math.min(draw(FAULT_S), roundSeconds(timeLimitS - at))
    // The first plan of a fault is its most severe one.
    const plan = fault.plan(topology, random.fork(`plan ${episodes.length}`), 0)
    episodes.push({ at, for: length, fault: name, plan })
    at = roundSeconds(at + length + draw(PAUSE_S))
  }
  return { episodes }
}
