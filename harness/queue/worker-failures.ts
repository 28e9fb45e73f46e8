/**
 * Tells a broken worker from a run that fails everywhere. A worker without its engine fails at once, so it would take most jobs.
 * A run that fails is played again while some worker has not tried it, and a worker on which it fails three times is excluded.
 */

const MOST_FAILURES = 3

export interface Failure {
  readonly worker: string
  readonly reason: string
  /** Whether the process of the run was killed. Then even the same worker may succeed. */
  readonly isCrash: boolean
}

export class WorkerFailures {
  /** Worker → why it gets no more runs. */
  readonly excluded = new Map<string, string>()
  /** Worker → failures since its last success. Only workers that have had a success are `proven`. */
  private readonly streaks = new Map<string, number>()
  private readonly proven = new Set<string>()

  noteSuccess(worker: string): void {
    this.proven.add(worker)
    this.streaks.delete(worker)
  }

  /**
   * @param failures all of one run so far
   * @param workers those that take runs of its kind
   */
  shouldRetry(failures: readonly Failure[], workers: readonly string[]): boolean {
    const { worker, reason, isCrash } = failures.at(-1)!
    const tried = new Set(failures.map((one) => one.worker))
    const isAnyLeft = workers.some((one) => !tried.has(one) && !this.excluded.has(one))
    if (!isAnyLeft || [...tried].filter((one) => this.proven.has(one)).length > 1) {
      // The run is at fault.
      for (const one of tried) {
        this.excluded.delete(one)
        this.streaks.delete(one)
      }
      return isCrash && failures.length === 1
    }
    this.streaks.set(worker, (this.streaks.get(worker) ?? 0) + 1)
    const own = failures.filter((one) => one.worker === worker).length
    if (Math.max(own, this.streaks.get(worker)!) >= MOST_FAILURES && !this.excluded.has(worker))
      this.excluded.set(
        worker,
        `${MOST_FAILURES} runs failed there (${reason}); fix that and start it again`,
      )
    return true
  }
}
