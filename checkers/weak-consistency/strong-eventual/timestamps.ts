/**
 * Checks that last-writer-wins timestamps respect causal order: an update's timestamp must exceed those of the updates that
 * its replica already had (Shapiro et al., RR-7506, section 3.2.1). Otherwise an acknowledged update is lost although all
 * replicas agree.
 *
 * The history does not show a replica's contents directly, so the check uses only the updates that the same client wrote or
 * read at that node. For example, a client that reads a write with timestamp 7 and then writes with timestamp 5 at the same
 * node has found a reversal.
 */
import { NEMESIS, NONE, OK } from '../../core/history/history.ts'
import type { Meter } from '../../shared/limits.ts'
import { type CrdtDefinition, type CrdtUpdate, compareTimestamps } from './crdts.ts'
import type { ReplicaHistory, ReplicaSnapshot } from './replicas.ts'

/** An update that a client knows about. `read` is the read that revealed it, or undefined if the client made the update itself. */
interface KnownUpdate {
  readonly update: CrdtUpdate
  readonly start: number
  readonly read: ReplicaSnapshot | undefined
}

/**
 * A pair of updates with reversed timestamps: the client knew of `earlier` when it made `later`, but `later` does not have a
 * greater timestamp.
 */
export interface TimestampReversal {
  readonly earlier: KnownUpdate
  readonly later: Omit<KnownUpdate, 'read'>
}

/** Finds updates whose timestamps contradict causal order. Linear in the total number of update IDs that reads list. */
export const findTimestampReversals = (
  replicas: ReplicaHistory,
  meter: Meter,
  crdt: CrdtDefinition | undefined,
): readonly TimestampReversal[] => {
  if (crdt === undefined || !Object.values(crdt.updates).some(hasTimestamp)) return []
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

const hasTimestamp = (fields: readonly string[]): boolean => fields.includes('timestamp')

const compare = (a: KnownUpdate, b: KnownUpdate): number =>
  compareTimestamps(a.update.fields.timestamp, b.update.fields.timestamp)
