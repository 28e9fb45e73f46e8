/**
 * Passes for simulations, where a run takes milliseconds: fewer fault episodes, operations, clients and nodes, simpler
 * targets, shorter faults, less waiting. Each candidate gets several seeds. If the run is still large after delta
 * debugging, `evolve.ts` goes on with random variants.
 */
import type { RunRecord } from '../../results/run.ts'
import type { PlannedCall } from '../../results/schedule.ts'
import { random } from '../random.ts'
import { generateMutations, minimizeByMutation } from './evolve.ts'
import type { Minimizer, MinimizerPass, MinimizerStrategy } from './minimizer.ts'
import {
  faultsOnAllPackets,
  fewerClients,
  fewerNodes,
  findProofCalls,
  findSetupCalls,
  keepTimeSpan,
  replaceTriggers,
  shorterFaults,
  shorterGaps,
  simplerTargets,
  slowDownRun,
  smallerOptions,
  withCalls,
  withDefaultPlacement,
  withEpisodes,
  withoutInitialDelay,
  withoutOneFault,
  withSetupCall,
} from './reductions.ts'
import { isSmallEnough } from './size.ts'

/** Seeds per candidate: few at first, and more once the run is small. */
const MAX_SEEDS = 32
const MIN_SEEDS = 4
/** Delta debugging gets this share of the time, and random variants the rest. */
const SYSTEMATIC_SHARE = 1 / 3
/** The second round of delta debugging gets this share of the remaining time. The rest is for choosing a reliable variant. */
const POLISH_SHARE = 0.5
/** No candidate gets more than this share of the time, so that one slow or hopeless candidate cannot use it all. */
const MAX_CANDIDATE_SHARE = 1 / 12
/** The earliest possible end of a run is searched to this precision, s. */
const END_PRECISION_S = 0.25
/** Tries keeping only the last part of a run, with these lengths, s. */
const TAILS_S = [0.5, 1, 2, 4]
/** Simulated time to spend on a subset of the calls before giving up on it, over all seeds; s. */
const PATIENCE_S = 150
/** Subsets of at most this many calls are cheap, so they get more simulated time (s), and thus more seeds. */
const FEW = { calls: 12, patienceS: 3000 }
/** Calls on the same keys within this time of the proof are probably relevant, s. */
const NEAR_S = 0.1
/** The number of seeds with which each variant of a run is tried. */
const SEEDS_PER_VARIANT = 16
/** A variant is reliable if this many of those seeds reproduce the violation. */
const RELIABLE_SEEDS = 12
/** The factors by which the minimizer tries to slow a run down. */
const STRETCHES = [1, 2, 4, 8]
/** Tries keeping every nth call, for these values of n. */
const THINNING_FACTORS = [64, 16, 4, 2]
/** Tries keeping only the last n calls, for these values of n. */
const TAIL_CALL_COUNTS = [8, 16, 32, 64]

/** Replaces the workload with the recorded calls, so that later passes can remove single calls. */
const useRecordedCalls: MinimizerPass = async (minimizer) => {
  minimizer.seeds = MIN_SEEDS
  await minimizer.tryCandidate(withCalls(minimizer.best.run, minimizer.best.calls), MAX_SEEDS)
  await minimizer.applyWhilePossible((run) => replaceTriggers(run, minimizer.best.executed))
}

const setUpOf = ({ first }: Minimizer): readonly PlannedCall[] => findSetupCalls(first.calls)

/**
 * Finds the earliest end of the run by binary search, then cuts its beginning, so that all later candidates are fast. Ending
 * earlier changes nothing before the end, so one seed is enough for that search.
 */
const cutTime: MinimizerPass = async (minimizer) => {
  let [tooEarly, end] = [0, minimizer.best.run.schedule.calls?.at(-1)?.at ?? 0]
  while (end - tooEarly > END_PRECISION_S) {
    const middle = (tooEarly + end) / 2
    if (await minimizer.tryCandidate(keepTimeSpan(minimizer.best.run, 0, middle), 1)) end = middle
    else tooEarly = middle
  }
  for (const tailS of TAILS_S.filter((length) => length < end)) {
    const tail = withoutInitialDelay(keepTimeSpan(minimizer.best.run, end - tailS, end))
    if (await minimizer.tryCandidate(withSetupCall(tail, setUpOf(minimizer)), MAX_SEEDS)) return
  }
}

const simplifySettings: MinimizerPass = async (minimizer) => {
  await minimizer.applyWhilePossible(withDefaultPlacement)
  await minimizer.applyWhilePossible((run) => smallerOptions(run, minimizer.system))
  await minimizer.applyWhilePossible(faultsOnAllPackets)
}

