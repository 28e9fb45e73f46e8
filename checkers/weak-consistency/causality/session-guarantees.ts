/**
 * Monotonic writes and writes follow reads (Terry et al. 1994), checked from the point of view of each session. For every
 * session there must be a total order of the writes, and for each of its reads a set of visible writes, so that
 * - a read returns the last visible write of its key in that order, or the initial value if there is none;
 * - what is visible to a read stays visible to later reads of the session (monotonic reads);
 * - for each pair (w, w') of the guarantee, w comes before w' and is visible where w' is. Monotonic writes: w precedes w' in
 *   a session. Writes follow reads: a session read from w before it wrote w'.
 *
 * These are the arbitration and visibility of Viotti and Vukolić (2016), but every session may have an order of its own. It
 * is enough to try the smallest visible sets. Each read orders the other visible writes of its key before the write that it
 * returned, and an order exists exactly when these edges and the guarantee's pairs form no cycle. O(n · sessions)
 *
 * Example: A writes x = 1 and then y = 1. B reads y = 1, which makes x = 1 visible, and then reads the initial value of x.
 * That violates monotonic writes.
 */
import { NONE } from '../../core/history/history.ts'
import { findShortCycles } from '../../shared/cycles.ts'
import { buildDigraph, type EdgeList } from '../../shared/graph.ts'
import { type Meter, searchKeepingViolations } from '../../shared/limits.ts'
import { IMPLIED, PROCESS, WR } from '../../shared/relations.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { type Finding, type Found, MAX_FINDINGS, mergeFound } from './finding.ts'
import { OrderConstraints } from './implied.ts'
import { findNonMonotonicReads } from './own-reads.ts'
import { checkConvergence, findThinAir, listEndpoints } from './patterns.ts'
import { edgesOf, findPath, INITIAL, type Precedence, type Step } from './session-history.ts'
import { isWrite, type Sessions } from './sessions.ts'

type Guarantee = 'monotonic-writes' | 'writes-follow-reads'

/** Causal convergence implies both guarantees and is faster to establish. @throws OutOfLimits */
export const checkGuarantee =
  (type: Guarantee) =>
  (sessions: Sessions, meter: Meter): Found => {
    const quick = checkConvergence(sessions, meter, 0)
    if (quick.total === 0) return quick
    let found = findThinAir(sessions)
    const held = meter.bytes
    const search = (): void => {
      found = mergeFound(found, findNonMonotonicReads(sessions, meter))
      meter.hold(sessions.size * 80)
      const observers = new Observers(sessions, type)
      const cyclic = observers.cycles(new OrderConstraints())
      found = mergeFound(found, cyclic)
      if (cyclic.total > 0) return
      const { offset, items } = bucketSort(sessions.session, sessions.sessions)
      for (
        let session = 0;
        session < sessions.sessions && found.findings.length < MAX_FINDINGS;
        session++
      ) {
        meter.poll()
        found = mergeFound(
          found,
          observers.check(items.subarray(offset[session], offset[session + 1])),
        )
      }
    }
    searchKeepingViolations(search, () => found.total > 0)
    meter.bytes = held
    return found
  }

/** Builds the graph of the guarantee's pairs. Node `op` is an operation's write, and node `size + op` is its read. */
const pairsOf = (sessions: Sessions, type: Guarantee): Precedence => {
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

class Observers {
  private readonly pairs: Precedence
  private readonly edges: EdgeList
  /** The last session that each node was visible to. */
  private readonly visibleTo: Int32Array
  /** Whether every pair leads from a lower operation number to a higher one. */
  private readonly isAscending: boolean

  constructor(
    private readonly sessions: Sessions,
    private readonly type: Guarantee,
  ) {
    this.pairs = pairsOf(sessions, type)
    this.edges = edgesOf(this.pairs, new OrderConstraints())
    this.visibleTo = new Int32Array(sessions.size * 2).fill(NONE)
    this.isAscending =
      type === 'monotonic-writes' || sessions.source.every((from, read) => from < read)
  }

  /** Checks the reads of one session. */
  check(ops: Int32Array): Found {
    const { source, size, transactions } = this.sessions
    const order = new OrderConstraints()
    /** By key: the writes that became visible since its last read, plus the write that this read returned. */
    const fresh = new Map<number, number[]>()
    for (const read of ops) {
      const from = source[read]!
      if (from < 0 && from !== INITIAL) continue
      this.show(size + read, fresh)
      const key = transactions.key[read]!
      for (const write of fresh.get(key) ?? []) {
        if (from === INITIAL) return { findings: [this.unseen(read, write)], total: 1 }
        if (write !== from) order.add(write, from, read)
      }
      fresh.set(key, from === INITIAL ? [] : [from])
    }
    const ordered = order.from.subarray(0, order.length)
    // Fast path: if every edge leads to a higher operation number, there is no cycle.
    if (this.isAscending && ordered.every((from, at) => from < order.to[at]!))
      return { findings: [], total: 0 }
    return this.cycles(order)
  }

  /** Marks a node and all of its ancestors as visible to its session. */
  private show(node: number, fresh: Map<number, number[]>): void {
    const { previous, first, seen } = this.pairs
    const { size, transactions, session } = this.sessions
    const observer = session[node - size]!
    const open = [node]
    for (let one = open.pop(); one !== undefined; one = open.pop()) {
      if (one < 0 || this.visibleTo[one] === observer) continue
      this.visibleTo[one] = observer
      open.push(previous[one]!)
      for (let at = first[one]!; at < first[one + 1]!; at++) open.push(seen[at]!)
      if (one >= size) continue
      const known = fresh.get(transactions.key[one]!)
      if (known === undefined) fresh.set(transactions.key[one]!, [one])
      else known.push(one)
    }
  }

  /** Builds the finding for a read that returned the initial value although a write was visible to it. */
  private unseen(read: number, by: number): Finding {
    const steps = this.seenBy(read, by)
    return { type: this.type, ops: [read, by, ...listEndpoints(steps)], steps, read, by }
  }

  /** How a write became visible to a read. */
  private seenBy(read: number, write: number): readonly Step[] {
    return this.stepsAlong(
      findPath(this.pairs, write, this.sessions.size + read)!,
      new OrderConstraints(),
    )
  }

  /** Finds cycles in the guarantee's pairs combined with `order`, the constraints that a session's reads imply. */
  cycles(order: OrderConstraints): Found {
    const { edges } = this
    const known = edges.length
    for (let at = 0; at < order.length; at++) edges.add(order.from[at]!, order.to[at]!, IMPLIED)
    const { cycles, total } = findShortCycles(buildDigraph(edges), MAX_FINDINGS)
    edges.length = known
    const findings = cycles.map((cycle): Finding => {
      const steps = this.stepsAlong([...cycle, cycle[0]!], order)
      const reasons = steps
        .filter(({ relation }) => relation === IMPLIED)
        .flatMap(({ from, to, read }) => [to, read, ...listEndpoints(this.seenBy(read, from))])
      return { type: this.type, ops: [...listEndpoints(steps), ...reasons], steps }
    })
    return { findings, total }
  }

  /** Converts a path of graph nodes to steps between operations. */
  private stepsAlong(path: readonly number[], order: OrderConstraints): readonly Step[] {
    const { size } = this.sessions
    const steps: Step[] = []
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
