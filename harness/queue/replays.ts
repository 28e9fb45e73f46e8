/**
 * Tells current entries from copies of old ones, whose signatures are just as good. Each worker publishes the time on its own
 * clock, and a coordinator repeats that time in its session. So the clocks of two machines need not agree.
 */
import { monotonicMs } from '../clock.ts'
import { ENTRY_MS, numberOfJob, type Session } from './protocol.ts'

export class ReplayFilter {
  /** Session → its newest entry so far. */
  private readonly newest = new Map<string, { readonly sequence: number; readonly atMs: number }>()

  constructor(private readonly worker: string) {}

  /** The sessions that their coordinators have written just now. */
  keepCurrent(sessions: readonly Session[], nowMs = monotonicMs()): readonly Session[] {
    // By now, the time in all earlier entries of such a session is too old.
    for (const [id, { atMs }] of this.newest) if (nowMs - atMs > ENTRY_MS) this.newest.delete(id)
    return sessions.filter(({ id, sequence, state, workerClocks }) => {
      if (sequence < (this.newest.get(id)?.sequence ?? 0)) return false
      this.newest.set(id, { sequence, atMs: nowMs })
      // A session that has stopped never runs again, so that news cannot be out of date.
      return state !== 'running' || nowMs - (workerClocks[this.worker] ?? -Infinity) < ENTRY_MS
    })
  }
}

/** Whether the coordinator has sent this job, and no longer waits for its result. */
export const isFinished = ({ sentJobs, openJobs }: Session, id: string): boolean =>
  numberOfJob(id) <= sentJobs && !openJobs.includes(id)
