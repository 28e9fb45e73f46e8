/**
 * Strong eventual consistency (Shapiro, Preguiça, Baquero, Zawirski: "Conflict-free Replicated Data Types", SSS 2011,
 * definition 2.3): replicas that have received the same updates have the same state at every moment, and every
 * acknowledged update is delivered to all of them eventually.
 *
 * Every operation other than `read` is an update. Its value is either its ID or an object with an `id`
 * (`{"id": 7, "value": "a"}`). The completion may add fields that the replica chose, such as a timestamp. A read
 * returns `{"updates": …, "state": …}`, where `updates` is a list of the delivered IDs or a version vector (an object).
 *
 * - `divergence`: two reads name the same updates and show different states.
 * - `phantom`: a read names an update that was not invoked before, or failed.
 * - `undelivered`: a replica's final read, after the history became quiescent, lacks an acknowledged update.
 * - `wrong-state`, with a data type (`crdts.ts`): the state does not follow from the updates named.
 * - `reversed-timestamps`, with a last-writer-wins data type: an update's timestamp is not greater than that of an
 *   update that its replica already had, so it is lost although it came later.
 * - `wrong-observation`, with an or-set or a multi-value register: an update's `observed` field contradicts the
 *   history.
 *
 * Version vectors are checked for divergence only. States are compared as JSON, so lists are ordered unless the data
 * type is a set. O(n log n) in the operations and the ids that reads name.
 */

import type { Checker, CheckerPlugin, Stats } from '../../core/checker.ts'
import { canonical } from '../../core/model.ts'
import { type Rule, withRules } from '../../core/rule.ts'
import { crdtRules } from '../../rules/collections.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { explainMissingQuiescence, findFinalReads, findQuiescence } from '../../shared/quiescence.ts'
import { AnomalyFormatter } from './anomalies.ts'
import type { CrdtDefinition } from './crdts.ts'
import { findWrongObservations } from './observations.ts'
import { ReplicaHistory, type ReplicaSnapshot } from './replicas.ts'
import { findTimestampReversals, type TimestampOrder } from './timestamps.ts'

export interface StrongEventualOptions {
  /** The CRDT to check states against. Without it, the checker only compares replicas with each other. */
  readonly crdt?: CrdtDefinition
  /** The scope in which last-writer-wins timestamps must rise; default: `session`. See `timestamps.ts`. */
  readonly timestampOrder?: TimestampOrder | undefined
}

const listRules = (crdt: CrdtDefinition | undefined): readonly (Rule | false)[] => {
  const fields = Object.values(crdt?.updates ?? {}).flat()
  return [
    crdtRules.divergence,
    crdtRules.phantom,
    crdtRules.undelivered,
    crdt !== undefined && crdtRules['wrong-state'],
    fields.includes('timestamp') && crdtRules['reversed-timestamps'],
    fields.includes('observed') && crdtRules['wrong-observation'],
  ]
}

export const createStrongEventualChecker = ({ crdt, timestampOrder = 'session' }: StrongEventualOptions): Checker =>
  withRules(
    listRules(crdt),
    definePerKeyChecker('strong-eventual', (history, meter) => {
      const replicas = new ReplicaHistory(history, meter, crdt)
      const formatter = new AnomalyFormatter(replicas)
      const divergent = findDivergences(replicas, meter, crdt?.canonical ?? canonical)
      const phantom = replicas.snapshots.filter((read) => replicas.phantomOf(read) !== undefined)
      const { wrong, judged } = findWrongStates(replicas, meter, crdt)
      const reversals = findTimestampReversals(replicas, meter, crdt, timestampOrder)
      const undelivered = explainMissingQuiescence(history) === undefined ? findUndelivered(replicas, meter) : []
      const stats: Stats = {
        updates: replicas.updates,
        reads: replicas.snapshots.length,
        divergent: divergent.length,
        phantom: phantom.length,
        undelivered: undelivered.length,
        wrongState: wrong.length,
        ...(crdt === undefined ? {} : { judgedStates: judged, reversedTimestamps: reversals.length }),
      }
      return makeVerdict(
        [
          formatter.formatDivergence(divergent),
          formatter.formatPhantom(phantom),
          crdt === undefined ? undefined : formatter.formatWrongState(wrong, crdt),
          formatter.formatReversal(reversals),
          formatter.formatObservation(findWrongObservations(replicas, meter, crdt, timestampOrder)),
          formatter.formatUndelivered(undelivered),
        ],
        [],
        stats,
        replicas.snapshots.length === 0 ? 'nothing was ever read' : undefined,
      )
    }),
  )

export const strongEventualChecker: Checker = createStrongEventualChecker({})

/**
 * Finds reads whose state differs from the first read with the same updates. Returns [first read, differing read]
 * pairs.
 */
const findDivergences = (
  { snapshots }: ReplicaHistory,
  meter: ResourceMeter,
  asText: (state: unknown) => string,
): readonly (readonly [ReplicaSnapshot, ReplicaSnapshot])[] => {
  const first = new Map<string, { readonly read: ReplicaSnapshot; readonly state: string }>()
  const found: (readonly [ReplicaSnapshot, ReplicaSnapshot])[] = []
  for (const read of snapshots) {
    meter.poll()
    const state = asText(read.state)
    const known = first.get(read.version)
    if (known === undefined) first.set(read.version, { read, state })
    else if (known.state !== state) found.push([known.read, read])
    meter.bytes += read.version.length + state.length
  }
  return found
}

const findWrongStates = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
  crdt: CrdtDefinition | undefined,
): { readonly wrong: readonly ReplicaSnapshot[]; readonly judged: number } => {
  if (crdt === undefined) return { wrong: [], judged: 0 }
  let judged = 0
  const wrong = replicas.snapshots.filter((read) => {
    meter.poll()
    const updates = replicas.knownUpdates(read)
    if (updates === undefined) return false
    judged++
    return !crdt.expected(updates).allows(read.state)
  })
  return { wrong, judged }
}

/** Finds acknowledged updates that a replica's final reads lack. Returns [update, read] pairs. */
const findUndelivered = (
  replicas: ReplicaHistory,
  meter: ResourceMeter,
): readonly (readonly [update: number, read: ReplicaSnapshot])[] => {
  const { history, snapshots } = replicas
  const rest = findQuiescence(history)
  const acknowledged = replicas.acknowledged()
  const found: (readonly [number, ReplicaSnapshot])[] = []
  const sites = findFinalReads(history, snapshots, ({ start }) => start > rest)
  for (const { last } of [...sites.values()].flat()) {
    const reads = last.map((at) => snapshots[at]!)
    if (reads.some(({ ids }) => ids === undefined)) continue
    const named = new Set(reads.flatMap(({ ids }) => [...ids!]))
    for (const id of acknowledged) {
      meter.step()
      if (!named.has(id)) found.push([replicas.startOf(id), reads.at(-1)!])
    }
  }
  return found
}

export default {
  summary: 'replicas that have received the same updates have the same state',
  check: strongEventualChecker,
} satisfies CheckerPlugin
