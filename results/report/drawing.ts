/**
 * Lays out a proof's operations as bars on a time axis.
 *
 * A proof may combine a 1 ms write with a read a minute later, and a linear axis cannot show both. This axis keeps the
 * order of all invocations and completions, but a gap of t ms takes 1 + log10(1 + t) units of width. Bars therefore
 * overlap exactly when their operations were concurrent.
 *
 * Example: events at 0, 9 and 10,008 ms have gaps of 9 and 9,999 ms, which are drawn 2 and 5 units wide.
 *
 * The arrows for real-time order take O(n³) for n operations; the page draws at most 40.
 */
import type { OperationView, Proof } from './proof.ts'
import { describeLeaderChange } from './run-events.ts'
import { formatSeconds, printableLine } from './text.ts'

/**
 * The layout of a proof's operations on a time axis. Positions on the axis (`from`, `to`, `at`) are between 0 and 1.
 */
export type Drawing = NonNullable<ReturnType<typeof layOutProof>>

/** A proof edge between two drawn operations. `from` and `to` are positions in the list of drawn operations. */
export type DrawnEdge = ReturnType<typeof selectDrawnEdges>[number]

/**
 * Lays out a proof for drawing.
 * @param contradicting the `index` of the operation that contradicts the others
 */
export const layOutProof = (found: Proof, contradicting?: number) => {
  const { anomaly, operations, active, leaderChanges, digits } = found
  if (operations.length === 0) return undefined
  const ends = operations.flatMap(({ fromNs, toNs }) => [fromNs, toNs ?? fromNs])
  const first = Math.min(...ends)
  const last = Math.max(...ends)
  const isInside = (ns: number) => ns > first && ns < last
  const changes = leaderChanges.filter(({ timeNs }) => isInside(timeNs))
  const moments = [...active.flatMap(({ fromNs, toNs }) => [fromNs, toNs]), ...changes.map(({ timeNs }) => timeNs)]
  const place = axis([...ends, ...moments.filter(isInside)])
  const hasKeys = new Set(operations.map(({ key }) => key)).size > 1
  const lanes = [...new Set(operations.map(laneOf))]
  return {
    /** The nodes and their client processes, in the order of their first operations. */
    lanes,
    bars: operations.map((operation) => {
      const { index, fromNs, toNs, key, outcome } = operation
      const label = labelOf(operation)
      return {
        index,
        fromNs,
        toNs,
        outcome,
        contradicts: index === contradicting,
        /** Index into `lanes`. */
        lane: lanes.indexOf(laneOf(operation)),
        from: place(fromNs),
        to: toNs === undefined ? 1 : place(toNs),
        label: hasKeys ? `${key}: ${label}` : label,
      }
    }),
    /** One background band for each fault that was active during the proof. */
    bands: active.map(({ name, targets, fromNs, toNs }) => ({
      from: fromNs <= first ? 0 : place(fromNs),
      to: toNs >= last ? 1 : place(toNs),
      label: `${name} on ${targets}`,
    })),
    /** One marker for each leader change. */
    marks: changes.map((change) => ({
      at: place(change.timeNs),
      name: `leader: ${change.to.join(' + ')}`,
      label: describeLeaderChange(change),
    })),
    ticks: [...new Set(operations[0]!.isTimed ? ends : [])]
      .sort((a, b) => a - b)
      .map((ns) => ({ at: place(ns), label: `${formatSeconds(ns, digits)} s` })),
    before: realTimeOrder(operations),
    edges: selectDrawnEdges(
      anomaly.edges ?? [],
      operations.map(({ index }) => index),
    ),
  }
}

/** Keeps the edges that have both ends in the drawing. @param indexes the `index` of each drawn operation */
export const selectDrawnEdges = (edges: NonNullable<Proof['anomaly']['edges']>, indexes: readonly number[]) =>
  edges
    .map(({ from, to, relation, why }) => ({
      from: indexes.indexOf(from),
      to: indexes.indexOf(to),
      relation: printableLine(relation, 24),
      why: printableLine(why, 1000),
    }))
    .filter(({ from, to }) => from >= 0 && to >= 0)

const laneOf = ({ node, process }: OperationView): string =>
  node === '' ? `process ${process}` : `${node}, process ${process}`

/** A longer label would run across the drawing. The table of operations has more of the value. */
const LABEL_MAX = 56

/** Returns the label of an operation's bar, such as `add 7` or `read without 7`. */
const labelOf = (operation: OperationView): string => {
  const { f, outcome, error } = operation
  const value = operation.shortValue ?? operation.value
  const call = value.startsWith(`${f} `) ? value : `${f} ${value.replace(/ \([\w,]+ items?\)$/, '')}`
  return printableLine(`${call}${outcome === 'ok' ? '' : `: ${outcome}${error && `, ${error}`}`}`, LABEL_MAX)
}

/** Returns the transitive reduction of the real-time order, omitting pairs within one process. */
const realTimeOrder = (operations: readonly OperationView[]) => {
  const isBefore = (a: OperationView, b: OperationView) => a.toNs !== undefined && a.toNs < b.fromNs
  return operations.flatMap((a, from) =>
    operations.flatMap((b, to) =>
      isBefore(a, b) && a.process !== b.process && !operations.some((c) => isBefore(a, c) && isBefore(c, b))
        ? [{ from, to }]
        : [],
    ),
  )
}

/** Space before the first event and after the last, as a fraction of the axis. */
const MARGIN = 0.02

/** Maps the given times (ns) to positions on the axis, preserving their order. Other times have no position. */
const axis = (moments: readonly number[]): ((ns: number) => number) => {
  const sorted = [...new Set(moments)].sort((a, b) => a - b)
  const places = new Map([[sorted[0]!, 0]])
  let total = 0
  for (let at = 1; at < sorted.length; at++) {
    total += 1 + Math.log10(1 + (sorted[at]! - sorted[at - 1]!) / 1e6)
    places.set(sorted[at]!, total)
  }
  return (ns) => MARGIN + (1 - 2 * MARGIN) * (total === 0 ? 0 : places.get(ns)! / total)
}
