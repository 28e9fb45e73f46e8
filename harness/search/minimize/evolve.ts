/**
 * Minimizes a violation that depends on lucky timing. Delta debugging fails on these, because nearly every change loses
 * the violation.
 *
 * The search keeps a population of up to eight runs that show the anomaly, and executes random mutations of them. A
 * mutation that also shows the anomaly joins the population and replaces the oldest run. Runs that depend less on luck
 * have more surviving mutations, so they take over, and then operations and faults can be removed from them.
 *
 * For example, a kill must land in a narrow window during a partition. A mutation that lengthens the partition may
 * widen the window, so that its descendants still fail after calls are removed.
 *
 * The search ends when a run is small or time runs out. It is modelled on the Moran process (Moran, "Random processes
 * in genetics", 1958).
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import type { PlannedCall, PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { random } from '../../base/random.ts'
import type { Random } from '../../plugin/random.ts'
import type { System } from '../../plugin/system.ts'
import { retarget } from '../../run/schedule/targets.ts'
import { sampleSmallerRun } from './excerpts.ts'
import {
  fewerNodes,
  findProofCalls,
  keepCallsNearFaults,
  keepTimeSpan,
  reseed,
  roundToTenthMs,
  shorterGaps,
  smallerOptions,
  withCalls,
  withEpisodes,
  withoutInitialDelay,
  withSetupCall,
} from './reductions.ts'
import { isSmallEnough, measureExcessSize, TARGET_SIZE } from './size.ts'
import { permuteNodes, ranOnSchedule, toTimeline } from './timeline.ts'
import type { Violation } from './violation.ts'

export interface EvolveOptions {
  readonly system: System
  /** The calls that initialize the workload, such as opening bank accounts (`findSetupCalls`). */
  readonly setUp: readonly PlannedCall[]
  /** Executes runs until one shows the anomaly; undefined if the time is up. */
  readonly findViolation: (runs: Iterable<RunRecord>) => Promise<Violation | undefined>
}

const POPULATION = 8

/**
 * Mutates a failing run until it is small enough or time runs out. Returns the smallest run that still shows the
 * anomaly.
 */
export const minimizeByMutation = async (found: Violation, options: EvolveOptions): Promise<Violation> => {
  const chance = random(found.run.seed).fork('evolve')
  const population = [found]
  let best = found
  const drawVariants = function* (): Generator<RunRecord> {
    for (;;) yield drawVariant(chance.int(1, 3) === 1 ? best : chance.pick(population), chance, options)
  }
  while (!isSmallEnough(best)) {
    const next = await options.findViolation(drawVariants())
    if (next === undefined) break
    if (measureExcessSize(next) <= measureExcessSize(best)) best = next
    if (population.push(next) > POPULATION) population.shift()
  }
  return best
}

interface Variation extends Pick<EvolveOptions, 'system'> {
  readonly parent: Violation
  readonly chance: Random
}

type Change = (run: RunRecord, variation: Variation) => RunRecord

/** Turns a run into a script: fixed times replace triggers, and the recorded calls replace the workload. */
const fixTimes = (parent: Violation, chance: Random): RunRecord =>
  ranOnSchedule(parent) ? withCalls(parent.run, parent.calls) : toTimeline(parent, chance.pick(['planned', 'actual']))

/** Yields random mutations of a run forever. Each has the same size and a new seed. */
export const generateMutations = function* (parent: Violation, system: System, chance: Random): Generator<RunRecord> {
  for (;;) {
    const changes = Array.from({ length: chance.int(1, 2) }, () => chance.pick(CHANGES))
    const apply = (run: RunRecord, change: Change) => change(run, { parent, system, chance })
    yield reseed(changes.reduce(apply, fixTimes(parent, chance)), chance.int(0, MAX_SEED))
  }
}

const drawVariant = (parent: Violation, chance: Random, options: EvolveOptions): RunRecord => {
  if (chance.int(1, 4) === 1) return sampleSmallerRun(parent, options, chance)
  const variation = { ...options, parent, chance }
  const same = fixTimes(parent, chance)
  const cuts = [
    ...(parent.calls.length > TARGET_SIZE.operations ? [dropCalls, dropCalls, gatherCalls] : []),
    ...(same.schedule.episodes.length > TARGET_SIZE.episodes ? [dropEpisode, mergeEpisodes] : []),
    dropBeginning,
  ]
  const isCut = chance.int(1, 3) > 1
  const changes = [
    ...(isCut ? [chance.pick(cuts)] : []),
    ...Array.from({ length: chance.int(isCut ? 0 : 1, 2) }, () => chance.pick(CHANGES)),
  ]
  const run = changes.reduce((changed, change) => change(changed, variation), same)
  // Sometimes keep the seed, so that the run stays identical up to the first change, lucky timing included. Otherwise
  // use a new seed, which favours runs that need less luck.
  const complete = withSetupCall(run, options.setUp)
  return isCut && chance.int(0, 1) === 0 ? complete : reseed(complete, chance.int(0, MAX_SEED))
}

