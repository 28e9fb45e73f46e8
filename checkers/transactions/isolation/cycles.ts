/**
 * Finds the cyclic components of the dependency graph, and reports the shortest cycle of each class with a reason for
 * every edge. Independent code verifies each cycle against the transactions before it is reported.
 */
import type { Anomaly } from '../../core/checker.ts'
import { findCyclicComponents } from '../../shared/components.ts'
import { buildDigraph, countDigraphBytes, type EdgeList, isAcyclic } from '../../shared/graph.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { PROCESS, REALTIME, relationName } from '../../shared/relations.ts'
import type { AnomalyTally } from './anomaly-tally.ts'
import { type ClassifiedCycle, classifyCycles } from './classes.ts'
import { getInvocationIndex, type TransactionColumns } from './columns.ts'
import { elideMiddle, toInvocationIndexes } from './describe.ts'
import { addProcessOrder, addRealtimeOrder } from './orders.ts'
import type { DependencyEdge } from './paths.ts'
import { verifyCycle } from './verify-cycle.ts'

/** Why one transaction comes before another one. */
export interface DependencyReason {
  /** The reason as text, given the names of the two transactions. */
  readonly why: (from: string, to: string) => string
  /** Other transactions that are needed to prove the edge. */
  readonly witnesses: readonly number[]
}

/** Explains and verifies the dependencies of one data type. Process and real-time edges are common to all types. */
export interface DependencyExplainer {
  readonly reason: (step: DependencyEdge) => DependencyReason | undefined
  /** Whether the dependency can be verified directly from its two transactions and the witness transactions. */
  readonly proves: (step: DependencyEdge, witnesses: readonly number[]) => boolean
}

/**
 * Adds every class of cycle to the tally. O(transactions + edges), plus the searches for cycles.
 * @throws LimitExceededError
 */
export const findCycles = (
  transactions: TransactionColumns,
  edges: EdgeList,
  explainer: DependencyExplainer,
  tally: AnomalyTally,
  meter: ResourceMeter,
): void => {
  addRealtimeOrder(transactions, edges)
  meter.hold(edges.bytes + transactions.history.length * 4)
  const graph = buildDigraph(edges)
  meter.hold(countDigraphBytes(graph) + graph.size * 32)
  // Real-time order includes process order, so process edges cannot add a cycle. They are added below only to classify
  // cycles.
  if (isAcyclic(graph)) return
  addProcessOrder(transactions, edges)
  const all = findCyclicComponents(buildDigraph(edges)).toSorted((a, b) => a.nodes.length - b.nodes.length)
  for (const { nodes, graph: component } of all) {
    meter.poll()
    for (const { type, steps } of classifyCycles(component(), (one) => tally.wants(one))) {
      const cycle = {
        type,
        steps: steps.map((step) => ({ ...step, from: nodes[step.from]!, to: nodes[step.to]! })),
      }
      tally.add(type, () => describeCycle(transactions, cycle, explainer))
    }
  }
}

const describeCycle = (
  transactions: TransactionColumns,
  { type, steps }: ClassifiedCycle,
  explainer: DependencyExplainer,
): Omit<Anomaly, 'type'> => {
  const reasons = steps.map((step): DependencyReason => {
    const { from, to, relation } = step
    if (relation === PROCESS || relation === REALTIME) return explainOrderEdge(transactions, step)
    const reason = explainer.reason(step)
    if (reason !== undefined) return reason
    throw new Error(`no reason for relation ${relation} from ${from} to ${to}`)
  })
  const witnesses = reasons.flatMap((reason) => reason.witnesses)
  verifyCycle(transactions, type, steps, (step) => explainer.proves(step, witnesses))
  const names = new Map(steps.map(({ from }, index) => [from, `T${index + 1}`]))
  const name = (one: number): string => names.get(one)!
  const whys = steps.map(({ from, to }, index) => reasons[index]!.why(name(from), name(to)))
  const lines = steps.map(({ from, to }, index) => `${name(from)} < ${name(to)}, because ${whys[index]}`)
  const legend = [...names].map(([one, short]) => `${short} is operation ${getInvocationIndex(transactions, one)}`)
  return {
    summary: `${elideMiddle(lines, 0).join('; ')}: a contradiction (${elideMiddle(legend, 1).join(', ')})`,
    ops: toInvocationIndexes(transactions, [...names.keys(), ...witnesses]),
    edges: steps.map(({ from, to, relation }, index) => ({
      from: getInvocationIndex(transactions, from),
      to: getInvocationIndex(transactions, to),
      relation: relationName(relation),
      why: whys[index]!,
    })),
  }
}

const explainOrderEdge = (
  { process, history, completed, invoked }: TransactionColumns,
  { from, to, relation }: DependencyEdge,
): DependencyReason => ({
  witnesses: [],
  why: (one, other) =>
    relation === PROCESS
      ? `process ${process[from]} performed ${one} before ${other}`
      : `${one} had ended (${history.moment(completed[from]!)}) before ${other} began ` +
        `(${history.moment(invoked[to]!)})`,
})
