/**
 * Distinguishes a broken worker from a run that fails everywhere. This matters because a worker without Docker fails
 * instantly, and would therefore consume most of the jobs.
 *
 * A failed run is retried while some worker has not tried it. A worker is excluded after three failures in a row, or
 * three failures of the same run. The run is blamed instead once it has failed on every worker that is not excluded, or
 * on two workers that have succeeded before. The workers that tried it are then cleared.
 *
 * Example: with workers A and B, a run fails three times on A, so A is excluded. If the run then succeeds on B, A stays
 * excluded. If it fails on B too, the failure is reported and A is readmitted.
 */

const MAX_FAILURES = 3

export interface WorkerFailure {
  readonly worker: string
  readonly reason: string
  /** Whether the run's process was killed. If so, a retry may succeed even on the same worker. */
  readonly isCrash: boolean
}

export class WorkerFailures {
  /** The workers that get no more runs, each with the reason. */
  readonly excluded = new Map<string, string>()
  /**
   * Each worker's number of failures since its last success. `proven` holds the workers that have succeeded at least
   * once.
   */
  private readonly streaks = new Map<string, number>()
  private readonly proven = new Set<string>()

  noteSuccess(worker: string): void {
    this.proven.add(worker)
    this.streaks.delete(worker)
  }

  /**
   * Readmits the excluded workers if the others have left before any run has succeeded on them. Nothing shows then that
   * the workers are to blame, and the command would wait for ever.
   * @param workers the workers that take runs, or are about to
   */
  noteWorkers(workers: readonly string[]): void {
    if ([...workers, ...this.proven].every((one) => this.excluded.has(one))) this.excluded.clear()
  }

  /**
   * @param failures all failures of one run so far, oldest first
   * @param workers the workers that support the run's backend
   */
  shouldRetry(failures: readonly WorkerFailure[], workers: readonly string[]): boolean {
    const { worker, reason, isCrash } = failures.at(-1)!
    const tried = new Set(failures.map((one) => one.worker))
    const isAnyLeft = workers.some((one) => !tried.has(one) && !this.excluded.has(one))
    if (!isAnyLeft || [...tried].filter((one) => this.proven.has(one)).length > 1) {
      // Blame the run, not the workers: readmit every worker that tried it.
      for (const one of tried) {
        this.excluded.delete(one)
        this.streaks.delete(one)
      }
      return isCrash && failures.length === 1
    }
    this.streaks.set(worker, (this.streaks.get(worker) ?? 0) + 1)
    const own = failures.filter((one) => one.worker === worker).length
    if (Math.max(own, this.streaks.get(worker)!) >= MAX_FAILURES && !this.excluded.has(worker))
      this.excluded.set(worker, `${MAX_FAILURES} runs failed there (${reason}); fix that and start it again`)
    return true
  }
}
