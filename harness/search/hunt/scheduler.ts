/**
 * Divides a hunt among its strategies (`strategies.ts`). The one that has done the least work for its share goes next.
 * That is stride scheduling (Waldspurger and Weihl, 1995).
 *
 * Work is counted, and never timed. So with one job, a seed gives the same runs on an idle and on a busy host, and a
 * budget only ends that sequence.
 */

import type { StrategyAccount } from '../../../results/archive/documents.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { RunResult } from '../../executor/executor.ts'

export type { StrategyAccount }

/** A run that a strategy has planned. */
export interface ChosenRun {
  readonly run: RunRecord
  /** What it tries, for the status line. Default: its workload and faults. */
  readonly title?: string
  /** A small run keeps no files. */
  readonly isSmall?: boolean
  /** Set if the run has one replica alone, which its author may never have meant to work. */
  readonly isLoneReplica?: boolean
  /** The scheduler sets this name. */
  readonly strategy?: string
  /** Gets a result with a violation. Returns simpler runs, of which the first that has one too becomes the finding. */
  listParts?(result: RunResult): readonly RunRecord[]
  /** Whether the violation of its branch has a cause that is already reported. It then needs no replay. */
  isRepeat?(result: RunResult): Promise<boolean>
  learn?(result: RunResult): void | Promise<void>
}

export interface Seeds {
  /** The runs with this seed start their cluster in the same way, so they can continue from one snapshot. */
  readonly shared: number
  takeNew(): number
}

/** One way to choose runs. */
export interface Strategy {
  readonly name: string
  /** Its part of the work, in relation to that of the others. With `Infinity`, its next run goes first, for free. */
  share(): number
  /** Whether its next run goes before all but the free ones. It pays for that run later. */
  isUrgent?(): boolean
  /** Whether it waits at first, as if it had already had a full run. */
  readonly isLate?: boolean
  /** Returns a run, or says why it has none now. */
  next(): ChosenRun | string
}

/**
 * The unit of work is a system call on virtual time. A run counts as this much until it has ended, and for good on a
 * backend that counts nothing.
 */
const USUAL_WORK = { small: 5000, full: 40_000 }
/** Planning and checking a run cost about as much as this many system calls. */
const OVERHEAD = 2000

export const measureWork = ({ cost }: RunResult, usual = USUAL_WORK.small): number =>
  cost === undefined ? usual : OVERHEAD + cost.systemCalls

/** `pass` is the work of a strategy, divided by its share. */
type Entry = { readonly strategy: Strategy; readonly account: StrategyAccount; pass: number }

export class StrategyScheduler {
  private runningSmall = 0
  private readonly entries: readonly Entry[]

  /**
   * @param strategies at least one of them must always have a run. Of equals, the earlier one goes first
   * @param onResult gets each result, after its strategy
   */
  constructor(
    strategies: readonly Strategy[],
    private readonly onResult?: (run: RunRecord, result: RunResult) => void,
  ) {
    this.entries = strategies.map((strategy) => ({
      strategy,
      account: { name: strategy.name, runs: 0, violations: 0, work: 0, tookMs: 0 },
      pass: strategy.isLate ? USUAL_WORK.full / strategy.share() : 0,
    }))
  }

  get accounts(): readonly StrategyAccount[] {
    return this.entries.map(({ account }) => account)
  }

  next(): ChosenRun {
    const rank = ({ strategy, pass }: Entry): number =>
      strategy.share() === Infinity ? -2 : strategy.isUrgent?.() ? -1 : pass
    const queue = this.entries.toSorted((a, b) => rank(a) - rank(b))
    // A strategy may step in once a later one has had no run, so each is asked twice.
    for (const [place, entry] of [...queue, ...queue].entries()) {
      const share = entry.strategy.share()
      const chosen = entry.strategy.next()
      entry.account.refusal = typeof chosen === 'string' ? chosen : undefined
      if (typeof chosen === 'string') continue
      // A strategy must not save up its unused turns, or it would later keep the others waiting. But it may only be
      // waiting for the recording of a small run.
      if (this.runningSmall === 0) for (const idle of queue.slice(0, place)) idle.pass = entry.pass
      return this.charge(chosen, share, entry)
    }
    throw new Error('no strategy has a run')
  }

  private charge(chosen: ChosenRun, share: number, entry: Entry): ChosenRun {
    const { account } = entry
    // Without this advance, one strategy would get all the jobs that start at the same time.
    const advance = USUAL_WORK[chosen.isSmall ? 'small' : 'full']
    entry.pass += advance / share
    if (chosen.isSmall) this.runningSmall++
    const learn = (result: RunResult) => {
      if (chosen.isSmall) this.runningSmall--
      const work = measureWork(result, advance)
      entry.pass += (work - advance) / share
      account.runs++
      account.violations += Number(result.verdict.outcome === 'violation')
      account.work += work
      account.tookMs += Math.round(result.tookMs)
      void chosen.learn?.(result)
      this.onResult?.(chosen.run, result)
    }
    return { ...chosen, strategy: account.name, learn }
  }
}
