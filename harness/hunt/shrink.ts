/**
 * Minimizes a violation: fewer fault episodes, operations, clients and nodes, simpler targets, shorter faults, less
 * waiting. Every candidate is run again and kept only if it shows the same anomaly. Uses delta debugging (Zeller and
 * Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002) on the episodes and on the clients' calls.
 * Removing something changes the network's random choices for the rest, so each candidate is tried with several seeds.
 * If the run is still large after that, `evolve.ts` goes on with random variants.
 */
import type { RunRecord } from '../../results/run.ts'
import type { PlannedCall } from '../../results/schedule.ts'
import { type Catalog, find } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { System } from '../plugin/system.ts'
import { random } from '../random.ts'
import { checkSchedule } from '../schedule/check.ts'
import { topologyOf } from '../schedule/topology.ts'
import { drawNeighbours, evolve } from './evolve.ts'
import {
  certainFaults,
  fewerClients,
  fewerNodes,
  findProofCalls,
  findSetUp,
  replaceTriggers,
  shorterFaults,
  shorterGaps,
  simplerTargets,
  slowedDown,
  smallerOptions,
  usualPlacement,
  withCalls,
  withEpisodes,
  withinSpan,
  withoutInitialDelay,
  withoutOneFault,
  withSetUp,
} from './reductions.ts'
import { isSmall } from './size.ts'
import type { Violation } from './violation.ts'

export type FindViolation = (
  runs: Iterable<RunRecord>,
  anomaly: string,
  isOver: () => boolean,
) => Promise<Violation | undefined>

export interface ShrinkOptions {
  readonly catalog: Catalog
  /** Plays runs until one shows the anomaly or the time is up. */
  readonly findViolation: FindViolation
  /** The current time and the end of the time for minimizing, ms. */
  readonly now: () => number
  readonly until: number
}

/** Seeds per candidate: few at first, and more once the run is small. */
const MOST_SEEDS = 32
const FEWEST_SEEDS = 4
/** Delta debugging gets this share of the time, and random variants the rest. */
const SYSTEMATIC_SHARE = 1 / 3
/** Once the run is small, delta debugging gets this share of the rest. Choosing a reliable variant needs time too. */
const POLISH_SHARE = 0.5
/** No candidate gets more than this share of the time, so that one that is slow or wrong does not use it up. */
const MOST_SHARE = 1 / 12
/** The earliest possible end of a run is searched to this precision, s. */
const END_PRECISION_S = 0.25
/** Lengths of the last part of a run that may suffice, s. */
const TAILS_S = [0.5, 1, 2, 4]
/** Simulated time to spend on a subset of the calls before giving up on it, over all seeds; s. */
const PATIENCE_S = 150
/** So few calls are cheap to simulate, so more seeds are worth trying; simulated s. */
const FEW = { calls: 12, patienceS: 3000 }
/** Calls on the same keys within this time of the proof are probably relevant, s. */
const NEAR_S = 0.1
/** Seeds for measuring how reliably a run reproduces, and factors by which it may become slower for that. */
const STEADY_SEEDS = 16
const RELIABLE_SEEDS = 12
const STRETCHES = [1, 2, 4, 8]
/** One in so many calls may suffice. */
const THINNED = [64, 16, 4, 2]
/** Numbers of final calls that may suffice. */
const LAST = [8, 16, 32, 64]

/** Returns the smallest run found with the same anomaly. */
export const shrink = async (found: Violation, options: ShrinkOptions): Promise<Violation> =>
  new Shrinking(found, options).run()

class Shrinking {
  private best: Violation
  /** Seeds per candidate. */
  private seeds = FEWEST_SEEDS
  /** Number of successful reductions. */
  private kept = 0
  /** The end of the current phase, ms. */
  private until: number
  private readonly mostMs: number
  private readonly setUp: readonly PlannedCall[]

  constructor(
    private readonly found: Violation,
    private readonly options: ShrinkOptions,
  ) {
    this.best = found
    this.until = options.until
    this.setUp = findSetUp(found.calls)
    this.mostMs = (options.until - options.now()) * MOST_SHARE
  }

  private isOver(): boolean {
    return this.options.now() >= this.until
  }

