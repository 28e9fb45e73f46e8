/** Generates the writers' calls: small transactions, and an occasional compaction up to the revision of a delete. */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Context, Generator, Step, WatchCall, WatchedChange } from '../../harness/index.ts'
import { Draws, type Stream } from '../../harness/run/generators/index.ts'

/** The maximum number of keys in one transaction. */
const MAX_KEYS_PER_TRANSACTION = 3

export interface WriterOptions {
  /** Number of keys. */
  readonly keys: number
  /** One in this many changes is a delete; 0 disables deletes. */
  readonly deleteEvery: number
  /** How long a writer generates background load after each transaction, to grow the system's log. */
  readonly loadMs: number
  /** The number of transactions between two compactions; 0 disables compaction. */
  readonly compactEvery: number
}

interface State {
  readonly stream: Stream
  /** The number of transactions generated so far. */
  readonly count: number
  /** The next unique value to write. */
  readonly value: number
  readonly next: 'write' | 'load' | 'compact'
  /**
   * The revision to compact up to next: the latest acknowledged delete, or the latest write if deletes are disabled.
   */
  readonly target: number
  /** The revision of the previous compaction. */
  readonly compacted: number
}

export class WriterGenerator implements Generator<WatchCall> {
  private constructor(
    private readonly options: WriterOptions,
    private readonly state: State,
  ) {}

  static start(stream: Stream, options: WriterOptions): WriterGenerator {
    const none = { count: 0, value: 0, target: 0, compacted: 0 }
    return new WriterGenerator(options, { stream, next: 'write', ...none })
  }

  step({ free, time }: Context): Step<WatchCall> {
    const [thread] = free
    if (thread === undefined) return { kind: 'pending', next: this }
    const [call, after] = this.call()
    const next = new WriterGenerator(this.options, { ...this.state, ...after })
    return { kind: 'call', call, at: time, thread, next }
  }

  update(_: Context, { f, type, value }: HistoryEvent<WatchCall>): WriterGenerator {
    if (f !== 'write' || type !== 'ok') return this
    const { changes, revision = 0 } = value
    const isTarget = this.options.deleteEvery === 0 || changes.some(([, to]) => to === null)
    if (revision <= this.state.target || !isTarget) return this
    return new WriterGenerator(this.options, { ...this.state, target: revision })
  }

  private call(): readonly [WatchCall, Partial<State>] {
    const { options, state } = this
    const { target, compacted } = state
    if (state.next === 'load') return [{ f: 'load', value: options.loadMs }, { next: 'write' }]
    if (state.next === 'compact' && target > compacted)
      return [
        { f: 'compact', value: target },
        { next: 'write', compacted: target },
      ]
    const rng = new Draws(state.stream)
    const changes = generateChanges(rng, state.value, options)
    const count = state.count + 1
    const isDue = options.compactEvery > 0 && count % options.compactEvery === 0
    const next = isDue ? 'compact' : options.loadMs > 0 ? 'load' : 'write'
    return [
      { f: 'write', value: { changes } },
      { stream: rng.stream, value: state.value + changes.length, count, next },
    ]
  }
}

/** Names the keys a, b, c, … */
const nameKey = (nth: number): string => (nth + 10).toString(36)

/** Generates random changes to distinct keys. Each change sets a new value, or null for a delete. */
const generateChanges = (rng: Draws, value: number, { keys, deleteEvery }: WriterOptions): readonly WatchedChange[] => {
  const first = rng.int(0, keys - 1)
  return Array.from({ length: rng.int(1, Math.min(MAX_KEYS_PER_TRANSACTION, keys)) }, (_, nth) => [
    nameKey((first + nth) % keys),
    deleteEvery > 0 && rng.int(1, deleteEvery) === 1 ? null : value + nth,
  ])
}
