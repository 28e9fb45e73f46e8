/**
 * Builds the graph of a proof's dependency cycle: one node per operation, and one edge, with its reason, per ordering
 * constraint. Edges that only justify the cycle's edges are listed but not drawn.
 */
import type { Edge } from '../../checkers/core/checker.ts'
import { selectDrawnEdges } from './drawing.ts'
import type { Proof } from './proof.ts'
import { pluralize } from './text.ts'

export type Graph = NonNullable<ReturnType<typeof buildCycleGraph>>

/** A larger cycle is unreadable as a graph, so the page lists its edges instead. */
const NODES_MAX = 40
const SUPPORT_MAX = 100

/**
 * Builds the graph of a proof's cycle. Returns undefined if there is no cycle or it has more than `NODES_MAX`
 * operations.
 */
export const buildCycleGraph = ({ anomaly, operations }: Proof) => {
  const edges = anomaly.edges ?? []
  const length = cycleLength(edges)
  if (length === 0 || length > NODES_MAX) return undefined
  const cycle = edges.slice(0, length)
  const named = [...cycle.map(({ from }) => from), ...edges.flatMap(({ from, to }) => [from, to])]
  const indexes = [...new Set(named)].slice(0, NODES_MAX)
  // The list may only name operations that have a `T` number.
  const support = selectDrawnEdges(edges.slice(length, length + SUPPORT_MAX), indexes)
  const left = edges.length - length - support.length
  return {
    /** The cycle's operations come first, in cycle order. The reasons refer to them as `T1`, `T2` … */
    nodes: indexes.map((index, at) => {
      const operation = operations.find((one) => one.index === index)
      const name = `T${at + 1}`
      if (operation === undefined) return { index, name, label: `operation ${index}`, outcome: 'info' as const }
      const { key, f, value, shortValue, outcome } = operation
      const call = f === 'txn' ? (shortValue ?? value) : `${f} ${value}`
      return { index, name, label: `${key === '' ? '' : `${key}: `}${call}`, outcome }
    }),
    cycle: selectDrawnEdges(cycle, indexes),
    /** Further edges that justify the cycle's edges. */
    support,
    supportCut: left === 0 ? '' : `Not shown: ${pluralize(left, 'more reason')}.`,
  }
}

/**
 * The `index` of the operation that reports mark as wrong. A cycle has none, because all its operations share the
 * blame.
 */
export const findMarkedOperation = (found: Proof): number | undefined =>
  buildCycleGraph(found) === undefined ? found.wrong : undefined

/** Returns the length of the cycle at the start of `edges`, or 0 if the leading edges do not form one. */
const cycleLength = (edges: readonly Edge[]): number => {
  for (let at = 0; at < edges.length; at++) {
    if (at > 0 && edges[at]!.from !== edges[at - 1]!.to) return 0
    if (edges[at]!.to === edges[0]!.from) return at + 1
  }
  return 0
}
