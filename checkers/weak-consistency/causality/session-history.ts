/**
 * The input of the causal checkers: sessions of transactions (or of single operations), with their writes and the
 * reads-from relation. Within a session, transactions are numbered in program order.
 */
import { NONE } from '../../core/history/typed-arrays.ts'
import { findShortCycles } from '../../shared/cycles.ts'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import { IMPLIED, PROCESS, WR, WW } from '../../shared/relations.ts'
import type { OrderConstraints } from './implied.ts'

/** The pseudo-transaction that stands for the initial state. */
export const INITIAL = -2

export interface SessionHistory {
  readonly transactions: {
    readonly size: number
    readonly keys: number
    /** The key and the transaction of each micro-operation. */
    readonly key: Int32Array
    readonly owner: Int32Array
  }
  /** 1 if the transaction took effect. Transactions that did not have no entries in `read` or `write`. */
  readonly happened: Uint8Array
  readonly sessions: number
  /** For each transaction: its session, its index in the session, and its predecessor in the session (or NONE). */
  readonly session: Int32Array
  readonly sessionIndex: Int32Array
  readonly previous: Int32Array
  /** The reads of transaction t are the range [firstRead[t], firstRead[t + 1]). */
  readonly firstRead: Int32Array
  /**
   * For each read: its micro-operation, and the transaction that it read from. The source is INITIAL for the initial
   * state, and another negative value if unknown.
   */
  readonly read: Int32Array
  readonly source: Int32Array
  /**
   * The writes of transaction t are the range [firstWrite[t], firstWrite[t + 1]). Only its last write to each key is
   * listed.
   */
  readonly firstWrite: Int32Array
  readonly write: Int32Array
}

/**
 * Groups the transactions that took effect into one session per process.
 * @param process the process of each transaction
 */
export const groupIntoSessions = (
  process: Int32Array,
  happened: Uint8Array,
): Pick<SessionHistory, 'sessions' | 'session' | 'sessionIndex' | 'previous'> => {
  const session = new Int32Array(process.length).fill(NONE)
  const sessionIndex = new Int32Array(process.length)
  const previous = new Int32Array(process.length).fill(NONE)
  const known = new Map<number, number>()
  const last: number[] = []
  for (let one = 0; one < process.length; one++) {
    if (happened[one] === 0) continue
    let sessionNumber = known.get(process[one]!)
    if (sessionNumber === undefined) {
      sessionNumber = last.push(NONE) - 1
      known.set(process[one]!, sessionNumber)
    }
    session[one] = sessionNumber
    const before = last[sessionNumber]!
    if (before !== NONE) {
      previous[one] = before
      sessionIndex[one] = sessionIndex[before]! + 1
    }
    last[sessionNumber] = one
  }
  return { sessions: last.length, session, sessionIndex, previous }
}

/** A directed graph, stored as the direct predecessors of each node. */
export interface PrecedenceGraph {
  /** For each node: its predecessor in program order, or NONE. */
  readonly previous: Int32Array
  /**
   * A node's other predecessors (usually the writers that it read from) are `seen[first[node]]` up to
   * `seen[first[node + 1]]`, exclusive. Negative entries are ignored.
   */
  readonly first: Int32Array
  readonly seen: Int32Array
}

/** The graph of program order and reads-from. */
export const causalGraph = ({ previous, firstRead, source }: SessionHistory): PrecedenceGraph => ({
  previous,
  first: firstRead,
  seen: source,
})

/** Returns a copy of the graph with one extra edge for each ordering constraint. O(nodes + constraints) */
export const addOrderPairs = (order: PrecedenceGraph, { length, from, to }: OrderConstraints): PrecedenceGraph => {
  if (length === 0) return order
  const { previous, first, seen } = order
  const extended = new Int32Array(first.length)
  for (let at = 0; at < length; at++) extended[to[at]! + 1]!++
  for (let node = 1; node < first.length; node++)
    extended[node]! += extended[node - 1]! + first[node]! - first[node - 1]!
  const next = extended.slice()
  const all = new Int32Array(seen.length + length)
  for (let node = 0; node < first.length - 1; node++)
    for (let at = first[node]!; at < first[node + 1]!; at++) all[next[node]!++] = seen[at]!
  for (let at = 0; at < length; at++) all[next[to[at]!]!++] = from[at]!
  return { previous, first: extended, seen: all }
}

