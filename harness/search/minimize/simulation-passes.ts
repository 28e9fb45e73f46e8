/**
 * Passes for simulations, where a run takes milliseconds: fewer fault episodes, operations, clients and nodes, simpler
 * targets, shorter faults, less waiting. Each candidate gets several seeds. If the run is still large after delta
 * debugging, `evolve.ts` goes on with random variants.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'
import { random } from '../../base/random.ts'
import { generateMutations, minimizeByMutation } from './evolve.ts'
import { sampleSmallerRun } from './excerpts.ts'
import type { Minimizer, MinimizerPass, MinimizerStrategy } from './minimizer.ts'
import {
  faultsOnAllPackets,
  fewerClients,
  fewerNodes,
  findProofCalls,
  findSetupCalls,
  keepTimeSpan,
  reseed,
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
import { isSmallEnough, sizeScore } from './size.ts'
import { ranOnSchedule, sortByActualStart, toTimeline } from './timeline.ts'
import type { Violation } from './violation.ts'

/** Seeds per candidate: few at first, and more once the run is small. */
const MAX_SEEDS = 32
const MIN_SEEDS = 4
/** The first, coarse cuts get at most this share of the time. */
const CUTTING_SHARE = 2 / 3
/** In each round of those cuts, excerpts get at most this share of the remaining time. */
const EXCERPTS_TIME_SHARE = 0.5
/** Delta debugging gets this share of the remaining time, and random variants the rest. */
const SYSTEMATIC_SHARE = 1 / 3
/**
 * The second round of delta debugging gets this share of the remaining time. The rest is for choosing a reliable
 * variant.
 */
const POLISH_SHARE = 0.5
/** No candidate gets more than this share of the time, so that one slow or hopeless candidate cannot use it all. */
const MAX_CANDIDATE_SHARE = 1 / 12
/** The earliest possible end of a run is searched to this precision, s. */
const END_PRECISION_S = 0.25
/** At least this many excerpts of one run are drawn; of a larger run, one for each unit of its size. */
const MIN_EXCERPTS = 100
/** An excerpt is tried only if it has at most this share of the run's size. */
const EXCERPT_SHARE = 0.7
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
}

/** Plans the episodes at the times at which they happened, and drops those without effect. */
const useActualTimes: MinimizerPass = async (minimizer) => {
  for (const targets of ['planned', 'actual'] as const)
    if (!ranOnSchedule(minimizer.best)) await minimizer.tryCandidate(toTimeline(minimizer.best, targets))
}

const setUpOf = ({ first }: Minimizer): readonly PlannedCall[] => findSetupCalls(first.calls)

/**
 * Finds the last call and the last episode that the anomaly needs, by binary search. Removing the end of a run changes
 * nothing before it, lucky timing included, so one seed is enough.
 */
const cutEnd: MinimizerPass = async (minimizer) => {
  let [tooEarly, end] = [0, minimizer.best.run.schedule.calls?.at(-1)?.at ?? 0]
  while (end - tooEarly > END_PRECISION_S) {
    const middle = (tooEarly + end) / 2
    if (await minimizer.tryCandidate(keepTimeSpan(minimizer.best.run, 0, middle), 1)) end = middle
    else tooEarly = middle
  }
  for (let tooFew = -1; ;) {
    const { run } = minimizer.best
    const count = Math.ceil((tooFew + run.schedule.episodes.length) / 2)
    if (count >= run.schedule.episodes.length) return
    const early = sortByActualStart(minimizer.best).slice(0, count)
    const kept = run.schedule.episodes.filter((episode) => early.includes(episode))
    if (!(await minimizer.tryCandidate(withEpisodes(run, kept), 1))) tooFew = count
  }
}

/**
 * Cuts the run down to the time around the cause, so that all later candidates are fast. After `cutEnd`, the last
 * episode is part of the cause, however late the symptom appears. The beginning cannot be removed without changing all
 * that follows, so this tries many short excerpts, each with its own seed.
 */
const isolateCause: MinimizerPass = async (minimizer) => {
  const chance = random(minimizer.best.run.seed).fork('excerpts')
  const generateExcerpts = function* (found: Violation): Generator<RunRecord> {
    for (let nth = 0; nth < Math.max(MIN_EXCERPTS, sizeScore(found)); nth++) {
      const run = sampleSmallerRun(found, { system: minimizer.system, setUp: setUpOf(minimizer) }, chance)
      if (sizeScore({ ...found, run }) <= EXCERPT_SHARE * sizeScore(found)) yield run
    }
  }
  do await cutEnd(minimizer)
  while (
    !isSmallEnough(minimizer.best) &&
    (await minimizer.keepFirst(generateExcerpts(minimizer.best), Number.POSITIVE_INFINITY))
  )
}

/**
 * Removes episodes and calls with one seed for each candidate. That works once the run has randomness that survives
 * removals, and a failed candidate then costs one run instead of many.
 */
const removeWithSameLuck: MinimizerPass = async (minimizer) => {
  const { run } = minimizer.best
  if (run.schedule.randomness === undefined) await minimizer.tryCandidate(reseed(run, run.seed), MAX_SEEDS)
  const { seeds } = minimizer
  minimizer.seeds = 1
  await minimizer.removeParts(({ schedule }) => schedule.calls ?? [], withCalls)
  await minimizer.removeParts(({ schedule }) => schedule.episodes, withEpisodes)
  minimizer.seeds = seeds
}

/**
 * Alternates between guessing and removing, because each makes the other's candidates cheaper and more likely to work.
 */
const cutDown: MinimizerPass = async (minimizer) => {
  for (let before = -1; before < minimizer.improvements && !isSmallEnough(minimizer.best);) {
    await minimizer.withinShare(EXCERPTS_TIME_SHARE, isolateCause)
    before = minimizer.improvements
    await useActualTimes(minimizer)
    await removeWithSameLuck(minimizer)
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
  const thinned = THINNING_FACTORS.map((one) => calls.filter((call, nth) => nth % one === 0 || proving.includes(call)))
  for (const some of [proving, near, ...recent, ...thinned, related].filter(isLess)) {
    const candidate = withSetupCall(withoutInitialDelay(withCalls(run, some)), setUpOf(minimizer))
    if (candidate.schedule.calls!.length >= calls.length) continue
    const patienceS = some.length <= FEW.calls ? FEW.patienceS : PATIENCE_S
    const seeds = Math.round(patienceS / candidate.timeLimitS)
    if (await minimizer.tryCandidate(candidate, Math.max(seeds, minimizer.seeds))) return
  }
}

const reduceUntilStable: MinimizerPass = async (minimizer) => {
  for (let before = -1; before < minimizer.improvements && !minimizer.isOver();) {
    before = minimizer.improvements
    await useActualTimes(minimizer)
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
    for (const pace of STRETCHES) if (most < SEEDS_PER_VARIANT) await measure(slowDownRun(run, pace, stay))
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
    (minimizer) => minimizer.withinShare(CUTTING_SHARE, cutDown),
    simplifySettings,
    (minimizer) => minimizer.withinShare(SYSTEMATIC_SHARE, reduceUntilStable),
    tryRandomVariants,
    polish,
    chooseMostReliable,
  ],
  candidateShare: MAX_CANDIDATE_SHARE,
}
