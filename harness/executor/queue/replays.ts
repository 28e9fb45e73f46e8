/**
 * Detects replayed session entries. An old entry still has a valid signature, so freshness needs its own check.
 *
 * Each worker publishes its own clock, and the coordinator echoes that value in the session. The worker accepts a
 * running session only if the echo is less than `ENTRY_TTL_MS` old, so the two machines' clocks need not agree. It also
 * rejects an entry whose sequence number is lower than one it has seen, so a replay cannot revive a stopped session.
 *
 * Example: an entry echoes 100 ms. That worker accepts it at 200 ms and rejects it at 15,100 ms. A worker that started
 * later finds no echo of its clock and always rejects it.
 */
import { monotonicMs } from '../../base/clock.ts'
import { ENTRY_TTL_MS, parseJobNumber, type Session } from './protocol.ts'

export class ReplayAttackGuard {
  /** For each session, the highest sequence number seen so far, and when it was seen. */
  private readonly newest = new Map<string, { readonly sequence: number; readonly atMs: number }>()

  constructor(private readonly worker: string) {}

  /** Filters out stale and replayed entries. */
  keepCurrent(sessions: readonly Session[], nowMs = monotonicMs()): readonly Session[] {
    // These sequence numbers can be forgotten: any earlier entry now fails the clock check.
    for (const [id, { atMs }] of this.newest) if (nowMs - atMs > ENTRY_TTL_MS) this.newest.delete(id)
    return sessions.filter(({ id, sequence, state, workerClocks }) => {
      if (sequence < (this.newest.get(id)?.sequence ?? 0)) return false
      this.newest.set(id, { sequence, atMs: nowMs })
      // A stopped session never runs again, so its entry cannot be stale.
      return state !== 'running' || nowMs - (workerClocks[this.worker] ?? -Infinity) < ENTRY_TTL_MS
    })
  }
}

/** Whether the coordinator has sent this job, and no longer waits for its result. */
export const isJobFinished = ({ sentJobs, openJobs }: Session, id: string): boolean =>
  parseJobNumber(id) <= sentJobs && !openJobs.includes(id)
