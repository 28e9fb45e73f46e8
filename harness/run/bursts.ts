/**
 * Decides when clients may call in a run whose schedule has `"load": "bursts"`. Calls cost most of a run's processor
 * time, and matter at three moments: when a fault begins, so that it finds work under way; when it ends; and when a new
 * leader appears.
 *
 * Calls that meet a fault hang until their timeout. So every second client of a node waits for the new leader. It is
 * then free to write there, or to read at the deposed one. An inferred leader needs a write to confirm it, so the
 * clients of a candidate do not wait.
 */
import type { PlannedEpisode } from '../../results/contracts/schedule.ts'
import { milliseconds, seconds } from '../base/clock.ts'

const BEFORE_NS = milliseconds(250)
const AFTER_NS = milliseconds(120)
const NEW_LEADER_NS = milliseconds(500)
/** The time between two calls outside of bursts. */
const IDLE_NS = milliseconds(400)
/** The time between two calls to a candidate. */
const CANDIDATE_NS = milliseconds(60)

export class Bursts {
  /** In the order of their starts; ns on the clock. */
  private readonly spans: { readonly from: number; readonly to: number }[]
  candidate: string | undefined
  private allUntil = 0
  private lastCall = 0

  /** @param start that of the main phase, ns */
  constructor(
    episodes: readonly PlannedEpisode[],
    start: number,
    private readonly servingNodes: number,
  ) {
    this.spans = episodes
      .flatMap(({ at, for: length, aim }) => {
        if (at === undefined || aim !== undefined) return []
        const [begin, end] = [start + seconds(at), start + seconds(at + length)]
        return [
          { from: begin - BEFORE_NS, to: begin + AFTER_NS },
          { from: end, to: end + AFTER_NS },
        ]
      })
      .sort((a, b) => a.from - b.from)
  }

  /** Adds a burst around the start or the end of a fault whose time the schedule did not give. */
  noteFault(time: number): void {
    this.spans.push({ from: time - BEFORE_NS, to: time + AFTER_NS })
    this.spans.sort((a, b) => a.from - b.from)
  }

  noteLeaderChange(time: number): void {
    this.allUntil = time + NEW_LEADER_NS
  }

  noteCall(time: number): void {
    this.lastCall = time
  }

  /** The earliest time from now on at which a thread may call, unless the leader changes before; ns. */
  findOpening(thread: number, node: string, now: number): number {
    if (now < this.allUntil) return now
    if (node === this.candidate) return Math.max(now, this.lastCall + CANDIDATE_NS)
    if (Math.floor(thread / this.servingNodes) % 2 === 1) return Number.POSITIVE_INFINITY
    const next = this.spans.find(({ to }) => now < to)?.from ?? Number.POSITIVE_INFINITY
    return Math.max(now, Math.ceil(Math.min(next, this.lastCall + IDLE_NS)))
  }
}
