/** Parses the writes, reads and watches of a history for the watch checker. */
import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'

/** A key and its new value, which is null if the key was deleted. */
export type KeyChange = readonly [key: string, value: number | null]

/**
 * One message on a watch: the changes made at one revision. If `changes` is undefined, it is a progress notification.
 */
export interface WatchNotice {
  readonly revision: number
  readonly changes: readonly KeyChange[] | undefined
}

/**
 * One successful `watch` operation. A client follows a watch through a series of such calls. `start` and `end` are the
 * history positions of the invocation and the completion.
 */
export interface WatchCall {
  readonly start: number
  readonly end: number
  /** The first revision that the call covers. */
  readonly from: number
  /** The revision at which the watch was opened, possibly by an earlier call. */
  readonly first: number
  /** The highest revision of any change or progress notification in this call; less than `from` if there was none. */
  readonly to: number
  /** Whether this call continues the watch of the process's previous call, instead of opening a new watch. */
  readonly continues: boolean
  readonly notices: readonly WatchNotice[]
  /** Whether the system cancelled the watch because the requested revisions were compacted. */
  readonly isCompacted: boolean
}

/** A transaction that is known to have committed, because it was acknowledged or a watch reported it. */
export interface KnownTransaction {
  readonly revision: number
  readonly changes: readonly KeyChange[]
  /** The invocation position of the write or watch that proves the transaction committed. */
  readonly start: number
  /** Position of the write's acknowledgement; NONE if the evidence is a watch. */
  readonly acked: number
}

export interface WatchHistory {
  readonly watches: readonly WatchCall[]
  readonly reads: readonly { readonly start: number; readonly revision: number }[]
  /** Acknowledged writes that changed something. */
  readonly writes: readonly KnownTransaction[]
  /** For each change (`key=value`), the writes that may have made it, in invocation order. */
  readonly attempts: ReadonlyMap<string, readonly WriteAttempt[]>
}

/** An acknowledged or indeterminate write, with the changes that it requested. */
export interface WriteAttempt extends Pick<KnownTransaction, 'start' | 'changes'> {
  /** The revision that the write's acknowledgement reported, if any. */
  readonly revision: number | undefined
}

export const formatChange = ([key, value]: KeyChange): string => `${key}=${value}`

export const readWatchHistory = (history: History, meter: ResourceMeter): WatchHistory => {
  const { type, process, f, partner, value } = history.columns
  const watches: WatchCall[] = []
  const reads: { readonly start: number; readonly revision: number }[] = []
  const writes: KnownTransaction[] = []
  const attempts = new Map<string, WriteAttempt[]>()
  /** For each process, the revision at which it opened its current watch. */
  const firstRevisions = new Map<number, number>()
  for (let start = 0; start < history.length; start++) {
    meter.step()
    if (process[start] === NEMESIS || type[start] !== INVOKE) continue
    const end = partner[start]!
    const outcome = end === NONE ? NONE : type[end]!
    const result = outcome === OK ? value.at(end) : undefined
    switch (history.fs[f[start]!]) {
      case 'write': {
        if (outcome === FAIL) break
        const { revision } = (result ?? {}) as { readonly revision?: number }
        const attempt = { start, revision, changes: readChanges(value.at(start)) }
        for (const change of attempt.changes) appendTo(attempts, formatChange(change), attempt)
        if (revision !== undefined) writes.push({ revision, changes: readChanges(result), start, acked: end })
        break
      }
      case 'read':
        if (outcome === OK && typeof result === 'number') reads.push({ start, revision: result })
        break
      case 'watch':
        if (outcome === OK) {
          const call = readWatch(value.at(start), result, start, end, firstRevisions.get(process[start]!))
          firstRevisions.set(process[start]!, call.first)
          watches.push(call)
          meter.hold(call.notices.length * 150)
        }
        break
      case 'compact':
      case 'load':
        break
      default:
        throw unexpectedOperationError(history, start, 'write, read, watch, compact or load')
    }
  }
  return { watches, reads, writes, attempts }
}

const readChanges = (value: unknown): readonly KeyChange[] => {
  const { changes } = (value ?? {}) as { readonly changes?: readonly KeyChange[] }
  if (!isList(changes)) throw new UnsupportedOperationError('a write without a list of changes')
  return changes
}

const isList = (changes: unknown): changes is readonly KeyChange[] =>
  Array.isArray(changes) && changes.every((change) => Array.isArray(change))

/**
 * Parses one call of a watch.
 * @param previousFirst the revision at which the process opened its previous watch; used if this call continues that
 * watch
 */
const readWatch = (
  request: unknown,
  response: unknown,
  start: number,
  end: number,
  previousFirst: number | undefined,
): WatchCall => {
  const continues = (request as { readonly from?: unknown } | null)?.from === undefined
  const {
    from,
    start: first = (continues ? previousFirst : undefined) ?? from,
    notices,
    compacted,
  } = (response ?? {}) as {
    readonly from?: unknown
    readonly start?: unknown
    readonly notices?: readonly (readonly [number, (readonly KeyChange[])?])[]
    readonly compacted?: number
  }
  if (typeof from !== 'number' || typeof first !== 'number' || !Array.isArray(notices))
    throw new UnsupportedOperationError('a watch completed without its first revision or without notices')
  const list = notices.map((notice): WatchNotice => {
    const [revision, changes] = Array.isArray(notice) ? notice : []
    if (typeof revision !== 'number' || !(changes === undefined || isList(changes)))
      throw new UnsupportedOperationError('a notice without a revision or with something else than changes')
    return { revision, changes }
  })
  return {
    start,
    end,
    from,
    first,
    notices: list,
    to: list.reduce((max, { revision }) => Math.max(max, revision), from - 1),
    continues,
    isCompacted: compacted !== undefined,
  }
}
