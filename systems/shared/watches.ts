/**
 * Turns a long-lived watch into a series of time-limited calls. A client keeps its watch open between calls, and each
 * call returns the notifications that arrived since the previous one.
 */
import { setTimeout } from 'node:timers/promises'
import {
  DefiniteError,
  monotonicMs,
  type WatchCall,
  type WatchedChange,
  type WatchNotice,
  type WatchValue,
} from '../../harness/index.ts'
import { type PerformCall, parseInteger } from './clients.ts'

/** An open watch, with the notifications that it received since the last call. */
export class BufferedWatch {
  private notices: WatchNotice[] = []
  private end: { readonly compacted: number } | { readonly error: Error } | undefined
  private wake = (): void => {}

  /** The first revision that the next call covers. */
  private next: number

  constructor(
    /** The first revision that the watch covers. */
    private readonly start: number,
    readonly close: () => void,
  ) {
    this.next = start
  }

  /** Records a notification. Without `changes`, it is a progress notification. */
  report(revision: number, changes?: readonly WatchedChange[]): void {
    this.notices.push(changes === undefined ? [revision] : [revision, changes])
  }

  /** Records that the server ended the watch, because it compacted the history before revision `compacted`. */
  endCompacted(compacted: number): void {
    this.end ??= { compacted }
    this.wake()
  }

  fail(error: Error): void {
    this.end ??= { error }
    this.wake()
  }

  /**
   * Waits for `forMs`, or until the watch ends.
   * @throws the watch's error, once all its notifications have been returned
   */
  async take(forMs: number, signal: AbortSignal): Promise<Partial<WatchValue>> {
    const ended = new Promise<void>((resolve) => {
      this.wake = resolve
    })
    if (this.end === undefined) await Promise.race([setTimeout(forMs, undefined, { signal }), ended])
    const { notices, next: from, start, end } = this
    if (notices.length === 0 && end !== undefined && 'error' in end) throw end.error
    this.notices = []
    this.next = notices.reduce((max, [revision]) => Math.max(max, revision + 1), from)
    return { start, from, notices, ...(end !== undefined && 'compacted' in end ? end : {}) }
  }
}

/** The operations that a system must supply for the watch workload. */
export interface WatchOperations {
  write(changes: readonly WatchedChange[], signal: AbortSignal): Promise<(WatchCall & { readonly f: 'write' })['value']>
  /** Returns the latest revision. */
  read(signal: AbortSignal): Promise<number>
  /** Opens a watch. @param from the first revision to report, or null to report only future changes */
  open(from: number | null, progress: boolean, signal: AbortSignal): Promise<BufferedWatch>
  compact?(revision: number, signal: AbortSignal): Promise<unknown>
  /** Generates background load: performs one write to a key that is not watched. */
  load(signal: AbortSignal): Promise<unknown>
}

/** The number of concurrent writes per client during a `load` call. */
const PARALLEL = 100

const load = async (keys: WatchOperations, forMs: number, signal: AbortSignal): Promise<void> => {
  const end = monotonicMs() + forMs
  const writeOn = async (): Promise<void> => {
    while (monotonicMs() < end && !signal.aborted) await keys.load(signal)
  }
  await Promise.all(Array.from({ length: PARALLEL }, writeOn))
}

/** Adapts a system's watch operations to the calls of the watch workload. */
export const adaptWatches = (keys: WatchOperations): PerformCall<WatchCall> => {
  let watch: BufferedWatch | undefined
  return async (call, signal) => {
    switch (call.f) {
      case 'write':
        return keys.write(call.value.changes, signal)
      case 'read':
        return keys.read(signal)
      case 'compact':
        if (keys.compact === undefined) throw new DefiniteError('this system has no compaction')
        await keys.compact(call.value, signal)
        return call.value
      case 'load':
        await load(keys, call.value, signal)
        return call.value
      case 'watch': {
        const { from, forMs, progress = false } = call.value
        if (from !== undefined) {
          watch?.close()
          watch = undefined
          watch = await keys.open(from, progress, signal)
        }
        if (watch === undefined) throw new DefiniteError('no watch is open')
        return { ...call.value, ...(await watch.take(forMs, signal)) }
      }
    }
  }
}

/**
 * Encodes changes in a name, for systems whose notifications carry only a name: `[['a', 1], ['b', null]]` gives
 * `a=1,b=,`.
 */
export const encodeChanges = (changes: readonly WatchedChange[]): string =>
  changes.map(([key, value]) => `${key}=${value ?? ''},`).join('')

/** The inverse of `encodeChanges`. Ignores any suffix after the last comma. */
export const decodeChanges = (name: string): readonly WatchedChange[] =>
  name
    .split(',')
    .slice(0, -1)
    .map((change) => {
      const [key = '', value] = change.split('=')
      return [key, value === '' ? null : parseInteger(value)]
    })
