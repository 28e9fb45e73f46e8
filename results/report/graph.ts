/**
 * A proof whose order contradicts itself, as a graph: the operations of the cycle, and an edge for each "must come
 * before" with its reason. Edges that only support those of the cycle are listed, not drawn.
 */
import type { Edge } from '../../checkers/core/checker.ts'
import { drawnEdges } from './drawing.ts'
import type { Proof } from './proof.ts'

export type Graph = NonNullable<ReturnType<typeof graph>>

/** A larger ring cannot be read; the list of reasons can. */
const NODES_MAX = 40
const SUPPORT_MAX = 100

/** Undefined for a proof without a cycle, or with too large a one. */
export const graph = ({ anomaly, operations }: Proof) => {
  const edges = anomaly.edges ?? []
  const length = cycleLength(edges)
  if (length === 0 || length > NODES_MAX) return undefined
  const cycle = edges.slice(0, length)
  const named = [...cycle.map(({ from }) => from), ...edges.flatMap(({ from, to }) => [from, to])]
  const indexes = [...new Set(named)].slice(0, NODES_MAX)
  return {
    /** Those of the cycle first, in its order; the reasons refer to them as `T1`, `T2` … */
    nodes: indexes.map((index, at) => {
      const operation = operations.find((one) => one.index === index)
      const name = `T${at + 1}`
      if (operation === undefined)
        return { index, name, label: `operation ${index}`, outcome: 'info' as const }
      const { key, f, value, outcome } = operation
      return { index, name, label: `${key === '' ? '' : `${key}: `}${f} ${value}`, outcome }
    }),
    cycle: drawnEdges(cycle, indexes),
    /** What the cycle's edges follow from. */
    support: drawnEdges(edges.slice(length, length + SUPPORT_MAX), indexes),
  }
}

/** How many edges, from the first one on, lead back to where it began; 0 if they do not. */
const cycleLength = (edges: readonly Edge[]): number => {
  for (let at = 0; at < edges.length; at++) {
    if (at > 0 && edges[at]!.from !== edges[at - 1]!.to) return 0
    if (edges[at]!.to === edges[0]!.from) return at + 1
  }
  return 0
}
