/**
 * Tries several continuations of a rare moment (`moments.ts`). Each repeats the calls and faults of a run up to that
 * moment, and then strikes in one of three ways:
 *
 * - with a fault at that very sync or request (`Fault.listPoints`);
 * - with a restart when the node has just finished, often after a slow disk has let other work overtake it;
 * - with a round at that node (`rounds.ts`).
 *
 * The continuations of one moment share their beginning, and so start from one snapshot.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../../results/run.ts'
import { type PlannedCall, type PlannedEpisode, toPlannedCall } from '../../../results/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import { planRun } from '../../run/plan.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { SweepQueue, type Task } from '../sweep/agenda.ts'
import { findEndOfFaults, toEpisode } from '../sweep/script.ts'
import { listSweptFaults } from '../sweep/sweep.ts'
import type { Hunt } from './draw.ts'
import { isReplicated } from './knowledge.ts'
import { RareEventFinder, type RecordedEventPoint } from './moments.ts'
import { generateRoundAt, type RoundsRequest } from './rounds.ts'
import { planOneOf, toEpisodeTimes } from './scenarios.ts'
import { withoutConflicts } from './schedules.ts'
import type { RunChooser } from './search.ts'

/**
 * The full runs before the first moment is continued, and between two moments. Continuations get about a tenth of the
 * time, because full runs have found far more bugs.
 */
const FULL_RUNS = { first: 16, between: 10 }
/** The continuations of one moment. */
const WAYS = { points: 3, all: 7 }
/** Points this close to a moment belong to it, s. A node needs several syncs to replace a file. */
const WINDOW_S = { before: 0.002, after: 0.05 }
/** A point that waits for a long timeout costs more than the others together, s. */
const LONGEST_POINT_S = 10
/** How long a node gets to finish the work of a moment, s. */
const WORK_S = 0.8
/** The calls of one burst, and the time between two of them, s. */
const BURST = { calls: 10, gapS: 0.02 }

type Strike = { readonly way: string; readonly episodes: readonly PlannedEpisode[] }

const listPointStrikes = (
  { recording, at, node }: RecordedEventPoint,
  faults: ReadonlyMap<string, Fault>,
  request: RoundsRequest,
): readonly Strike[] => {
  const { topology, failoverS, random: chance } = request
  const window = { fromS: at - WINDOW_S.before, untilS: at + WINDOW_S.after }
  const points = [...faults]
    .flatMap(([fault, declared]) =>
      declared.listPoints!({ ...recording, topology, ...window }).map((one) => ({ ...one, fault })),
    )
    .filter((point) => point.for < LONGEST_POINT_S)
    .map((point) => ({ point, rank: point.rank + 2 * chance.float() }))
    .toSorted((a, b) => a.rank - b.rank)
  // Each step of the node's work gets one fault before any gets a second.
  const firsts = points.filter((one) => one === points.find(({ point }) => point.actsAt === one.point.actsAt))
  return [...new Set([...firsts, ...points])].slice(0, WAYS.points).map(({ point }) => {
    // A recovery may leave damage that only the next one meets.
    const again = point.at + point.for + 1.5 * failoverS + BURST.calls * BURST.gapS
    const restart = planOneOf(['kill'], chance.pick([[node], 'all']), request)
    const second = restart.map((one) => ({ ...toEpisodeTimes(again, again + 0.1), ...one }))
    return {
      way: 'with a fault just there',
      episodes: [toEpisode(point), ...(point.unit === 'crash state' ? second : [])],
    }
  })
}

/** @param isAlone whether the node is slow and isolated meanwhile. Then no other node can repair what it loses */
const planRestart = ({ at, node }: RecordedEventPoint, request: RoundsRequest, isAlone: boolean): Strike => {
  const [start, crash] = [Math.floor(100 * at - 1) / 100, at + WORK_S]
  const plan = (names: readonly string[], targets: Json, from: number, to: number) =>
    planOneOf(names, targets, request).map((one) => ({ ...toEpisodeTimes(from, to), ...one }))
  const restart = plan(['lose-unsynced'], isAlone ? [node] : 'all', crash, crash + 0.1)
  const before = [
    ...plan(['partition'], [node], start, crash + 0.1),
    ...plan(['disk-slow'], [node], start, at + WORK_S / 2),
  ]
  return {
    way: 'with a restart afterwards',
    episodes: [...(isAlone && restart.length > 0 ? before : []), ...restart],
  }
}

/** Keeps the episodes that have begun at the moment. One that conflicts with the strike ends before it. */
const cutEpisodes = (
  { run, at: momentS }: RecordedEventPoint,
  strike: readonly PlannedEpisode[],
  catalog: Catalog,
): readonly PlannedEpisode[] =>
  run.schedule.episodes
    .filter(({ at = 0 }) => at <= momentS)
    .map((episode) => {
      const { at = 0, for: length } = episode
      const conflicts = strike.filter((one) => withoutConflicts([episode, one], catalog.faults).length === 1)
      const end = Math.min(findEndOfFaults({ episodes: strike }), ...conflicts.map((one) => one.at!))
      return at + length <= end ? episode : { ...episode, for: roundToTenthMs(end - at) }
    })
    .filter((episode) => episode.for > 0)

