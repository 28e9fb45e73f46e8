/** Reads the writes, reads and watches of a history, with the changes that each of them proves. */
import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { NotInModel } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import type { Meter } from '../../shared/limits.ts'

/** A key and its new value; null: deleted. */
export type Change = readonly [key: string, value: number | null]

/** The changes of one transaction, as one message reported them; undefined for a progress notice. */
export interface Notice {
  readonly revision: number
  readonly changes: readonly Change[] | undefined
}

/** A completed call of a watch. Positions are those of its invocation and its completion. */
export interface WatchCall {
  readonly start: number
  readonly end: number
  /** The first revision that the call covers. */
  readonly from: number
  /** The first revision of the whole watch. */
  readonly first: number
  /** The last revision that the call covers, by a change or a progress notice; less than `from` if it received neither. */
  readonly to: number
  /** Whether it continues the watch of the process's previous call. */
  readonly continues: boolean
  readonly notices: readonly Notice[]
  /** Whether the system cancelled the watch because the requested revisions were compacted. */
  readonly isCompacted: boolean
}

/** A transaction that is known to have committed, because it was acknowledged or a watch reported it. */
export interface KnownTransaction {
  readonly revision: number
  readonly changes: readonly Change[]
  /** Position of the invocation that proves it. */
  readonly start: number
  /** Position of the write's acknowledgement; NONE if the evidence is a watch. */
  readonly acked: number
}

export interface Events {
  readonly watches: readonly WatchCall[]
  readonly reads: readonly { readonly start: number; readonly revision: number }[]
  /** Acknowledged writes that changed something. */
  readonly writes: readonly KnownTransaction[]
  /** By change: the writes that may have made it, in the order of their invocations. */
  readonly attempts: ReadonlyMap<string, readonly Attempt[]>
}

/** A write that did not fail, with the changes that it asked for. */
export interface Attempt extends Pick<KnownTransaction, 'start' | 'changes'> {
  /** Undefined unless an acknowledgement reported it. */
  readonly revision: number | undefined
}

export const nameOf = ([key, value]: Change): string => `${key}=${value}`

export const readEvents = (history: History, meter: Meter): Events => {
  const { type, process, f, partner, value } = history.columns
  const watches: WatchCall[] = []
  const reads: { readonly start: number; readonly revision: number }[] = []
  const writes: KnownTransaction[] = []
  const attempts = new Map<string, Attempt[]>()
  /** By process: the first revision of its watch. */
  const firsts = new Map<number, number>()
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
        const attempt = { start, revision, changes: changesIn(value.at(start)) }
        for (const change of attempt.changes) appendTo(attempts, nameOf(change), attempt)
        if (revision !== undefined)
          writes.push({ revision, changes: changesIn(result), start, acked: end })
        break
      }
      case 'read':
        if (outcome === OK && typeof result === 'number') reads.push({ start, revision: result })
        break
      case 'watch':
        if (outcome === OK) {
          const call = readWatch(value.at(start), result, start, end, firsts.get(process[start]!))
          firsts.set(process[start]!, call.first)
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

const changesIn = (value: unknown): readonly Change[] => {
  const { changes } = (value ?? {}) as { readonly changes?: readonly Change[] }
  if (!isList(changes)) throw new NotInModel('a write without a list of changes')
  return changes
}

const isList = (changes: unknown): changes is readonly Change[] =>
  Array.isArray(changes) && changes.every((change) => Array.isArray(change))

/** @param begun the first revision of the process's previous watch; the default for a call that continues that watch */
const readWatch = (
  asked: unknown,
  told: unknown,
  start: number,
  end: number,
  begun: number | undefined,
): WatchCall => {
  const continues = (asked as { readonly from?: unknown } | null)?.from === undefined
  const {
    from,
    start: first = (continues ? begun : undefined) ?? from,
    notices,
    compacted,
  } = (told ?? {}) as {
    readonly from?: unknown
    readonly start?: unknown
    readonly notices?: readonly (readonly [number, (readonly Change[])?])[]
    readonly compacted?: number
  }
  if (typeof from !== 'number' || typeof first !== 'number' || !Array.isArray(notices))
    throw new NotInModel('a watch completed without its first revision or without notices')
  const list = notices.map((notice): Notice => {
    const [revision, changes] = Array.isArray(notice) ? notice : []
    if (typeof revision !== 'number' || !(changes === undefined || isList(changes)))
      throw new NotInModel('a notice without a revision or with something else than changes')
    return { revision, changes }
  })
  return {
    start,
    end,
    from,
    first,
    notices: list,
    to: list.reduce((most, { revision }) => Math.max(most, revision), from - 1),
    continues,
    isCompacted: compacted !== undefined,
  }
}