/** Removes a range of calls or a random subset. Usually keeps the calls of the proof. */
const dropCalls: Change = (run, { parent, chance }) => {
  const { calls } = parent
  const spared = new Set(chance.int(1, 4) > 1 ? findProofCalls(parent) : [])
  const count = Math.ceil(calls.length ** Math.sqrt(chance.float()) / 2)
  const from = chance.int(0, calls.length - count)
  const order = chance.int(0, 1) === 0 ? calls : chance.shuffle(calls)
  const dropped = new Set(order.slice(from, from + count))
  return withCalls(
    run,
    calls.filter((call) => spared.has(call) || !dropped.has(call)),
  )
}

const gatherCalls: Change = (run, { parent, chance }) =>
  keepCallsNearFaults(run, findProofCalls(parent), chance.int(TARGET_SIZE.operations - 1, 20), chance)

const dropEpisode: Change = (run, { chance }) => {
  const { episodes } = run.schedule
  return withEpisodes(run, episodes.toSpliced(chance.int(0, episodes.length - 1), 1))
}

/** Replaces two adjacent episodes by one of them, stretched to span both. */
const mergeEpisodes: Change = (run, { chance }) => {
  const { episodes } = run.schedule
  const place = chance.int(0, episodes.length - 2)
  const [one, next] = episodes.slice(place) as [PlannedEpisode, PlannedEpisode]
  const at = Math.min(one.at!, next.at!)
  const end = Math.max(one.at! + one.for, next.at! + next.for)
  const merged = { ...chance.pick([one, next]), at, for: roundToTenthMs(end - at) }
  return withEpisodes(run, episodes.toSpliced(place, 2, merged))
}

const dropBeginning: Change = (run, { chance }) =>
  withoutInitialDelay(keepTimeSpan(run, roundToTenthMs(run.timeLimitS * chance.float() ** 2), Infinity))

/** A log-uniform shift of 1 ms to 0.5 s in either direction; s. */
const drawShift = (chance: Random): number => chance.pick([-0.001, 0.001]) * 500 ** chance.float()

const shifted = (at: number, by: number): number => roundToTenthMs(Math.max(0, at + by))

const changeEpisode =
  (change: (episode: PlannedEpisode, run: RunRecord, chance: Random) => Partial<PlannedEpisode>) =>
  (run: RunRecord, { chance }: Variation): RunRecord => {
    const { episodes } = run.schedule
    const place = chance.int(0, Math.max(0, episodes.length - 1))
    const episode = episodes[place]
    if (episode === undefined) return run
    return withEpisodes(run, episodes.with(place, { ...episode, ...change(episode, run, chance) }))
  }

const changeCall =
  (change: (call: PlannedCall, run: RunRecord, chance: Random) => Partial<PlannedCall>) =>
  (run: RunRecord, { chance }: Variation): RunRecord => {
    const { calls = [] } = run.schedule
    const place = chance.int(0, Math.max(0, calls.length - 1))
    const call = calls[place]
    if (call === undefined) return run
    const changed = calls.with(place, { ...call, ...change(call, run, chance) })
    return withCalls(
      run,
      changed.toSorted((a, b) => a.at - b.at),
    )
  }

const pickOrKeep = (run: RunRecord, variants: readonly RunRecord[], chance: Random): RunRecord =>
  variants.length === 0 ? run : chance.pick(variants)

/** Changes that keep the number of operations and faults. */
const CHANGES: readonly Change[] = [
  changeEpisode(({ at }, _, chance) => ({ at: shifted(at!, drawShift(chance)) })),
  changeEpisode((one, _, chance) => ({
    for: roundToTenthMs(one.for * 3 ** (2 * chance.float() - 1)),
  })),
  changeEpisode(({ plan }, { members }, chance) => ({
    plan: retarget(plan, chance.int(0, 1) === 0 ? 'primary' : [chance.pick(members).name]),
  })),
  changeCall(({ at }, _, chance) => ({ at: shifted(at, drawShift(chance)) })),
  changeCall((_, { concurrency }, chance) => ({ thread: chance.int(0, concurrency - 1) })),
  // Move a call close to the start or end of a fault, where many races happen.
  changeCall(({ at }, { schedule }, chance) => {
    const edges = schedule.episodes.flatMap((one) => [one.at!, one.at! + one.for])
    return { at: shifted(chance.pick([at, ...edges]), drawShift(chance) / 10) }
  }),
  (run, { chance }) => permuteNodes(run, chance),
  (run, { chance }) => pickOrKeep(run, shorterGaps(run), chance),
  (run, { system, chance }) => pickOrKeep(run, fewerNodes(run, system), chance),
  (run, { system, chance }) => pickOrKeep(run, smallerOptions(run, system), chance),
]
