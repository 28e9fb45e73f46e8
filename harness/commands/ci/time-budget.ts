/**
 * The time budget of a CI run: a case starts only if it will probably finish in time, so that reports are written
 * before the CI service stops the job. Estimates improve with the duration of finished cases.
 */
import type { BackendName } from '../../../results/contracts/backends.ts'
import { estimateMs } from '../../backends/index.ts'
import { monotonicMs } from '../../base/clock.ts'
import { Interrupted } from '../../base/errors.ts'
import { type Case, estimateCaseMs } from './case.ts'

export class TimeBudget {
  private readonly begun = monotonicMs()
  /** Actual and estimated duration of finished cases, by kind of cluster. */
  private readonly seen = new Map<BackendName, { took: number; estimated: number }>()
  private readonly over = new AbortController()
  private requiredCasesMs: number | undefined
  private readonly timer: NodeJS.Timeout | undefined

  /** @param budgetMs the time limit; by default there is none */
  constructor(readonly budgetMs?: number) {
    if (budgetMs === undefined) return
    this.timer = setTimeout(() => this.over.abort(new Interrupted()), budgetMs)
    this.timer.unref()
  }

  /** Aborts when the budget is used up. Running cases then stop, and their history so far is checked. */
  get end(): AbortSignal {
    return this.over.signal
  }

  tookMs(): number {
    return monotonicMs() - this.begun
  }

  /** Whether a case will probably finish in time. */
  fits(one: Case): boolean {
    return this.budgetMs === undefined || this.tookMs() + this.expectedMs(one) <= this.budgetMs
  }

  /** The estimated budget that would also cover the cases that were left out. */
  neededMs(left: readonly Case[], concurrency: (backend: BackendName) => number): number {
    const played = this.requiredCasesMs ?? this.tookMs()
    const share = (one: Case): number => (one.hunt ? 1 : concurrency(one.run.backend))
    return left.reduce((sum, one) => sum + this.expectedMs(one) / share(one), played)
  }

  /**
   * Marks the end of all required cases. Later work, such as repeating violations, does not count towards `neededMs`.
   */
  endRequiredCases(): void {
    this.requiredCasesMs = this.tookMs()
  }

  private expectedMs(one: Case): number {
    const { took, estimated } = this.seen.get(one.run.backend) ?? { took: 0, estimated: 0 }
    return estimateCaseMs(one) * (estimated === 0 || one.hunt ? 1 : took / estimated)
  }

  /** Improves estimates with the duration of a finished case, ms. */
  recordDuration(one: Case, tookMs: number): void {
    const { took, estimated } = this.seen.get(one.run.backend) ?? { took: 0, estimated: 0 }
    this.seen.set(one.run.backend, {
      took: took + tookMs,
      estimated: estimated + estimateMs(one.run),
    })
  }

  close(): void {
    clearTimeout(this.timer)
  }
}