  async run(): Promise<Violation> {
    const system = find('system', this.options.catalog.systems, this.found.run.system)
    // From here on, clients repeat their recorded calls instead of running the workload.
    await this.tryCandidate(withCalls(this.best.run, this.best.calls), MOST_SEEDS)
    await this.applyWhilePossible((run) => replaceTriggers(run, this.best.executed))
    await this.cutTime()
    await this.applyWhilePossible(usualPlacement)
    await this.applyWhilePossible((run) => smallerOptions(run, system))
    await this.applyWhilePossible(certainFaults)
    await this.withinShare(SYSTEMATIC_SHARE, () => this.shrinkUntilStable(system))
    this.best = await evolve(this.best, {
      ...{ system, setUp: this.setUp },
      findViolation: (runs) => this.findAmong(runs, this.until),
    })
    this.seeds = MOST_SEEDS
    await this.withinShare(POLISH_SHARE, () => this.shrinkUntilStable(system))
    await this.chooseMostReliable(system)
    return this.best
  }

  /** Gives a phase a share of the remaining time. */
  private async withinShare(share: number, phase: () => Promise<void>): Promise<void> {
    const { now, until } = this.options
    this.until = Math.min(until, now() + (until - now()) * share)
    await phase()
    this.until = until
  }

  /**
   * A violation that depends on single milliseconds is hard to understand and does not reproduce elsewhere. Runs the same
   * operations and faults at several speeds, then with random changes, and keeps the variant that most seeds reproduce.
   */
  private async chooseMostReliable(system: System): Promise<void> {
    const { run } = this.best
    let most = 0
    const measure = async (candidate: RunRecord): Promise<void> => {
      const showing = await this.findAll(candidate)
      if (showing.length <= most) return
      most = showing.length
      this.best = showing[0]!
    }
    for (const stay of STRETCHES)
      for (const pace of STRETCHES)
        if (most < STEADY_SEEDS) await measure(slowedDown(run, pace, stay))
    const chance = random(run.seed).fork('neighbours')
    while (most < RELIABLE_SEEDS && isSmall(this.best)) {
      const next = await this.findAmong(drawNeighbours(this.best, system, chance), this.until)
      if (next === undefined) return
      await measure(next.run)
    }
  }

  /** Plays several seeds and returns the violations that show the anomaly, that of the lowest seed first. */
  private async findAll(run: RunRecord): Promise<readonly Violation[]> {
    const seeds = Array.from({ length: STEADY_SEEDS }, (_, nth) => run.seed + nth)
    const found = await Promise.all(seeds.map((seed) => this.find({ ...run, seed }, 1)))
    return found.filter((violation) => violation !== undefined)
  }

  private find(run: RunRecord, seeds: number): Promise<Violation | undefined> {
    const runs = Array.from({ length: seeds }, (_, nth) => ({ ...run, seed: run.seed + nth }))
    return this.findAmong(runs, Math.min(this.until, this.options.now() + this.mostMs))
  }

  /** Plays the runs that are possible until one shows the anomaly. @param end ms */
  private findAmong(runs: Iterable<RunRecord>, end: number): Promise<Violation | undefined> {
    const { now, findViolation, catalog } = this.options
    const possible = function* (): Generator<RunRecord> {
      for (const run of runs) {
        if (now() >= end) return
        if (isPossible(run, catalog)) yield run
      }
    }
    return findViolation(possible(), this.found.proof.anomaly.type, () => now() >= end)
  }

  private async shrinkUntilStable(system: System): Promise<void> {
    for (let before = -1; before < this.kept && !this.isOver(); ) {
      before = this.kept
      // Large cuts come first.
      await this.dropLaterCalls()
      await this.applyWhilePossible(withoutOneFault)
      await this.keepRelevantCalls()
      await this.removeParts(({ schedule }) => schedule.episodes, withEpisodes)
      await this.applyWhilePossible(certainFaults)
      await this.removeParts(({ schedule }) => schedule.calls ?? [], withCalls)
      await this.applyWhilePossible((run) => fewerNodes(run, system))
      await this.applyWhilePossible(fewerClients)
      await this.applyWhilePossible(simplerTargets)
      await this.applyWhilePossible(shorterFaults)
      await this.applyWhilePossible(shorterGaps)
    }
  }

