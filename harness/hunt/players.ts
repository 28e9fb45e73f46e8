/** Threads that play the trials of a hunt, and then the candidates for a smaller run. */
import { EventEmitter } from 'node:events'
import type { Piscina } from 'piscina'
import type { RunRecord } from '../../results/run.ts'
import { LostRun } from '../errors.ts'
import { workerPool } from '../worker-pool.ts'
import type { ReplayedTrial, Violation } from './violation.ts'
import type { PlayedTrial, SeedTask, TrialTask } from './worker.ts'

/** A simulation that takes longer is in an endless loop of the tested program, ms. */
const TRIAL_MS = 180_000

export class Players {
  private readonly pool: Piscina<TrialTask, PlayedTrial | ReplayedTrial>

  /** @param signal ends all threads at once; what they play is rejected */
  constructor(
    readonly threads: number,
    private readonly signal: AbortSignal,
  ) {
    this.pool = workerPool(new URL('./worker.js', import.meta.url), { threads })
    signal.addEventListener('abort', () => void this.close(), { once: true })
  }

  /** @throws Error on a bug in a checker; LostRun if the run does not end */
  playTrial(task: SeedTask): Promise<PlayedTrial> {
    return this.play(task) as Promise<PlayedTrial>
  }

  /** Plays a run once and looks for an anomaly of this type (`judgeReplay`). */
  replay(run: RunRecord, anomaly: string, checker?: string): Promise<ReplayedTrial> {
    return (this.play({ run, anomaly, checker }) as Promise<ReplayedTrial>).catch(
      (error: unknown) => {
        if (error instanceof LostRun) return 'invalid'
        throw error
      },
    )
  }

  private async play(task: TrialTask): Promise<PlayedTrial | ReplayedTrial> {
    const late = new EventEmitter()
    const timer = setTimeout(() => late.emit('abort'), TRIAL_MS)
    try {
      return await this.pool.run(task, { signal: late })
    } catch (error) {
      if ((error as Error).name !== 'AbortError') throw error
      throw new LostRun(`the run did not end within ${TRIAL_MS / 60_000} min`)
    } finally {
      clearTimeout(timer)
    }
  }

  /**
   * Plays runs, in order and as many at a time as there are threads, until one shows this anomaly or the time is over.
   * @param runs made when they are needed; may be endless
   */
  async findViolation(
    runs: Iterable<RunRecord>,
    anomaly: string,
    isOver: () => boolean,
  ): Promise<Violation | undefined> {
    try {
      return await findFirst(runs, this.threads, isOver, async (run) => {
        const played = await this.replay(run, anomaly)
        return typeof played === 'string' ? undefined : played
      })
    } catch (error) {
      if (this.signal.aborted) return undefined
      throw error
    }
  }

  async close(): Promise<void> {
    await this.pool.destroy()
  }
}

/** Tries candidates in order, several at a time, and returns the first result. */
export const findFirst = async <Candidate, Result>(
  candidates: Iterable<Candidate>,
  threads: number,
  isOver: () => boolean,
  attempt: (candidate: Candidate) => Promise<Result | undefined>,
): Promise<Result | undefined> => {
  let found: Result | undefined
  const left = candidates[Symbol.iterator]()
  const work = async (): Promise<void> => {
    while (found === undefined && !isOver()) {
      const next = left.next()
      if (next.done === true) return
      const result = await attempt(next.value)
      // Another thread may have found one meanwhile.
      found ??= result
    }
  }
  await Promise.all(Array.from({ length: threads }, work))
  return found
}
