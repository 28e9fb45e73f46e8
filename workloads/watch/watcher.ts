/**
 * Generates the calls of one watching thread. It follows a watch for a random number of calls, and then opens another.
 * After an error, it either resumes at the next revision or starts over from revision 1. If the requested revision has
 * been compacted, it resumes at the oldest remaining revision, or reads the current revision and resumes after it.
 */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Context, Generator, Step, WatchCall, WatchValue } from '../../harness/index.ts'
import { Draws, milliseconds, type Stream } from '../../harness/run/generators/index.ts'

export interface WatchOptions {
  /** How long each `watch` call collects events, in ms. */
  readonly forMs: number
  /** Whether new watches ask for a progress notice. */
  readonly progress: boolean
}

interface WatcherOptions extends WatchOptions {
  /** Whether some watches name no revision, and so start at the current one. */
  readonly fromNow: boolean
}

/** The range for the number of calls per watch. */
const CALLS_PER_WATCH = { min: 5, max: 60 }
/**
 * How far in the future a watch may start. The limit is high so that a watch can still be waiting for its revision
 * after a fault.
 */
const MAX_REVISIONS_AHEAD = 40_000
/** How many revisions back a watch may start. */
const MAX_REVISIONS_BACK = 500

interface State {
  readonly stream: Stream
  /**
   * The next action: open a watch at revision `from` (null means now), follow the open watch, or read the current
   * revision.
   */
  readonly next: { readonly from: number | null } | 'follow' | 'read'
  /** The newest revision that this thread has seen. */
  readonly newest: number
  /** The revision at which to resume after an error; null means the current one. */
  readonly resume: number | null
  /** The number of calls left for this watch. */
  readonly callsLeft: number
  /** The earliest time of the next call, in ns. An error delays it. */
  readonly at: number
}

/** How long a thread waits after an error, in ns. */
export const PAUSE_AFTER_ERROR_NS = milliseconds(200)

export class WatcherGenerator implements Generator<WatchCall> {
  private constructor(
    private readonly options: WatcherOptions,
    private readonly state: State,
  ) {}

  static start(stream: Stream, options: WatcherOptions): WatcherGenerator {
    const rng = new Draws(stream)
    const next = { from: pickStartRevision(rng, 0, options) }
    const callsLeft = rng.int(CALLS_PER_WATCH.min, CALLS_PER_WATCH.max)
    const state = { stream: rng.stream, next, newest: 0, resume: next.from, callsLeft, at: 0 }
    return new WatcherGenerator(options, state)
  }

  step({ free, time }: Context): Step<WatchCall> {
    const [thread] = free
    if (thread === undefined) return { kind: 'pending', next: this }
    return {
      kind: 'call',
      call: this.call(),
      at: Math.max(time, this.state.at),
      thread,
      next: this,
    }
  }

  update({ time }: Context, event: HistoryEvent<WatchCall>): WatcherGenerator {
    if (event.type === 'invoke') return this
    const at = event.type === 'ok' ? time : time + PAUSE_AFTER_ERROR_NS
    return new WatcherGenerator(this.options, { ...this.state, ...this.after(event), at })
  }

  private call(): WatchCall {
    const { next } = this.state
    if (next === 'read') return { f: 'read', value: null }
    const { options } = this
    if (next === 'follow') return { f: 'watch', value: { forMs: options.forMs } }
    return createOpenWatchCall(next.from, options)
  }

  private after({ f, type, value }: HistoryEvent<WatchCall>): Partial<State> {
    const { newest, next, callsLeft, stream, resume } = this.state
    if (f === 'read') return type === 'ok' && value !== null ? { newest: value, next: { from: value + 1 } } : {}
    if (f !== 'watch') return {}
    if (type !== 'ok' && next !== 'follow') return {}
    const rng = new Draws(stream)
    if (type !== 'ok') {
      const startsOver = rng.int(1, 2) === 1
      return { stream: rng.stream, next: { from: startsOver ? 1 : resume } }
    }
    if (value.compacted !== undefined) {
      const reads = rng.int(1, 2) === 1
      return { stream: rng.stream, next: reads ? 'read' : { from: value.compacted } }
    }
    const position = findNextRevision(value)
    const seen = (value.notices ?? []).reduce((max, [revision]) => Math.max(max, revision), newest)
    // A watch opened at the current revision reveals that revision.
    const isFromNow = typeof next === 'object' && next.from === null
    const after = { newest: isFromNow ? Math.max(seen, position - 1) : seen, resume: position }
    if (callsLeft > 0) return { ...after, next: 'follow', callsLeft: callsLeft - 1 }
    const from = pickStartRevision(rng, after.newest, this.options)
    return {
      ...after,
      next: { from },
      callsLeft: rng.int(CALLS_PER_WATCH.min, CALLS_PER_WATCH.max),
      stream: rng.stream,
    }
  }
}

/**
 * Returns the call that opens a new watch.
 * @param from the first revision to report; null means the current revision
 */
export const createOpenWatchCall = (from: number | null, { forMs, progress }: WatchOptions): WatchCall => ({
  f: 'watch',
  value: { from, forMs, ...(progress ? { progress } : {}) },
})

/**
 * Picks the next watch's start revision: now (null), just after the newest revision seen, in the past, or in the
 * future.
 */
const pickStartRevision = (rng: Draws, newest: number, { fromNow }: WatcherOptions): number | null => {
  const kind = rng.int(1, 6)
  if (kind === 1 && fromNow) return null
  if (kind <= 2) return newest + 1
  return kind <= 4 ? Math.max(1, newest - rng.int(0, MAX_REVISIONS_BACK)) : newest + rng.int(1, MAX_REVISIONS_AHEAD)
}

/** Returns the revision at which a watch continues after this call: one past the last reported revision. */
export const findNextRevision = ({ from, notices = [] }: WatchValue): number =>
  notices.reduce((max, [revision]) => Math.max(max, revision + 1), from ?? 1)