  /**
   * Ends the run as early as possible, and then starts it as late as possible, so that all further candidates are quick. An
   * earlier end changes nothing before it, so the same seed suffices.
   */
  private async cutTime(): Promise<void> {
    let [tooEarly, end] = [0, this.best.run.schedule.calls?.at(-1)?.at ?? 0]
    while (end - tooEarly > END_PRECISION_S) {
      const middle = (tooEarly + end) / 2
      if (await this.tryCandidate(withinSpan(this.best.run, 0, middle), 1)) end = middle
      else tooEarly = middle
    }
    for (const tailS of TAILS_S.filter((length) => length < end)) {
      const tail = withoutInitialDelay(withinSpan(this.best.run, end - tailS, end))
      if (await this.tryCandidate(withSetUp(tail, this.setUp), MOST_SEEDS)) return
    }
  }

  /** Drops all calls after the last operation of the proof, because they cannot matter. */
  private async dropLaterCalls(): Promise<void> {
    const { run, calls } = this.best
    const last = Math.max(...findProofCalls(this.best).map(({ at }) => at))
    const before = calls.filter(({ at }) => at <= last)
    if (before.length < calls.length) await this.tryCandidate(withCalls(run, before))
  }

  /**
   * Tries small subsets: only the calls of the proof, calls near them, the last calls, or some of all calls, on the same
   * keys or on all.
   * Small subsets are cheap to run but need more seeds.
   */
  private async keepRelevantCalls(): Promise<void> {
    const { run, calls } = this.best
    const proving = findProofCalls(this.best)
    const keys = new Set(proving.map(({ key }) => key))
    const related = calls.filter(({ key }) => keys.has(key))
    const isLess = (some: readonly PlannedCall[]) => some.length > 0 && some.length < calls.length
    const near = related.filter(({ at }) => proving.some((one) => Math.abs(one.at - at) < NEAR_S))
    const recent = LAST.flatMap((most) => [related.slice(-most), calls.slice(-most)])
    const thinned = THINNED.map((one) =>
      calls.filter((call, nth) => nth % one === 0 || proving.includes(call)),
    )
    for (const some of [proving, near, ...recent, ...thinned, related].filter(isLess)) {
      const candidate = withSetUp(withoutInitialDelay(withCalls(run, some)), this.setUp)
      if (candidate.schedule.calls!.length >= calls.length) continue
      const patienceS = some.length <= FEW.calls ? FEW.patienceS : PATIENCE_S
      const seeds = Math.round(patienceS / candidate.timeLimitS)
      if (await this.tryCandidate(candidate, Math.max(seeds, this.seeds))) return
    }
  }

  /** Delta debugging on a list: removes parts of decreasing size. */
  private async removeParts<T>(
    list: (run: RunRecord) => readonly T[],
    put: (run: RunRecord, list: readonly T[]) => RunRecord,
  ): Promise<void> {
    const all = () => list(this.best.run)
    for (
      let part = Math.ceil(all().length / 2);
      part >= 1;
      part = part === 1 ? 0 : Math.ceil(part / 2)
    ) {
      for (let from = 0; from < all().length; ) {
        if (this.isOver()) return
        // There are only few large parts, so each is worth more seeds.
        const seeds = Math.ceil((MOST_SEEDS * part) / all().length)
        const rest = put(this.best.run, all().toSpliced(from, part))
        // If the part was removed, the next part is now at this index.
        if (!(await this.tryCandidate(rest, Math.max(seeds, this.seeds)))) from += part
      }
    }
  }

  /** Keeps the first candidate that reproduces, and starts again from it. */
  private async applyWhilePossible(
    candidates: (run: RunRecord) => readonly RunRecord[],
  ): Promise<void> {
    for (let found = true; found; ) {
      found = false
      for (const candidate of candidates(this.best.run)) {
        if (this.isOver()) return
        found = await this.tryCandidate(candidate)
        if (found) break
      }
    }
  }

  /** Tries a candidate with several seeds and keeps it if it shows the same anomaly. */
  private async tryCandidate(run: RunRecord, seeds = this.seeds): Promise<boolean> {
    if (this.isOver() || !isPossible(run, this.options.catalog)) return false
    const smaller = await this.find(run, seeds)
    if (smaller === undefined) return false
    this.best = smaller
    this.kept++
    return true
  }
}

/** Whether the schedule is valid for the cluster: a targeted node may have been removed. */
const isPossible = (run: RunRecord, catalog: Catalog): boolean => {
  const { schedule, nodes, timeLimitS } = run
  const topology = topologyOf(find('system', catalog.systems, run.system), nodes)
  try {
    checkSchedule('', schedule, { faults: catalog.faults, topology, timeLimitS })
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}
