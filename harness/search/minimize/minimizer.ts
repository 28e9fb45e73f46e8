/**
 * Shrinks a failing run to a smaller run with the same type of anomaly. The search is greedy: passes propose smaller
 * candidates, and the minimizer executes them until one reproduces the anomaly, then continues from that candidate.
 *
 * The passes depend on what a run costs and on whether it is deterministic: see `simulation-passes.ts`,
 * `exact-passes.ts` and `real-time-passes.ts`.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { System } from '../../plugin/system.ts'
import type { Violation } from './violation.ts'

/** One step of minimizing. */
export type MinimizerPass = (minimizer: Minimizer) => Promise<unknown>

/** Returns smaller variants of a run, the largest reduction first. */
export type Reduction = (run: RunRecord) => readonly RunRecord[]

/** Like a reduction, but it also sees what happened in the run. */
export type CandidateGenerator = (found: Violation) => readonly RunRecord[]

export interface MinimizerStrategy {
  readonly passes: readonly MinimizerPass[]
  /** Whether to skip `candidate` because `failed` did not reproduce the anomaly. */
  isRuledOut?(candidate: RunRecord, failed: RunRecord): boolean
  /** Whether a candidate that shows the anomaly replaces the best one; absent: always. */
  isSmaller?(found: Violation, best: Violation): boolean
  /** The share of the time that one candidate may take, with all its seeds; absent: all of it. */
  readonly candidateShare?: number
}

/** Executes candidate runs for the minimizer. Tests use a fake implementation. */
export interface CandidateRunner {
  /**
   * Executes runs in order, several at a time, until there are none left or `isEnough` says so.
   * @param onResult gets the violation if the run shows the anomaly, false if it is valid, and otherwise undefined
   */
  execute(
    runs: Iterable<RunRecord>,
    isEnough: () => boolean,
    onResult: (run: RunRecord, shown: Violation | false | undefined) => void,
  ): Promise<unknown>
  /** Whether a run's schedule is valid. It is not if, for example, a fault targets a node that was removed. */
  isPossible(run: RunRecord): boolean
}

export interface MinimizerOptions {
  readonly system: System
  /** Absent: no fault narrows its plans. */
  readonly faults?: ReadonlyMap<string, Fault>
  readonly candidates: CandidateRunner
  /** Returns variants in which the fault acts at one place, once the run is small enough (`one-place.ts`). */
  readonly aim?: ((found: Violation) => Promise<readonly RunRecord[] | undefined>) | undefined
  /** Returns the current time, ms. No run starts once it has passed `until`. */
  readonly now: () => number
  readonly until: number
}

export class Minimizer {
  /** The smallest run so far. */
  best: Violation
  /** How many times a smaller run has replaced `best`. */
  improvements = 0
  /** How many candidates have had a verdict without the anomaly. */
  refutations = 0
  /** The default number of seeds with which each candidate is run. */
  seeds = 1
  /** Whether `best` was run without each one of its faults, and lost the anomaly each time. */
  needsAllFaults = false
  readonly system: System
  readonly faults: ReadonlyMap<string, Fault>
  /** The end of the current pass, ms. */
  private until: number
  private readonly candidateMs: number
  private failed: RunRecord[] = []
  private hasAimed = false

  constructor(
    readonly first: Violation,
    private readonly strategy: MinimizerStrategy,
    private readonly options: MinimizerOptions,
  ) {
    this.best = first
    this.system = options.system
    this.faults = options.faults ?? new Map()
    this.until = options.until
    this.candidateMs = (options.until - options.now()) * (strategy.candidateShare ?? 1)
  }

  /** Runs all passes, and returns the smallest run with the same anomaly. */
  async run(): Promise<Violation> {
    for (const pass of this.strategy.passes) {
      if (!this.isOver()) await pass(this)
      if (!this.isOver()) await this.aimFault()
    }
    return this.best
  }

  isOver(): boolean {
    return this.options.now() >= this.until
  }

  /** Gives a pass a share of the remaining time. */
  async withinShare(share: number, pass: MinimizerPass): Promise<void> {
    const { until } = this
    const now = this.options.now()
    this.until = Math.min(until, now + (until - now) * share)
    await pass(this)
    this.until = until
  }

  /** Replaces a fault that lasts by one at a single place, if that shows the anomaly too. */
  private async aimFault(): Promise<void> {
    const aimed = this.hasAimed ? undefined : await this.options.aim?.(this.best)
    if (aimed === undefined) return
    this.hasAimed = true
    this.best = (await this.find(aimed)) ?? this.best
  }

  /** Allows candidates that did not reproduce the anomaly to run again. */
  forgetFailures(): void {
    this.failed = []
  }

