/**
 * Small parts of a long history of registers that may be wrong, to be decided exactly: the transactions of a
 * cycle, with those that show its dependencies. They are searched for with real time, with sessions and without
 * either, because a short cycle may hide a longer one that breaks weaker levels.
 */
import { NONE } from '../../../core/history/history.ts'
import { cyclesOf } from '../../../shared/cycles.ts'
import { type Digraph, digraph, Edges, isAcyclic } from '../../../shared/graph.ts'
import type { Meter } from '../../../shared/limits.ts'
import { RW } from '../../../shared/relations.ts'
import { addProcessOrder, addRealtimeOrder } from '../orders.ts'
import { type Inferred, inferredFrom } from './inferred.ts'
import { type Versions, writerOf } from './versions.ts'

/** Transactions of a part; and parts, of each kind. */
const [MOST, PARTS] = [60, 10]

/** What a graph takes, with what finds its cycles. */
const [BYTES_AN_EDGE, BYTES_A_NODE] = [5, 12]

/** None where all is in order. @param known the dependencies that are certain @throws OutOfLimits */
export const suspectsOf = (
  versions: Versions,
  known: Edges,
  meter: Meter,
): readonly (readonly number[])[] => {
  const { length, nodes } = known
  const parts: (readonly number[])[] = []
  for (const order of ['realtime', 'process', 'none']) {
    const inferred = inferredFrom(versions, known, order === 'realtime', meter)
    if (order === 'process') addProcessOrder(versions.transactions, known)
    if (order === 'realtime') addRealtimeOrder(versions.transactions, known)
    const held = known.bytes + known.length * BYTES_AN_EDGE + known.nodes * BYTES_A_NODE
    meter.hold(held)
    const graph = digraph(known)
    const isCyclic = !isAcyclic(graph)
    // What is out of order without anti-dependencies breaks snapshots as well, and would be hidden by shorter cycles with them.
    if (isCyclic)
      for (const some of [withoutReads(graph), graph])
        for (const cycle of cyclesOf(some, PARTS).cycles)
          parts.push(partOf(versions, inferred, cycle))
    meter.hold(-held)
    known.length = length
    known.nodes = nodes
    if (!isCyclic) break
  }
  return parts
}

const withoutReads = ({ size, offset, to, relation }: Digraph): Digraph => {
  const edges = new Edges(size)
  for (let node = 0; node < size; node++)
    for (let edge = offset[node]!; edge < offset[node + 1]!; edge++)
      if (relation[edge] !== RW) edges.add(node, to[edge]!, relation[edge]!)
  return digraph(edges)
}

const partOf = (
  versions: Versions,
  { edges, known, shown, leaver }: Inferred,
  cycle: readonly number[],
): readonly number[] => {
  const { transactions, version } = versions
  const members = cycle.filter((one) => one < transactions.size)
  const part = new Set(members)
  const next = new Map(members.map((one, at) => [one, members[(at + 1) % members.length]!]))
  for (let at = 0; at < shown.length; at++)
    if (next.get(edges.from[known + at]!) === edges.to[known + at]) part.add(shown.items[at]!)
  for (const one of part)
    for (let at = transactions.first[one]!; at < transactions.end[one]!; at++) {
      if (version[at] === NONE) continue
      for (const other of [writerOf(versions, version[at]!), leaver[version[at]!]!])
        if (other !== NONE && part.size < MOST) part.add(other)
    }
  return [...part].sort((a, b) => a - b)
}