/**
 * The run's later calls keep their order, and move into bursts: at the moment, around each fault, and after each
 * failover.
 */
const planCalls = (
  { recording: { calls }, at: momentS }: RecordedEventPoint,
  strike: readonly PlannedEpisode[],
  failoverS: number,
): readonly PlannedCall[] => {
  const lengthS = BURST.calls * BURST.gapS
  const wanted = strike.flatMap(({ at = 0, for: length }) => [
    at - lengthS / 2,
    at + length - lengthS / 2,
    at + length + 1.5 * failoverS,
  ])
  const times: number[] = []
  for (const start of [momentS, ...wanted].toSorted((a, b) => a - b))
    for (let nth = 1; nth <= BURST.calls; nth++) {
      const time = start + nth * BURST.gapS
      if (time >= (times.at(-1) ?? momentS) + BURST.gapS / 2) times.push(roundToTenthMs(time))
    }
  const later = calls.filter(({ at }) => at > momentS).slice(0, times.length)
  return [
    ...calls.filter(({ at }) => at <= momentS).map((call) => toPlannedCall(call, call.at)),
    ...later.map((call, nth) => toPlannedCall(call, times[nth]!)),
  ]
}

/** Plans the continuations of a moment. It leaves out those that the faults before the moment do not allow. */
export const planContinuations = (
  moment: RecordedEventPoint,
  request: RoundsRequest,
  { hunt, catalog }: { readonly hunt: Hunt; readonly catalog: Catalog },
): readonly { readonly way: string; readonly run: RunRecord }[] => {
  const points = listPointStrikes(moment, listSweptFaults(hunt, catalog), request)
  const restarts = [false, true].map((isAlone) => planRestart(moment, request, isAlone))
  const rounds = Array.from({ length: WAYS.all - points.length - restarts.length }, () => {
    // Schedules keep hundredths of a second. Most rounds begin at once, and some when the node has finished its work.
    const startS = Math.ceil(100 * (moment.at + request.random.float() ** 3 / 2)) / 100
    return { way: 'with a round', episodes: generateRoundAt(request, moment.node, startS) }
  })
  return [...restarts, ...points, ...rounds].flatMap(({ way, episodes: strike }) => {
    if (strike.length === 0) return []
    const episodes = [...cutEpisodes(moment, strike, catalog), ...strike]
    const calls = [...planCalls(moment, strike, request.failoverS)]
    const timeLimitS = Math.ceil(Math.max(findEndOfFaults({ episodes }), calls.at(-1)!.at) + 1)
    const schedule = { episodes, calls }
    try {
      return [
        {
          way,
          run: planRun({ ...moment.run, timeLimitS, schedule, lenientFaults: true }, catalog),
        },
      ]
    } catch (error) {
      if (error instanceof UsageError) return []
      throw error
    }
  })
}

/** Returns a chooser that puts continuations between the runs of `others`, if the hunt has replicas on virtual time. */
export const withContinuations = (others: RunChooser, hunt: Hunt, catalog: Catalog): RunChooser => {
  const { describeRun } = others
  const isPossible = listSweptFaults(hunt, catalog).size > 0 && isReplicated(hunt, catalog.systems.get(hunt.system)!)
  if (describeRun === undefined || !isPossible) return others
  const moments = new RareEventFinder()
  const agenda = new SweepQueue()
  const running = new Map<RunRecord, Task>()
  let runsToWait = FULL_RUNS.first
  const addMoment = (seed: number): void => {
    const moment = moments.take(random(seed).fork('moment'))
    if (moment === undefined) return
    runsToWait = FULL_RUNS.between
    const request = { ...describeRun(seed, moment.run.nodes), random: random(seed).fork('strikes') }
    // A continuation calls in bursts around its faults, and so could miss a goal for latency or availability.
    if (request.isEven) return
    for (const { way, run } of planContinuations(moment, request, { hunt, catalog })) {
      const goal = { unit: 'rare moment', place: moment.kind, way }
      agenda.add({
        rank: 0,
        goal,
        plan: () => run,
        learn: ({ verdict }) => verdict.valid !== 'unknown' && agenda.cover(goal),
      })
    }
  }
  return {
    ...others,
    next: () => {
      const task = agenda.take()
      if (task === undefined) return others.next()
      const run = task.plan()
      running.set(run, task)
      return run
    },
    isSystematic: (run) => running.has(run) || others.isSystematic?.(run) === true,
    needsRecording: () => true,
    learn: (run, result) => {
      const task = running.get(run)
      if (running.delete(run)) return task!.learn(result)
      const isFull = others.isSystematic?.(run) !== true
      const learning = others.learn(run, result)
      if (!isFull) return learning
      if (result.recording && result.verdict.outcome === 'valid') moments.learn(run, result.recording)
      if (--runsToWait <= 0) addMoment(run.seed)
      return learning
    },
    measureSweep: () => [...(others.measureSweep?.() ?? []), ...agenda.measure()],
  }
}
