/**
 * Checks the `observed` field of an or-set's removes and of a multi-value register's writes. The expected state is
 * computed from this field, so without this check a system could ignore every remove, and report that it had observed
 * nothing.
 *
 * - An update observes only updates that it can replace: earlier adds of its element, or earlier writes.
 * - It observes each of those that its replica has acknowledged, unless another update may have replaced it already.
 * - Its replica has the updates that it observed, so later reads there list them.
 *
 * The last two rules have the scope of `timestamps.ts`: one client at one node, or all clients of a node. They end with
 * the first fault that may remove data from the node.
 */

import { INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { fieldsOf } from '../../core/js-values.ts'
import { canonical } from '../../core/model.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { CrdtDefinition } from './crdts.ts'
import type { ReplicaHistory, ReplicaSnapshot } from './replicas.ts'
import { findDataLossTimes, type TimestampOrder } from './timestamps.ts'

/** An update whose `observed` field is wrong about the update `other`. Both are update numbers. */
export type WrongObservation = { readonly update: number; readonly other: number } & (
  | { readonly kind: 'impossible' | 'missed' }
  | { readonly kind: 'absent'; readonly read: ReplicaSnapshot }
)

interface Update {
  readonly id: number
  readonly start: number
  /** The position of its acknowledgement, or NONE. */
  readonly end: number
  /** Updates replace only those in the same slot: an element of a set, or the whole register. */
  readonly slot: string
  readonly isReplaceable: boolean
  readonly replaces: boolean
  /** Empty if its outcome is unknown. */
  readonly observed: readonly number[]
}

/** Linear in the history, if few updates of a slot are concurrent. */
export const findWrongObservations = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
  crdt: CrdtDefinition | undefined,
  order: TimestampOrder,
): readonly WrongObservation[] => {
  const replacing = Object.entries(crdt?.updates ?? {}).find(([, all]) => all.includes('observed'))
  if (replacing === undefined) return []
  const updates = readUpdates(replicas, meter, replacing[0])
  const impossible = [...updates.values()].flatMap(({ id, end, slot, observed }) =>
    observed.flatMap((other): WrongObservation[] => {
      const target = updates.get(other)
      const fits = target?.isReplaceable && target.slot === slot && target.start < end
      return fits && other !== id ? [] : [{ kind: 'impossible', update: id, other }]
    }),
  )
  return impossible.length > 0 ? impossible : compareWithReplicas(replicas, meter, updates, order)
}

const readUpdates = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
  replacing: string,
): ReadonlyMap<number, Update> => {
  const { history } = replicas
  const { type, partner, value, f } = history.columns
  const updates = new Map<number, Update>()
  for (let start = 0; start < history.length; start++) {
    meter.step()
    const id = replicas.idAt(start)
    if (id === undefined) continue
    const name = history.fs[f[start]!]!
    const replaces = name === replacing
    const observed = replaces ? replicas.updateOf(id)?.fields.observed : []
    const isKnown = partner[start] !== NONE && type[partner[start]!] === OK && Array.isArray(observed)
    updates.set(id, {
      id,
      start,
      end: isKnown ? partner[start]! : NONE,
      slot: name === 'write' ? '' : canonical(fieldsOf(value.at(start)).value),
      isReplaceable: name !== 'remove',
      replaces,
      observed: isKnown ? observed.map((one) => replicas.intern(one)) : [],
    })
  }
  return updates
}

/** Returns a function that says whether an update that began before a position may have replaced the given one. */
const indexReplacements = (updates: ReadonlyMap<number, Update>) => {
  /** The first update that observed an update, or that has an unknown outcome in a slot. */
  const first = new Map<number | string, number>()
  for (const { start, end, slot, replaces, observed } of updates.values())
    for (const key of replaces && end === NONE ? [slot] : observed) if (!first.has(key)) first.set(key, start)
  return ({ id, slot }: Update, position: number): boolean =>
    Math.min(first.get(id) ?? position, first.get(slot) ?? position) < position
}

const compareWithReplicas = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
  updates: ReadonlyMap<number, Update>,
  order: TimestampOrder,
): readonly WrongObservation[] => {
  const { history } = replicas
  const { type, process, partner, time } = history.columns
  const intactUntil = findDataLossTimes(history)
  const mayBeReplaced = indexReplacements(updates)
  const reads = new Map(replicas.snapshots.map((read) => [read.start, read]))
  /** By scope: the acknowledged updates that no later update has been compared with, and those that no read has. */
  const scopes = new Map<string, { live: Update[]; unread: Update[] }>()
  const found: WrongObservation[] = []
  for (let at = 0; at < history.length; at++) {
    meter.step()
    if (process[at] === NEMESIS) continue
    const [start, end] = type[at] === INVOKE ? [at, partner[at]!] : [partner[at]!, at]
    const node = history.nodeName(start)
    if (node === undefined || end === NONE || time[end]! >= intactUntil(node)) continue
    const name = order === 'replica' ? node : `${node} ${process[at]}`
    const scope = scopes.get(name) ?? { live: [], unread: [] }
    scopes.set(name, scope)
    const read = reads.get(at)
    const listed = read?.ids && new Set(read.ids)
    for (const { id, observed } of listed ? scope.unread.splice(0) : [])
      for (const other of observed)
        if (listed!.has(id) && !listed!.has(other)) found.push({ kind: 'absent', update: id, other, read: read! })
    const update = updates.get(replicas.idAt(start) ?? NONE)
    if (update?.end !== end) continue
    if (at === end) {
      if (update.isReplaceable) scope.live.push(update)
      if (update.observed.length > 0) scope.unread.push(update)
    } else if (update.replaces) {
      for (const earlier of scope.live)
        if (earlier.slot === update.slot && !mayBeReplaced(earlier, end))
          found.push({ kind: 'missed', update: update.id, other: earlier.id })
      scope.live = scope.live.filter(({ slot }) => slot !== update.slot)
    }
  }
  return found
}
