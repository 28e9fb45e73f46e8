/** Generates the writers' calls: small transactions, and an occasional compaction up to the revision of a delete. */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { Draws, type Stream } from '../../harness/generators/index.ts'
import type { Context, Generator, Step, WatchCall, WatchedChange } from '../../harness/index.ts'

/** The maximum number of keys in one transaction. */
const WIDTH = 3

export interface WriterOptions {
  /** Number of keys. */
  readonly keys: number
  /** One in this many changes is a delete; 0 disables deletes. */
  readonly deleteEvery: number
  /** How long a writer generates background load after each transaction, to grow the system's log. */
  readonly loadMs: number
  /** Transactions between two compactions; 0: none. */
  readonly compactEvery: number
}

interface State {
  readonly stream: Stream
  /** Transactions so far, and the next value. */
  readonly count: number
  readonly value: number
  readonly next: 'write' | 'load' | 'compact'
  /** The next and the previous compaction revision. Each is an acknowledged delete, or any write if deletes are disabled. */
  readonly target: number
  readonly compacted: number
}

export class Writer implements Generator<WatchCall> {
  private constructor(
    private readonly habits: WriterOptions,
    private readonly state: State,
  ) {}

  static start(stream: Stream, habits: WriterOptions): Writer {
    const none = { count: 0, value: 0, target: 0, compacted: 0 }
    return new Writer(habits, { stream, next: 'write', ...none })
  }

  step({ free, time }: Context): Step<WatchCall> {
    const [thread] = free
    if (thread === undefined) return { kind: 'pending', next: this }
    const [call, after] = this.call()
    const next = new Writer(this.habits, { ...this.state, ...after })
    return { kind: 'call', call, at: time, thread, next }
  }

  update(_: Context, { f, type, value }: HistoryEvent<WatchCall>): Writer {
    if (f !== 'write' || type !== 'ok') return this
    const { changes, revision = 0 } = value
    const isTarget = this.habits.deleteEvery === 0 || changes.some(([, to]) => to === null)
    if (revision <= this.state.target || !isTarget) return this
    return new Writer(this.habits, { ...this.state, target: revision })
  }

  private call(): readonly [WatchCall, Partial<State>] {
    const { habits, state } = this
    const { target, compacted } = state
    if (state.next === 'load') return [{ f: 'load', value: habits.loadMs }, { next: 'write' }]
    if (state.next === 'compact' && target > compacted)
      return [
        { f: 'compact', value: target },
        { next: 'write', compacted: target },
      ]
    const draws = new Draws(state.stream)
    const changes = drawChanges(draws, state.value, habits)
    const count = state.count + 1
    const isDue = habits.compactEvery > 0 && count % habits.compactEvery === 0
    const next = isDue ? 'compact' : habits.loadMs > 0 ? 'load' : 'write'
    return [
      { f: 'write', value: { changes } },
      { stream: draws.stream, value: state.value + changes.length, count, next },
    ]
  }
}

/** Names the keys a, b, c, … */
const nameKey = (nth: number): string => (nth + 10).toString(36)

/** Draws changes to distinct keys. Each sets a new value, or null for a delete. */
const drawChanges = (
  draws: Draws,
  value: number,
  { keys, deleteEvery }: WriterOptions,
): readonly WatchedChange[] => {
  const first = draws.int(0, keys - 1)
  return Array.from({ length: draws.int(1, Math.min(WIDTH, keys)) }, (_, nth) => [
    nameKey((first + nth) % keys),
    deleteEvery > 0 && draws.int(1, deleteEvery) === 1 ? null : value + nth,
  ])
}
