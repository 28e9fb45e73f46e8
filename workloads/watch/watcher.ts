/**
 * Generates the calls of one watching thread. It follows a watch for a random number of calls, and then opens another. After
 * an error, it either resumes at the next revision or starts over from revision 1. If the requested revision has been
 * compacted, it resumes at the oldest remaining revision, or reads the current revision and resumes after it.
 */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { Draws, milliseconds, type Stream } from '../../harness/generators/index.ts'
import type { Context, Generator, Step, WatchCall, WatchValue } from '../../harness/index.ts'

export interface WatchOptions {
  /** Duration of a call, ms. */
  readonly forMs: number
  /** Whether new watches ask for a progress notice. */
  readonly progress: boolean
}

/** The range for the number of calls per watch. */
const CALLS = { least: 5, most: 60 }
/** How many revisions ahead a watch may start. This is often more than clients write during a fault. */
const FUTURE = 40_000
/** How many revisions back a watch may start. */
const PAST = 500

interface State {
  readonly stream: Stream
  /** What to do next: open a watch from a revision, or from now (null), follow the open one, or read. */
  readonly next: { readonly from: number | null } | 'follow' | 'read'
  /** The newest revision that this thread has seen. */
  readonly newest: number
  /** The revision at which to resume after an error; null means the current one. */
  readonly resume: number | null
  /** The number of calls left for this watch. */
  readonly left: number
  /** The earliest time of the next call, in ns. An error delays it. */
  readonly at: number
}

/** Pause after an error, ns. */
export const PAUSE_NS = milliseconds(200)

export class Watcher implements Generator<WatchCall> {
  private constructor(
    private readonly habits: WatchOptions,
    private readonly state: State,
  ) {}

  static start(stream: Stream, habits: WatchOptions): Watcher {
    const draws = new Draws(stream)
    const next = { from: drawStart(draws, 0) }
    const left = draws.int(CALLS.least, CALLS.most)
    const state = { stream: draws.stream, next, newest: 0, resume: next.from, left, at: 0 }
    return new Watcher(habits, state)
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

  update({ time }: Context, event: HistoryEvent<WatchCall>): Watcher {
    if (event.type === 'invoke') return this
    const at = event.type === 'ok' ? time : time + PAUSE_NS
    return new Watcher(this.habits, { ...this.state, ...this.after(event), at })
  }

  private call(): WatchCall {
    const { next } = this.state
    if (next === 'read') return { f: 'read', value: null }
    const { habits } = this
    if (next === 'follow') return { f: 'watch', value: { forMs: habits.forMs } }
    return openWatch(next.from, habits)
  }

  private after({ f, type, value }: HistoryEvent<WatchCall>): Partial<State> {
    const { newest, next, left, stream, resume } = this.state
    if (f === 'read')
      return type === 'ok' && value !== null ? { newest: value, next: { from: value + 1 } } : {}
    if (f !== 'watch') return {}
    if (type !== 'ok' && next !== 'follow') return {}
    const draws = new Draws(stream)
    if (type !== 'ok') {
      const startsOver = draws.int(1, 2) === 1
      return { stream: draws.stream, next: { from: startsOver ? 1 : resume } }
    }
    if (value.compacted !== undefined) {
      const reads = draws.int(1, 2) === 1
      return { stream: draws.stream, next: reads ? 'read' : { from: value.compacted } }
    }
    const position = positionAfter(value)
    const seen = (value.notices ?? []).reduce(
      (most, [revision]) => Math.max(most, revision),
      newest,
    )
    // A watch opened at the current revision reveals that revision.
    const isFromNow = typeof next === 'object' && next.from === null
    const after = { newest: isFromNow ? Math.max(seen, position - 1) : seen, resume: position }
    if (left > 0) return { ...after, next: 'follow', left: left - 1 }
    const from = drawStart(draws, after.newest)
    return {
      ...after,
      next: { from },
      left: draws.int(CALLS.least, CALLS.most),
      stream: draws.stream,
    }
  }
}

/** @param from the first revision to report; null means the current one */
export const openWatch = (from: number | null, { forMs, progress }: WatchOptions): WatchCall => ({
  f: 'watch',
  value: { from, forMs, ...(progress ? { progress } : {}) },
})

/** Where the next watch starts: now, where the last one ended, in the past, or in the future. */
const drawStart = (draws: Draws, newest: number): number | null => {
  const kind = draws.int(1, 6)
  if (kind === 1) return null
  if (kind === 2) return newest + 1
  return kind <= 4 ? Math.max(1, newest - draws.int(0, PAST)) : newest + draws.int(1, FUTURE)
}

/** The first revision after those that a call covered. */
export const positionAfter = ({ from, notices = [] }: WatchValue): number =>
  notices.reduce((most, [revision]) => Math.max(most, revision + 1), from ?? 1)