/** Drops all calls after the last operation of the proof, because they cannot matter. */
const dropLaterCalls: MinimizerPass = async (minimizer) => {
  const { run, calls } = minimizer.best
  const last = Math.max(...findProofCalls(minimizer.best).map(({ at }) => at))
  const before = calls.filter(({ at }) => at <= last)
  if (before.length < calls.length) await minimizer.tryCandidate(withCalls(run, before))
}

/**
 * Tries small subsets: only the calls of the proof, calls near them, the last calls, or some of all calls, on the same
 * keys or on all. Small subsets are cheap to run but need more seeds.
 */
const keepRelevantCalls: MinimizerPass = async (minimizer) => {
  const { run, calls } = minimizer.best
  const proving = findProofCalls(minimizer.best)
  const keys = new Set(proving.map(({ key }) => key))
  const related = calls.filter(({ key }) => keys.has(key))
  const isLess = (some: readonly PlannedCall[]) => some.length > 0 && some.length < calls.length
  const near = related.filter(({ at }) => proving.some((one) => Math.abs(one.at - at) < NEAR_S))
  const recent = TAIL_CALL_COUNTS.flatMap((most) => [related.slice(-most), calls.slice(-most)])
  const thinned = THINNING_FACTORS.map((one) =>
    calls.filter((call, nth) => nth % one === 0 || proving.includes(call)),
  )
  for (const some of [proving, near, ...recent, ...thinned, related].filter(isLess)) {
    const candidate = withSetupCall(withoutInitialDelay(withCalls(run, some)), setUpOf(minimizer))
    if (candidate.schedule.calls!.length >= calls.length) continue
    const patienceS = some.length <= FEW.calls ? FEW.patienceS : PATIENCE_S
    const seeds = Math.round(patienceS / candidate.timeLimitS)
    if (await minimizer.tryCandidate(candidate, Math.max(seeds, minimizer.seeds))) return
  }
}

const reduceUntilStable: MinimizerPass = async (minimizer) => {
  for (let before = -1; before < minimizer.improvements && !minimizer.isOver(); ) {
    before = minimizer.improvements
    // Try the largest reductions first.
    await dropLaterCalls(minimizer)
    await minimizer.applyWhilePossible(withoutOneFault)
    await keepRelevantCalls(minimizer)
    await minimizer.removeParts(({ schedule }) => schedule.episodes, withEpisodes, MAX_SEEDS)
    await minimizer.applyWhilePossible(faultsOnAllPackets)
    await minimizer.removeParts(({ schedule }) => schedule.calls ?? [], withCalls, MAX_SEEDS)
    await minimizer.applyWhilePossible((run) => fewerNodes(run, minimizer.system))
    await minimizer.applyWhilePossible(fewerClients)
    await minimizer.applyWhilePossible(simplerTargets)
    await minimizer.applyWhilePossible(shorterFaults)
    await minimizer.applyWhilePossible(shorterGaps)
  }
}

const tryRandomVariants: MinimizerPass = async (minimizer) => {
  minimizer.best = await minimizeByMutation(minimizer.best, {
    system: minimizer.system,
    setUp: setUpOf(minimizer),
    findViolation: (runs) => minimizer.find(runs),
  })
}

const polish: MinimizerPass = (minimizer) => {
  minimizer.seeds = MAX_SEEDS
  return minimizer.withinShare(POLISH_SHARE, reduceUntilStable)
}

/**
 * A violation that depends on single milliseconds is hard to understand and does not reproduce elsewhere. Runs the same
 * operations and faults at several speeds, then with random changes, and keeps the variant that most seeds reproduce.
 */
const chooseMostReliable: MinimizerPass = async (minimizer) => {
  const { run } = minimizer.best
  let most = 0
  const measure = async (candidate: RunRecord): Promise<void> => {
    const showing = await minimizer.findAll(candidate, SEEDS_PER_VARIANT)
    if (showing.length <= most) return
    most = showing.length
    minimizer.best = showing[0]!
  }
  for (const stay of STRETCHES)
    for (const pace of STRETCHES)
      if (most < SEEDS_PER_VARIANT) await measure(slowDownRun(run, pace, stay))
  const chance = random(run.seed).fork('neighbours')
  while (most < RELIABLE_SEEDS && isSmallEnough(minimizer.best)) {
    const next = await minimizer.find(generateMutations(minimizer.best, minimizer.system, chance))
    if (next === undefined) return
    await measure(next.run)
  }
}

export const simulationStrategy: MinimizerStrategy = {
  passes: [
    useRecordedCalls,
    cutTime,
    simplifySettings,
    (minimizer) => minimizer.withinShare(SYSTEMATIC_SHARE, reduceUntilStable),
    tryRandomVariants,
    polish,
    chooseMostReliable,
  ],
  candidateShare: MAX_CANDIDATE_SHARE,
}
