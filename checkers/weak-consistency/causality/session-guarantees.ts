/**
 * Monotonic writes and writes follow reads (Terry et al. 1994), checked from the point of view of each session. For
 * every session there must be a total order of the writes, and for each of its reads a set of visible writes, so that
 * - a read returns the last visible write of its key in that order, or the initial value if there is none;
 * - what is visible to a read stays visible to later reads of the session (monotonic reads);
 * - for each pair (w, w') of the guarantee, w comes before w' and is visible where w' is. Monotonic writes: w precedes
 *   w' in a session. Writes follow reads: a session read from w before it wrote w'.
 *
 * These are the arbitration and visibility of Viotti and Vukolić (2016), except that each session may use a different
 * order. The checker makes each visible set as small as possible. A read then forces the other visible writes of its
 * key to precede the write that it returned. An order exists if and only if these edges and the guarantee's pairs form
 * no cycle. O(n · sessions)
 *
 * Example: A writes x = 1 and then y = 1. B reads y = 1, which makes x = 1 visible, and then reads the initial value of
 * x. That violates monotonic writes.
 */
import { NONE } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { findShortCycles } from '../../shared/cycles.ts'
import { buildDigraph, type EdgeList } from '../../shared/graph.ts'
import { type ResourceMeter, searchKeepingViolations } from '../../shared/limits.ts'
import { IMPLIED, PROCESS, WR } from '../../shared/relations.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { MAX_FINDINGS, mergeSessionSearchResults, type SessionSearchResult, type SessionViolation } from './finding.ts'
import { OrderConstraints } from './implied.ts'
import { findNonMonotonicReads } from './own-reads.ts'
import { checkConvergence, findThinAirReads, listEndpoints } from './patterns.ts'
import { findPath, INITIAL, type PrecedenceGraph, type ProofEdge, toEdgeList } from './session-history.ts'
import { isWrite, type RegisterSessions } from './sessions.ts'

type Guarantee = 'monotonic-writes' | 'writes-follow-reads'

/**
 * Creates the search for one guarantee. The search first checks causal convergence, which is faster and implies both
 * guarantees.
 * @throws LimitExceededError
 */
export const checkSessionGuarantee =
  (type: Guarantee) =>
  (sessions: RegisterSessions, meter: ResourceMeter): SessionSearchResult => {
    const convergence = checkConvergence(sessions, meter, 0)
    if (convergence.total === 0) return convergence
    let found = findThinAirReads(sessions)
    const held = meter.bytes
    const search = (): void => {
      found = mergeSessionSearchResults(found, findNonMonotonicReads(sessions, meter))
      meter.hold(sessions.size * 80)
      const checker = new GuaranteeChecker(sessions, type)
      const cyclic = checker.cycles(new OrderConstraints())
      found = mergeSessionSearchResults(found, cyclic)
      if (cyclic.total > 0) return
      const { offset, items } = bucketSort(sessions.session, sessions.sessions)
      for (let session = 0; session < sessions.sessions && found.findings.length < MAX_FINDINGS; session++) {
        meter.poll()
        found = mergeSessionSearchResults(found, checker.check(items.subarray(offset[session], offset[session + 1])))
      }
    }
    searchKeepingViolations(search, () => found.total > 0)
    meter.bytes = held
    return found
  }

/**
 * Builds the graph of the write orderings that the guarantee requires. Each operation has two nodes: `op` for its write
 * and `size + op` for its read.
 */
const buildGuaranteeGraph = (sessions: RegisterSessions, type: Guarantee): PrecedenceGraph => {
  const { size, source, session } = sessions
  const previous = new Int32Array(size * 2).fill(NONE)
  const lastRead = new Int32Array(sessions.sessions).fill(NONE)
  const lastWrite = new Int32Array(sessions.sessions).fill(NONE)
  for (let op = 0; op < size; op++) {
    const own = session[op]!
    if (source[op]! >= 0 || source[op] === INITIAL) {
      previous[size + op] = lastRead[own]!
      lastRead[own] = size + op
    }
    if (!isWrite(sessions, op)) continue
    previous[op] = (type === 'monotonic-writes' ? lastWrite : lastRead)[own]!
    lastWrite[own] = op
  }
  const first = Int32Array.from({ length: size * 2 + 1 }, (_, node) => Math.max(0, node - size))
  return { previous, first, seen: source }
}

class GuaranteeChecker {
  private readonly pairs: PrecedenceGraph
  private readonly edges: EdgeList
  /** For each graph node: the last session for which it was marked visible. */
  private readonly visibleTo: Int32Array
  /**
   * Whether all edges of the guarantee go from a lower operation number to a higher one. This enables a fast path in
   * `check`.
   */
  private readonly isAscending: boolean

