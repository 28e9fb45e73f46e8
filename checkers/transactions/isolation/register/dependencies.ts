/**
 * Builds the dependency graph of a register history. A writer precedes its readers (wr). If version a precedes version
 * b, then a's writer (ww) and a's readers (rw) precede b's writer.
 */
import { NONE } from '../../../core/history/history.ts'
import { EdgeList } from '../../../shared/graph.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { RW, WR, WW } from '../../../shared/relations.ts'
import { READ } from '../columns.ts'
import { addAllPairEdges, Ranges } from '../ranges.ts'
import type { RegisterVersionOrder } from './order.ts'
import { listReadsOfVersion } from './shown-versions.ts'
import { findVersionWriter } from './versions.ts'

/** Builds the ww, wr and rw edges between the transactions. O(n log n) @throws LimitExceededError */
export const buildRegisterDependencies = (order: RegisterVersionOrder, meter: ResourceMeter): EdgeList => {
  const { versions, shown, pairs } = order
  const { transactions, version } = versions
  const { kind, owner } = transactions
  const edges = new EdgeList(transactions.size)
  for (let at = 0; at < version.length; at++) {
    if (version[at] === NONE || kind[at] !== READ) continue
    const writer = findVersionWriter(versions, version[at]!)
    if (writer !== NONE) edges.add(writer, owner[at]!, WR)
  }
  meter.poll()
  /** Adds an rw edge from every reader of the version to every transaction in `writers`. */
  const addAntiDependencies = (readVersion: number, writers: readonly number[]): void =>
    addAllPairEdges(
      edges,
      Array.from(listReadsOfVersion(shown, readVersion), (read) => owner[read]!),
      writers,
      RW,
    )
  // The initial version of a register precedes all its other versions.
  for (let key = 0; key < transactions.keys; key++) {
    const [first, ...others] = shown.all.subarray(shown.start[key]!, shown.start[key + 1]!)
    if (first === undefined || first < owner.length) continue
    const writers = others.map((one) => findVersionWriter(versions, one))
    addAntiDependencies(
      first,
      writers.filter((writer) => writer !== NONE),
    )
  }
  const after = new Map<number, Set<number>>()
  for (const [one, other] of pairs) {
    const writer = findVersionWriter(versions, other)
    if (writer === NONE) continue
    const known = after.get(one)
    if (known === undefined) after.set(one, new Set([writer]))
    else known.add(writer)
  }
  for (const [one, writers] of after) {
    const writer = findVersionWriter(versions, one)
    if (writer !== NONE) for (const target of writers) edges.add(writer, target, WW)
    addAntiDependencies(one, [...writers])
  }
  meter.poll()
  addRealTimeEdges(order, edges)
  return edges
}

/**
 * Adds the edges that `linearizable-keys` implies. If version a precedes version b in real time, then a's writer (ww)
 * and a's readers (rw) precede b's writer.
 */
const addRealTimeEdges = ({ versions, shown, zones, timed }: RegisterVersionOrder, edges: EdgeList): void => {
  if (zones === undefined) return
  const { owner, keys } = versions.transactions
  const found = zones.found((one) => findVersionWriter(versions, one) !== NONE)
  for (let key = 0; key < keys; key++) {
    if (!timed(key)) continue
    const targets = found.of(key).map((one) => findVersionWriter(versions, one))
    const ranges = new Ranges(edges, targets)
    zones.eachLeft(shown, key, found, (one, low) => {
      const selfIndexes = found.placesOf(one)
      const writer = findVersionWriter(versions, one)
      if (writer !== NONE) ranges.linkWithout(writer, WW, low, selfIndexes)
      for (const read of listReadsOfVersion(shown, one)) {
        const without = [...selfIndexes, ...found.placesOf(shown.update[read]!)].sort((a, b) => a - b)
        ranges.linkWithout(owner[read]!, RW, low, without)
      }
    })
  }
}