  /** Executes runs until one shows the anomaly and passes `isWanted`, or time runs out. @param runs may be endless */
  async find(
    runs: Iterable<RunRecord>,
    isWanted = (_: Violation) => true,
    limitMs = Number.POSITIVE_INFINITY,
  ): Promise<Violation | undefined> {
    let found: Violation | undefined
    await this.execute(runs, limitMs, {
      isEnough: () => found !== undefined,
      onViolation: (violation) => {
        if (isWanted(violation)) found ??= violation
      },
    })
    return found
  }

  /** Executes a run with several seeds, and returns those that show the anomaly, the lowest seed first. */
  async findAll(run: RunRecord, seeds: number): Promise<readonly Violation[]> {
    const found: Violation[] = []
    await this.execute(withNextSeeds(run, seeds), this.candidateMs, {
      isEnough: () => false,
      onViolation: (violation) => void found.push(violation),
    })
    return found.sort((a, b) => a.run.seed - b.run.seed)
  }

  /** Keeps the first of some candidates that shows the anomaly and is smaller. @returns whether there was one */
  async keepFirst(runs: Iterable<RunRecord>, limitMs = this.candidateMs): Promise<boolean> {
    const before = this.improvements
    const keep = (found: Violation): boolean => {
      const { isSmaller = () => this.improvements === before } = this.strategy
      if (!isSmaller(found, this.best)) return false
      this.best = found
      this.improvements++
      return true
    }
    return (await this.find(runs, keep, limitMs)) !== undefined
  }

  /**
   * Runs a candidate, and keeps it if it reproduces the anomaly. Tries several seeds, because removing anything changes
   * the random choices in the rest of the run.
   */
  tryCandidate(run: RunRecord, seeds = this.seeds): Promise<boolean> {
    if (!this.options.candidates.isPossible(run)) return Promise.resolve(false)
    return this.keepFirst(withNextSeeds(run, seeds))
  }

  /** Applies a reduction repeatedly, until none of its variants reproduces the anomaly. */
  async applyWhilePossible(reduction: Reduction): Promise<void> {
    for (let isSmaller = true; isSmaller;) {
      isSmaller = false
      for (const candidate of reduction(this.best.run)) {
        if (this.isOver()) return
        isSmaller = await this.tryCandidate(candidate)
        if (isSmaller) break
      }
    }
  }

  /**
   * Removes the elements of a list that the anomaly does not need. Tries removing each half, then each quarter, and
   * finally each single element, and keeps every removal that still reproduces the anomaly.
   *
   * For example, if only c of [a, b, c, d] is needed: removing [a, b] works, removing [c, d] fails, removing c fails,
   * and removing d works. A list of n elements takes O(n) candidates, because each chunk size gets only one sweep.
   *
   * This is a simplified form of delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
   * Input", 2002).
   * @param seedsPerSize the seeds shared by all chunks of one size. There are few large chunks, so each gets more seeds
   */
  async removeParts<T>(
    list: (run: RunRecord) => readonly T[],
    put: (run: RunRecord, list: readonly T[]) => RunRecord,
    seedsPerSize = 1,
  ): Promise<void> {
    const all = () => list(this.best.run)
    const halve = (part: number): number => (part === 1 ? 0 : Math.ceil(part / 2))
    for (let part = Math.ceil(all().length / 2); part >= 1; part = halve(part))
      for (let from = 0; from < all().length;) {
        if (this.isOver()) return
        const seeds = Math.min(seedsPerSize, Math.ceil((seedsPerSize * part) / all().length))
        const rest = put(this.best.run, all().toSpliced(from, part))
        // If the part was removed, the next part is now at this index.
        if (!(await this.tryCandidate(rest, Math.max(seeds, this.seeds)))) from += part
      }
  }

  private async execute(
    runs: Iterable<RunRecord>,
    limitMs: number,
    listener: { isEnough(): boolean; onViolation(violation: Violation): void },
  ): Promise<void> {
    const { now, candidates } = this.options
    const { isRuledOut } = this.strategy
    const end = Math.min(this.until, now() + limitMs)
    const isWorthRunning = (run: RunRecord): boolean =>
      candidates.isPossible(run) && !this.failed.some((failed) => isRuledOut?.(run, failed))
    const worthRunning = function* (): Generator<RunRecord> {
      for (const run of runs) {
        if (now() >= end) return
        if (isWorthRunning(run)) yield run
      }
    }
    await candidates.execute(worthRunning(), listener.isEnough, (run, shown) => {
      if (shown === false) this.refutations++
      if (shown) listener.onViolation(shown)
      else if (isRuledOut !== undefined) this.failed.push(run)
    })
  }
}

/** Yields `seeds` copies of a run with consecutive seeds, starting with its own. */
export const withNextSeeds = function* (run: RunRecord, seeds: number): Generator<RunRecord> {
  for (let nth = 0; nth < seeds; nth++) yield { ...run, seed: (run.seed + nth) % (MAX_SEED + 1) }
}