  constructor(
    private readonly sessions: RegisterSessions,
    private readonly type: Guarantee,
  ) {
    this.pairs = buildGuaranteeGraph(sessions, type)
    this.edges = toEdgeList(this.pairs, new OrderConstraints())
    this.visibleTo = new Int32Array(sessions.size * 2).fill(NONE)
    this.isAscending = type === 'monotonic-writes' || sessions.source.every((from, read) => from < read)
  }

  /** Checks the reads of one session. */
  check(ops: Int32Array): SessionSearchResult {
    const { source, size, transactions } = this.sessions
    const order = new OrderConstraints()
    /** For each key: the write that the session last read, and the writes that have become visible since then. */
    const fresh = new Map<number, number[]>()
    for (const read of ops) {
      const from = source[read]!
      if (from < 0 && from !== INITIAL) continue
      this.markVisible(size + read, fresh)
      const key = transactions.key[read]!
      for (const write of fresh.get(key) ?? []) {
        if (from === INITIAL) return { findings: [this.makeMissedWriteFinding(read, write)], total: 1 }
        if (write !== from) order.add(write, from, read)
      }
      fresh.set(key, from === INITIAL ? [] : [from])
    }
    const ordered = order.from.subarray(0, order.length)
    // Fast path: if every edge leads to a higher operation number, there is no cycle.
    if (this.isAscending && ordered.every((from, at) => from < order.to[at]!)) return { findings: [], total: 0 }
    return this.cycles(order)
  }

  /**
   * Marks a read's node and all its ancestors as visible to the reading session. Newly visible writes are added to
   * `fresh`.
   */
  private markVisible(node: number, fresh: Map<number, number[]>): void {
    const { previous, first, seen } = this.pairs
    const { size, transactions, session } = this.sessions
    const observer = session[node - size]!
    const open = [node]
    for (let one = open.pop(); one !== undefined; one = open.pop()) {
      if (one < 0 || this.visibleTo[one] === observer) continue
      this.visibleTo[one] = observer
      open.push(previous[one]!)
      for (let at = first[one]!; at < first[one + 1]!; at++) open.push(seen[at]!)
      if (one < size) appendTo(fresh, transactions.key[one]!, one)
    }
  }

  /** Builds the finding for a read that returned the initial value although a write was visible to it. */
  private makeMissedWriteFinding(read: number, by: number): SessionViolation {
    const steps = this.findVisibilityPath(read, by)
    return { type: this.type, ops: [read, by, ...listEndpoints(steps)], steps, read, by }
  }

  /** Finds the path of edges that made a write visible to a read. */
  private findVisibilityPath(read: number, write: number): readonly ProofEdge[] {
    return this.stepsAlong(findPath(this.pairs, write, this.sessions.size + read)!, new OrderConstraints())
  }

  /**
   * Looks for cycles after adding `order`, the write orderings that one session's reads imply, to the guarantee's
   * graph.
   */
  cycles(order: OrderConstraints): SessionSearchResult {
    const { edges } = this
    const known = edges.length
    for (let at = 0; at < order.length; at++) edges.add(order.from[at]!, order.to[at]!, IMPLIED)
    const { cycles, total } = findShortCycles(buildDigraph(edges), MAX_FINDINGS)
    edges.length = known
    const findings = cycles.map((cycle): SessionViolation => {
      const steps = this.stepsAlong([...cycle, cycle[0]!], order)
      const reasons = steps
        .filter(({ relation }) => relation === IMPLIED)
        .flatMap(({ from, to, read }) => [to, read, ...listEndpoints(this.findVisibilityPath(read, from))])
      return { type: this.type, ops: [...listEndpoints(steps), ...reasons], steps }
    })
    return { findings, total }
  }

  /** Converts a path of graph nodes to steps between operations. */
  private stepsAlong(path: readonly number[], order: OrderConstraints): readonly ProofEdge[] {
    const { size } = this.sessions
    const steps: ProofEdge[] = []
    for (const [at, next] of path.slice(1).entries()) {
      const node = path[at]!
      const [from, to] = [node % size, next % size]
      const before = steps.at(-1)
      if (from === to) continue
      if (next >= size && node < size) steps.push({ from, to, relation: WR, read: to })
      else if (this.pairs.previous[next] !== node) {
        let pair = 0
        while (order.from[pair] !== from || order.to[pair] !== to) pair++
        steps.push({ from, to, relation: IMPLIED, read: order.read[pair]! })
      } else if (before?.relation === PROCESS) steps[steps.length - 1] = { ...before, to }
      else steps.push({ from, to, relation: PROCESS, read: NONE })
    }
    return steps
  }
}
