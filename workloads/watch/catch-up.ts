/**
 * The final phase of the watch workload. Every thread opens a watch from the first revision. Once all watches are open,
 * every thread writes once. Each thread then follows its watch until the watch has reported all of these writes, or
 * time runs out.
 */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Context, Generator, Step, WatchCall } from '../../harness/index.ts'
import { createOpenWatchCall, findNextRevision, PAUSE_AFTER_ERROR_NS, type WatchOptions } from './watcher.ts'

interface CatchUpOptions extends WatchOptions {
  /** The time limit of the whole phase. */
  readonly withinNs: number
}

interface State {
  /** The deadline, which is set at the first step. */
  readonly end?: number
  /** By thread: the next revision of its open watch. */
  readonly positions: ReadonlyMap<number, number>
  /** By thread: the revision from which to reopen its watch. */
  readonly starts: ReadonlyMap<number, number>
  readonly written: ReadonlySet<number>
  /** The highest revision of the final writes. */
  readonly last: number
  /** The earliest time of the next call, in ns. An error delays it. */
  readonly at: number
}

export class CatchUpGenerator implements Generator<WatchCall> {
  private constructor(
    private readonly options: CatchUpOptions,
    private readonly state: State,
  ) {}

  static start(options: CatchUpOptions): CatchUpGenerator {
    return new CatchUpGenerator(options, {
      positions: new Map(),
      starts: new Map(),
      written: new Set(),
      last: 0,
      at: 0,
    })
  }

  step(context: Context): Step<WatchCall> {
    const { time, free, threads } = context
    const end = this.state.end ?? time + this.options.withinNs
    if (time >= end) return { kind: 'done' }
    const next = this.with({ end })
    for (const thread of free) {
      const call = this.call(thread, context, end)
      if (call !== undefined) return { kind: 'call', call, at: Math.max(time, this.state.at), thread, next }
    }
    const isOver = free.length === threads.length && this.state.written.size === threads.length
    return isOver ? { kind: 'done' } : { kind: 'pending', until: end, next }
  }

  update({ threadOf, time }: Context, event: HistoryEvent<WatchCall>): CatchUpGenerator {
    const { f, type, value } = event
    if (type === 'invoke' || event.process === 'nemesis') return this
    const thread = threadOf(event.process)
    const { written, last } = this.state
    const updated =
      f === 'write'
        ? this.with({
            written: new Set(written).add(thread),
            last: Math.max(last, (type === 'ok' && value.revision) || 0),
          })
        : this
    // After an error, reopen the watch: the harness has closed the client, and the watch with it.
    if (type !== 'ok') return updated.reopen(thread).with({ at: time + PAUSE_AFTER_ERROR_NS })
    if (f !== 'watch') return updated
    if (value.compacted !== undefined) return updated.reopen(thread, value.compacted)
    const positions = new Map(this.state.positions).set(thread, findNextRevision(value))
    return updated.with({ positions })
  }

  private call(thread: number, { threads, time }: Context, end: number): WatchCall | undefined {
    const { positions, starts, written, last } = this.state
    const { forMs, withinNs, progress } = this.options
    const position = positions.get(thread)
    if (position === undefined) return createOpenWatchCall(starts.get(thread) ?? 1, { forMs, progress })
    // Write once all watches are open, or after a fifth of the phase, so that an unreachable node does not block the
    // other threads.
    const mayWrite = positions.size === threads.length || time > end - 0.8 * withinNs
    if (!written.has(thread))
      return mayWrite ? { f: 'write', value: { changes: [['a', -1 - thread]] } } : { f: 'watch', value: { forMs } }
    const isBehind = written.size < threads.length || position <= last
    return isBehind ? { f: 'watch', value: { forMs } } : undefined
  }

  private reopen(thread: number, from = this.state.positions.get(thread)): CatchUpGenerator {
    const positions = new Map(this.state.positions)
    positions.delete(thread)
    const starts = new Map(this.state.starts)
    return this.with({ positions, starts: from === undefined ? starts : starts.set(thread, from) })
  }

  private with(changes: Partial<State>): CatchUpGenerator {
    return new CatchUpGenerator(this.options, { ...this.state, ...changes })
  }
}
