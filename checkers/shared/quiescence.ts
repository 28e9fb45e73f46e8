/**
 * Finds the point at which a history becomes quiescent: every fault is healed, and no update is pending or still to
 * come. Reads invoked after that point are final reads. No finite history can refute "eventually", so checkers ask
 * instead whether each replica had converged by its last read.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../core/history/history.ts'
import { appendTo } from '../core/maps.ts'
import { findObservations, formatEpisodeName, readEpisodes } from './fault-events.ts'

/** A read that completed with `ok`. */
export interface CompletedRead {
  /** Position of its invocation and of its completion. */
  readonly start: number
  readonly end: number
  /** The index of the read's key in `history.keys`, or `keys.length` if it has no key. */
  readonly key: number
}

/**
 * The last reads of a key at one replica. A read is among them if no other read at that replica began after it
 * completed.
 */
export interface ReplicaReads {
  readonly name: string
  /** Indices of the reads, in invocation order. */
  readonly last: readonly number[]
}

/** The last position at which a fault was in place or an update pending; -1 if there is none. */
export const findQuiescence = (history: History): number => {
  const { type, process, f, value } = history.columns
  const reads = history.fs.map((name) => name === 'read')
  for (let position = history.length - 1; position >= 0; position--) {
    const disturbs =
      process[position] === NEMESIS
        ? delaysQuiescence(value.at(position))
        : !reads[f[position]!] && (type[position] === INVOKE || type[position] === OK)
    if (disturbs) return position
  }
  return NONE
}

/** The position of the last fault event; -1 if there is none. */
export const findLastFault = ({ columns: { process, value }, length }: History): number => {
  for (let position = length - 1; position >= 0; position--)
    if (process[position] === NEMESIS && delaysQuiescence(value.at(position))) return position
  return NONE
}

/**
 * Whether a nemesis event delays quiescence: any fault event, the recovery, or the start of a phase other than `end`.
 */
const delaysQuiescence = (value: unknown): boolean => {
  if (typeof value !== 'object' || value === null || !('kind' in value)) return true
  const { kind, phase } = value as { readonly kind: string; readonly phase?: string }
  return kind === 'recovered' || (kind === 'phase' && phase !== 'end')
}

/** The reason why the history never becomes quiescent, if a fault was not healed. */
export const explainUnhealedFault = (history: History): string | undefined => {
  const open = readEpisodes(history).find(({ healedAt }) => healedAt === undefined)
  return open === undefined ? undefined : `the fault ${formatEpisodeName(open)} was not healed`
}

/**
 * Whether the run was cut off before its final reads completed. If so, a missing write may only be late, not lost.
 * Histories from other tools record no phases and count as complete.
 */
export const endedBeforeFinalReads = (history: History): boolean =>
  (findObservations(history, 'phase').at(-1)?.phase ?? 'end') !== 'end'

/** An event to append to a history that is still being written, so that checkers treat it as cut off. */
export const RUN_IN_PROGRESS_EVENT = {
  type: 'info',
  process: 'nemesis',
  f: 'observe',
  value: { kind: 'phase', phase: 'main' },
} as const

/**
 * Returns the reason why the last reads may not show the final state: a fault was not healed, or the run was cut off.
 */
export const explainMissingQuiescence = (history: History): string | undefined =>
  explainUnhealedFault(history) ??
  (endedBeforeFinalReads(history) ? 'the run ended before replicas had time to converge' : undefined)

/** The nodes that the history names, sorted. */
export const listNodes = ({ nodeNames }: History): readonly string[] => [...nodeNames].sort()

/** The node of an operation, if the history names it. */
export const findNodeName = (history: History, start: number): string | undefined => {
  const partner = history.columns.partner[start]!
  return history.nodeName(start) ?? (partner === NONE ? undefined : history.nodeName(partner))
}

/**
 * Returns, for each key, the replicas that have a final read, with their last reads. Replicas are sorted by name. If
 * the history names no nodes, each process counts as a replica.
 */
export const findFinalReads = (
  history: History,
  reads: readonly CompletedRead[],
  isFinal: (read: CompletedRead) => boolean,
): ReadonlyMap<number, readonly ReplicaReads[]> => {
  const byKey = new Map<number, Map<string, number[]>>()
  reads.forEach((read, at) => {
    const name = findNodeName(history, read.start) ?? `process ${history.columns.process[read.start]}`
    const byReplica = byKey.get(read.key) ?? new Map<string, number[]>()
    byKey.set(read.key, byReplica)
    appendTo(byReplica, name, at)
  })
  const result = new Map<number, readonly ReplicaReads[]>()
  for (const [key, byReplica] of byKey) {
    const final = [...byReplica]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, some]): ReplicaReads => ({ name, last: findLastReads(reads, some) }))
      .filter(({ last }) => isFinal(reads[last.at(-1)!]!))
    if (final.length > 0) result.set(key, final)
  }
  return result
}

const findLastReads = (reads: readonly CompletedRead[], some: readonly number[]): readonly number[] => {
  const latest = some.reduce((max, at) => Math.max(max, reads[at]!.start), NONE)
  return some.filter((at) => reads[at]!.end > latest).sort((a, b) => reads[a]!.start - reads[b]!.start)
}