/** Converts a graph and additional constraints to an edge list. O(nodes + pairs) */
export const toEdgeList = ({ previous, first, seen }: PrecedenceGraph, pairs: OrderConstraints): EdgeList => {
  const edges = new EdgeList(previous.length)
  for (let node = 0; node < previous.length; node++) {
    if (previous[node] !== NONE) edges.add(previous[node]!, node, PROCESS)
    for (let at = first[node]!; at < first[node + 1]!; at++) if (seen[at]! >= 0) edges.add(seen[at]!, node, WR)
  }
  for (let at = 0; at < pairs.length; at++)
    if (pairs.to[at] !== INITIAL) edges.add(pairs.from[at]!, pairs.to[at]!, IMPLIED)
  return edges
}

/**
 * Finds a path from `from` to `to` that crosses between sessions as few times as possible. Undefined if there is none.
 * O(nodes + edges)
 */
export const findPath = (
  { previous, first, seen }: PrecedenceGraph,
  from: number,
  to: number,
): readonly number[] | undefined => {
  const after = new Int32Array(previous.length).fill(NONE)
  after[to] = to
  let frontier = [to]
  while (frontier.length > 0) {
    const reached: number[] = []
    for (const start of frontier)
      for (let node = start; ; node = previous[node]!) {
        if (node === from) {
          const path = [from]
          while (path.at(-1) !== to) path.push(after[path.at(-1)!]!)
          return path
        }
        for (let at = first[node]!; at < first[node + 1]!; at++) {
          if (seen[at]! < 0 || after[seen[at]!] !== NONE) continue
          after[seen[at]!] = node
          reached.push(seen[at]!)
        }
        const before = previous[node]!
        if (before === NONE || after[before] !== NONE) break
        after[before] = node
      }
    frontier = reached
  }
  return undefined
}

/** An edge of a proof: `from` precedes `to`. */
export interface ProofEdge {
  readonly from: number
  /** May be INITIAL, which is a violation because nothing precedes the initial state. */
  readonly to: number
  /** PROCESS, WR, WW or IMPLIED. */
  readonly relation: number
  /**
   * The read that justifies the edge. For WR, it is the read that saw `from`. For IMPLIED, it is a read of `to`'s
   * version by a transaction that had seen `from`. NONE for other edges.
   */
  readonly read: number
}

/**
 * Converts a path of transactions to steps, merging consecutive program-order steps.
 * @param shows whether a read observed a given transaction
 */
export const listProofEdgesAlong = (
  history: SessionHistory,
  pairs: OrderConstraints,
  path: readonly number[],
  shows = (read: number, one: number): boolean => history.source[read] === one,
): readonly ProofEdge[] => {
  const steps: ProofEdge[] = []
  for (const [at, to] of path.slice(1).entries()) {
    const step = stepBetween(history, pairs, path[at]!, to, shows)
    const before = steps.at(-1)
    if (step.relation === PROCESS && before?.relation === PROCESS) steps[steps.length - 1] = { ...before, to }
    else steps.push(step)
  }
  return steps
}

/** Explains one edge. Prefers reads-from, then program order, then an implied constraint. O(pairs) */
const stepBetween = (
  { firstRead, previous }: SessionHistory,
  pairs: OrderConstraints,
  from: number,
  to: number,
  shows: (read: number, one: number) => boolean,
): ProofEdge => {
  for (let read = firstRead[to]!; read < firstRead[to + 1]!; read++)
    if (shows(read, from)) return { from, to, relation: WR, read }
  if (previous[to] === from) return { from, to, relation: PROCESS, read: NONE }
  for (let at = 0; at < pairs.length; at++)
    if (pairs.from[at] === from && pairs.to[at] === to) return impliedProofEdge(pairs, at)
  throw new Error(`no edge leads from ${from} to ${to}`)
}

export const impliedProofEdge = ({ from, to, read }: OrderConstraints, at: number): ProofEdge => ({
  from: from[at]!,
  to: to[at]!,
  relation: read[at] === NONE ? WW : IMPLIED,
  read: read[at]!,
})

/**
 * Finds cycles among program order, reads-from and the constraints in `pairs`. Returns at most `maxCycles` of them, and
 * the total count. O(transactions + reads + constraints)
 */
export const findCycles = (
  history: SessionHistory,
  pairs: OrderConstraints,
  maxCycles: number,
): { readonly cycles: readonly (readonly ProofEdge[])[]; readonly total: number } => {
  const { previous } = history
  const { cycles, total } = findShortCycles(buildDigraph(toEdgeList(causalGraph(history), pairs)), maxCycles)
  return {
    cycles: cycles.map((cycle) => {
      // Rotate the cycle to start where it enters a session, so that consecutive program-order steps can be merged.
      const begin = cycle.findIndex((one, at) => previous[one] !== cycle.at(at - 1))
      const rotated = [...cycle.slice(begin), ...cycle.slice(0, begin)]
      return listProofEdgesAlong(history, pairs, [...rotated, rotated[0]!])
    }),
    total,
  }
}
