/**
 * A node's durable request queue: each node's requests in order, and how many of them have been executed. An executed
 * request is on every node's disk, so a snapshot of the state may replace it.
 */
import type { Storage } from '../../../harness/index.ts'
import type { LockOrStoreRequest } from '../shared/locks.ts'
import { type Snapshot, SnapshotLog } from '../shared/logged-machine.ts'
import type { Timestamp } from './clock.ts'

/** A client's request with its Lamport timestamp. */
export interface TimestampedRequest extends Timestamp {
  readonly request: LockOrStoreRequest
}

/** For each node, a number n that stands for that node's first n requests. */
export type RequestCounts = Readonly<Record<string, number>>

/** A snapshot of the state. `counts` says how many requests from each node it includes, and `index` is their total. */
interface RequestsSnapshot extends Snapshot {
  readonly counts: RequestCounts
}

export class RequestQueue {
  private readonly log: SnapshotLog<TimestampedRequest, RequestsSnapshot>
  /** Node → its requests since the snapshot. */
  private readonly known: Map<string, TimestampedRequest[]>
  private readonly executed: Map<string, number>

  /** @param empty the state of a node that starts for the first time */
  constructor(storage: Storage, nodes: readonly string[], empty: unknown) {
    const counts = Object.fromEntries(nodes.map((name) => [name, 0]))
    this.log = new SnapshotLog<TimestampedRequest, RequestsSnapshot>(storage, {
      index: 0,
      state: empty,
      counts,
    })
    this.known = new Map(nodes.map((name) => [name, []]))
    this.executed = new Map(Object.entries(this.log.snapshot.counts))
    for (const stamped of this.log.entries) this.known.get(stamped.node)!.push(stamped)
  }

  get state(): unknown {
    return this.log.snapshot.state
  }

  /** How many of a node's requests are known. */
  count(node: string): number {
    return this.log.snapshot.counts[node]! + this.known.get(node)!.length
  }

  counts(): RequestCounts {
    return Object.fromEntries([...this.known.keys()].map((name) => [name, this.count(name)]))
  }

  /** Logs a request, and returns how many requests from the same node are now known. */
  append(stamped: TimestampedRequest): number {
    this.known.get(stamped.node)!.push(stamped)
    this.log.append(stamped)
    return this.count(stamped.node)
  }

  /** Returns at most `limit` of a node's requests, from position `from` (counted from 0) up to but excluding `to`. */
  from(node: string, from: number, to: number, limit: number): readonly TimestampedRequest[] {
    const inSnapshot = this.log.snapshot.counts[node]!
    // Check `to` explicitly: it is 0 after a restart until the first sync, and `slice` would count a negative end from
    // the back.
    if (from < inSnapshot || to <= from) return []
    return this.known.get(node)!.slice(from - inSnapshot, Math.min(from + limit, to) - inSnapshot)
  }

  /** The earliest unexecuted request by `isBefore`, and its number among its node's requests. */
  first(
    isBefore: (a: Timestamp, b: Timestamp) => boolean,
  ): { readonly stamped: TimestampedRequest; readonly number: number } | undefined {
    let first: TimestampedRequest | undefined
    for (const [node, requests] of this.known) {
      const next = requests[this.executedSinceSnapshotOf(node)]
      if (next !== undefined && (first === undefined || isBefore(next, first))) first = next
    }
    return first && { stamped: first, number: this.executedOf(first.node) + 1 }
  }

  /** Records that the oldest pending request from `node` has been executed. */
  noteExecuted(node: string): void {
    this.executed.set(node, this.executedOf(node) + 1)
  }

  executedOf(node: string): number {
    return this.executed.get(node)!
  }

  get executedSinceSnapshot(): number {
    return this.executedInTotal() - this.log.snapshot.index
  }

  /** Replaces all executed requests by a snapshot. */
  compact(state: unknown): void {
    for (const [node, requests] of this.known) requests.splice(0, this.executedSinceSnapshotOf(node))
    const counts = Object.fromEntries(this.executed)
    const snapshot = { index: this.executedInTotal(), state, counts }
    this.log.replace(snapshot, [...this.known.values()].flat())
  }

  private executedInTotal(): number {
    return [...this.executed.values()].reduce((sum, count) => sum + count, 0)
  }

  private executedSinceSnapshotOf(node: string): number {
    return this.executedOf(node) - this.log.snapshot.counts[node]!
  }
}
