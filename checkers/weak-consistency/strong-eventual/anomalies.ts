/**
 * Formats the anomalies of strong eventual consistency. Each type gets one sentence and a short proof. A proof of a
 * wrong state includes every update that the read lists, so the read with the fewest updates is chosen.
 */
import type { Anomaly } from '../../core/checker.ts'
import { canonical, show } from '../../core/model.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts'
import type { CrdtDefinition } from './crdts.ts'
import type { WrongObservation } from './observations.ts'
import type { ReplicaHistory, ReplicaSnapshot } from './replicas.ts'
import type { TimestampReversal } from './timestamps.ts'

export class AnomalyFormatter {
  constructor(private readonly replicas: ReplicaHistory) {}

  formatDivergence(found: readonly (readonly [ReplicaSnapshot, ReplicaSnapshot])[]): Anomaly | undefined {
    const [example] = found
    if (example === undefined) return undefined
    const [one, other] = example
    const which = one.ids === undefined ? one.version : `{${abbreviateList(this.names(one))}}`
    const summary =
      `${pluralize(found.length, 'read')} of the same updates as an earlier one ${found.length === 1 ? 'shows' : 'show'} ` +
      `another state: with ${which}, ${this.formatRead(one)}, and ${this.formatRead(other)}`
    return makeAnomaly(this.replicas.history, 'divergence', summary, [one.start, other.start])
  }

  formatPhantom(found: readonly ReplicaSnapshot[]): Anomaly | undefined {
    const [read] = found
    if (read === undefined) return undefined
    const id = this.replicas.phantomOf(read)!
    const why = this.replicas.startOf(id) < 0 ? 'no update with that id was ever made' : 'it began only later'
    const summary =
      `${pluralize(found.length, 'read')} with an update that was not there: ${this.formatReader(read)} named ` +
      `${show(this.replicas.name(id))}, but ${why}`
    return makeAnomaly(this.replicas.history, 'phantom', summary, [read.start])
  }

  formatWrongState(found: readonly ReplicaSnapshot[], crdt: CrdtDefinition): Anomaly | undefined {
    if (found.length === 0) return undefined
    const read = found.reduce((a, b) => (b.ids!.length < a.ids!.length ? b : a))
    const expected = crdt.expected(this.replicas.knownUpdates(read)!)
    const starts = Array.from(read.ids!, (id) => this.replicas.startOf(id))
    const summary =
      `${pluralize(found.length, 'read')} of a state that the updates do not lead to: ${this.formatRead(read)}, but ` +
      `with the updates {${abbreviateList(this.names(read))}} the ${crdt.name} is ${expected.description}`
    return makeAnomaly(this.replicas.history, 'wrong-state', summary, [...starts, read.start])
  }

  formatUndelivered(found: readonly (readonly [number, ReplicaSnapshot])[]): Anomaly | undefined {
    const [example] = found
    if (example === undefined) return undefined
    const [start, read] = example
    const { history } = this.replicas
    const { process, partner, f } = history.columns
    const summary =
      `${pluralize(found.length, 'acknowledged update')} not delivered to a replica in the end: process ` +
      `${process[start]}'s ${history.fs[f[start]!]} was acknowledged at ${history.moment(partner[start]!)}, and ` +
      `${this.formatReader(read)} did not name it`
    return makeAnomaly(this.replicas.history, 'undelivered', summary, [start, read.start])
  }

  formatReversal(found: readonly TimestampReversal[]): Anomaly | undefined {
    const [example] = found
    if (example === undefined) return undefined
    const { history } = this.replicas
    const { process, partner } = history.columns
    const { earlier, later } = example
    const { read } = earlier
    const describe = ({ update }: TimestampReversal['later']): string =>
      `${update.f} ${show(update.id)} (timestamp ${canonical(update.fields.timestamp)})`
    const own = process[earlier.start] === process[later.start]
    const made = own ? 'it had made' : `${history.nodeName(later.start)} had acknowledged`
    const summary =
      `${pluralize(found.length, 'update')} with a timestamp that is not later than that of an update before: ` +
      `process ${process[later.start]}'s ${describe(later)}, acknowledged at ${history.moment(partner[later.start]!)}, ` +
      `came after ${describe(earlier)}, which ${read === undefined ? made : 'it had read'}, and loses against it`
    const ops = [earlier.start, ...(read === undefined ? [] : [read.start]), later.start]
    return makeAnomaly(history, 'reversed-timestamps', summary, ops)
  }

  formatObservation(found: readonly WrongObservation[]): Anomaly | undefined {
    const [example] = found
    if (example === undefined) return undefined
    const { replicas } = this
    const { history } = replicas
    const starts = [example.update, example.other].map((id) => replicas.startOf(id))
    const other = `update ${show(replicas.name(example.other))}`
    const read = example.kind === 'absent' ? example.read : undefined
    const what = {
      impossible: `observed ${other}, which is no earlier update that it can replace`,
      missed: `did not observe ${other}, which ${history.nodeName(starts[0]!)} had acknowledged before`,
      absent: `observed ${other}, but ${read && this.formatReader(read)} did not name that one`,
    }[example.kind]
    const summary =
      `${pluralize(found.length, 'wrong observation')}: process ${history.columns.process[starts[0]!]}'s ` +
      `${replicas.updateOf(example.update)!.f} ${show(replicas.name(example.update))} ${what}`
    const ops = [...starts.filter((start) => start >= 0), ...(read ? [read.start] : [])]
    return makeAnomaly(history, 'wrong-observation', summary, ops)
  }

  private names({ ids }: ReplicaSnapshot): readonly string[] {
    return Array.from(ids!, (id) => show(this.replicas.name(id)))
  }

  private formatRead(read: ReplicaSnapshot): string {
    return `${this.formatReader(read)} read ${canonical(read.state)}`
  }

  private formatReader({ start, end }: ReplicaSnapshot): string {
    const { history } = this.replicas
    const node = history.nodeName(start)
    return (
      `process ${history.columns.process[start]}${node === undefined ? '' : ` at ${node}`}, ` +
      `reading at ${history.moment(end)},`
    )
  }
}
