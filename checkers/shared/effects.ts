/** What a library did in a worker process, as the worker recorded it (see `systems/workers/`). */
import type { Key } from '../core/history/history.ts'
import type { Json } from './fault-events.ts'

export interface Effect<T extends string = string, V = Json> {
  /**
   * The position in the journal that all workers share. An effect with a lower number was recorded earlier, whatever
   * its key.
   */
  readonly seq: number
  /** The monotonic clock of the machine. A clock fault can shift it, so only `seq` proves an order. */
  readonly ms: number
  /** The worker process: its node and how often that node has started, such as `w1.2`. */
  readonly by: string
  readonly type: T
  readonly value: V
}

/** Invoked with null; completes with all effects that any worker has recorded under the key, oldest first. */
export interface EffectsCall<E extends Effect<string, unknown> = Effect> {
  readonly f: 'effects'
  readonly key?: Key
  readonly value: readonly E[] | null
}
