/**
 * Checks that last-writer-wins timestamps respect causal order: an update's timestamp must exceed those of the updates
 * that its replica already had (Shapiro et al., RR-7506, section 3.2.1). Otherwise an acknowledged update is lost
 * although all replicas agree.
 *
 * The history does not show a replica's contents directly, so the system's claim says which updates count:
 * - `session`: the updates that the same client wrote or read at that node. For example, a client that reads a write
 *   with timestamp 7 and then writes with timestamp 5 at the same node has found a reversal.
 * - `replica`: the updates that the node acknowledged to any client before the new update began. This holds across
 *   restarts, and ends with the first fault that may remove data from the node. Reads do not count, because a read may
 *   show an update that is not on the disk yet.
 */

import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { isHarmfulToData } from '../../run/tolerance.ts'
import { changesClocks } from '../../shared/clock-shift.ts'
import { readEpisodes } from '../../shared/fault-events.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { type CrdtDefinition, type CrdtUpdate, compareTimestamps } from './crdts.ts'
import type { ReplicaHistory, ReplicaSnapshot } from './replicas.ts'

export type TimestampOrder = 'session' | 'replica'

/**
 * An update that a replica had. `read` is the read that revealed it, or undefined if the replica acknowledged the
 * update.
 */
interface KnownUpdate {
  readonly update: CrdtUpdate
  readonly start: number
  readonly read: ReplicaSnapshot | undefined
}

/**
 * A pair of updates with reversed timestamps: the replica had `earlier` when it made `later`, but `later` does not have
 * a greater timestamp.
 */
export interface TimestampReversal {
  readonly earlier: KnownUpdate
  readonly later: Omit<KnownUpdate, 'read'>
}

/** Finds updates whose timestamps contradict causal order. Linear in the total number of update IDs that reads list. */
export const findTimestampReversals = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
  crdt: CrdtDefinition | undefined,
  order: TimestampOrder,
): readonly TimestampReversal[] => {
  if (crdt === undefined || !Object.values(crdt.updates).some(hasTimestamp)) return []
  return (order === 'replica' ? findNodeReversals : findClientReversals)(replicas, meter)
}

/** Compares each update with the updates that its client had made or read at the same node. */
const findClientReversals = (replicas: ReplicaHistory, meter: ResourceMeter): readonly TimestampReversal[] => {
  const { history } = replicas
  const { type, process, partner } = history.columns
  const reads = new Map(replicas.snapshots.map((read) => [read.end, read]))
  const found: TimestampReversal[] = []
  /** For each client, node and map entry: the known update with the latest timestamp. */
  const latest = new Map<string, KnownUpdate>()
  const slotFor = (end: number, { fields }: CrdtUpdate): string =>
    JSON.stringify([process[end], history.nodeName(partner[end]!), fields.entry])
  const learn = (end: number, known: KnownUpdate): void => {
    const slot = slotFor(end, known.update)
    const before = latest.get(slot)
    if (before === undefined || compare(known, before) > 0) latest.set(slot, known)
  }
  for (let end = 0; end < history.length; end++) {
    meter.step()
    if (process[end] === NEMESIS || type[end] !== OK || partner[end] === NONE) continue
    const read = reads.get(end)
    for (const id of read?.ids ?? []) {
      meter.step()
      const update = replicas.updateOf(id)
      if (update !== undefined) learn(end, { update, start: replicas.startOf(id), read })
    }
    const start = partner[end]!
    const id = read === undefined ? replicas.idAt(start) : undefined
    const update = id === undefined ? undefined : replicas.updateOf(id)
    if (update === undefined) continue
    const own = { update, start, read: undefined }
    const earlier = latest.get(slotFor(end, update))
    if (earlier !== undefined && compare(own, earlier) <= 0) found.push({ earlier, later: own })
    learn(end, own)
  }
  return found
}

/** Compares each update with the updates that its node had acknowledged before it began. */
const findNodeReversals = (replicas: ReplicaHistory, meter: ResourceMeter): readonly TimestampReversal[] => {
  const { history } = replicas
  const { type, partner, time } = history.columns
  const intactUntil = findDataLossTimes(history)
  const found: TimestampReversal[] = []
  /** For each node and map entry: the acknowledged update with the latest timestamp. */
  const latest = new Map<string, KnownUpdate>()
  for (let at = 0; at < history.length; at++) {
    meter.step()
    const [start, end] = type[at] === INVOKE ? [at, partner[at]!] : [partner[at]!, at]
    const id = end !== NONE && type[end] === OK ? replicas.idAt(start) : undefined
    const update = id === undefined ? undefined : replicas.updateOf(id)
    if (update === undefined) continue
    const node = history.nodeName(start)
    if (node === undefined || time[end]! >= intactUntil(node)) continue
    const slot = JSON.stringify([node, update.fields.entry])
    const own = { update, start, read: undefined }
    const earlier = latest.get(slot)
    if (earlier !== undefined && compare(own, earlier) <= 0) {
      if (at === start) found.push({ earlier, later: own })
    } else if (at === end) latest.set(slot, own)
  }
  return found
}

/** Returns a function that gives the time of the first fault that may have removed data from a node, or Infinity. */
export const findDataLossTimes = (history: History): ((node: string) => number) => {
  const losses = readEpisodes(history).flatMap((episode) => {
    // A change of members may bring any node back with an empty disk. A wrong clock only ends it.
    if (episode.harm === 'may-end-any-node' && !changesClocks(episode)) return [{ ...episode, targets: [] }]
    return isHarmfulToData(episode) ? [episode] : []
  })
  // An injection that is still running or failed halfway records no targets, so it may have hit any node.
  return (node) => losses.find(({ targets }) => targets.length === 0 || targets.includes(node))?.requestedAt ?? Infinity
}

const hasTimestamp = (fields: readonly string[]): boolean => fields.includes('timestamp')

const compare = (a: KnownUpdate, b: KnownUpdate): number =>
  compareTimestamps(a.update.fields.timestamp, b.update.fields.timestamp)
