/** Worker threads that run cases. When the CI run is stopped, running cases are healed, checked and ended. */
import { BroadcastChannel } from 'node:worker_threads'
import { workerPool } from '../worker-pool.ts'
import type { CaseJob } from './play.ts'
import { type CaseAnswer, STOP } from './worker.ts'

/** Runs a case to its end. `tookMs` leaves out the time that the case has waited in a queue. */
export type PlayCase = (job: CaseJob) => Promise<CaseAnswer & { readonly tookMs?: number }>

export class CasePool {
  private readonly pool: ReturnType<
    typeof workerPool<CaseJob & { readonly isStopped: boolean }, CaseAnswer>
  >
  private readonly channel = new BroadcastChannel(STOP)
  private readonly stop = (): void => this.channel.postMessage(undefined)

  /** @param signal aborts to heal, check and end running cases */
  constructor(
    private readonly signal: AbortSignal,
    threads: number,
  ) {
    this.pool = workerPool(new URL('./worker.js', import.meta.url), { threads })
    signal.addEventListener('abort', this.stop)
  }

  /** An uncaught error in a thread is a bug, and does not affect the next case. */
  readonly play: PlayCase = (job) =>
    this.pool
      .run({ ...job, isStopped: this.signal.aborted })
      .catch((error: Error) => ({ kind: 'bug', message: error.stack ?? error.message }))

  async end(): Promise<void> {
    this.signal.removeEventListener('abort', this.stop)
    this.channel.close()
    await this.pool.destroy()
  }
}
