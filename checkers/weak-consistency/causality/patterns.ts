/**
 * The bad patterns of causal consistency (Bouajjani, Enea, Guerraoui and Hamza, POPL 2017, section 4). Let co, the
 * causal order, be the transitive closure of program order and reads-from. A history is causally consistent exactly
 * when it has none of these:
 * - CyclicCO: co has a cycle;
 * - ThinAirRead: a read of a value that was never written;
 * - WriteCOInitRead: a read of the initial value, with a write of its key before it in co;
 * - WriteCORead: a read from w1, with a write w2 of its key after w1 and before the read in co.
 *
 * Causal convergence adds CyclicCF (section 5): a cycle in the union of co and the conflict relation, which puts w2
 * before w1 if both write the same key and w2 precedes a read from w1 in co. A compare-and-set is a read and a write in
 * one.
 *
 * Example: one session writes x = 1 and then x = 2, and another reads 2 and then 1. The write of 2 lies between the
 * write of 1 and its read in co, which is WriteCORead.
 *
 * `CausalPast` computes the conflicts in O(n · sessions). A conflict that contradicts co is one of the two WriteCO
 * patterns.
 */
import { NONE } from '../../core/history/history.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { IMPLIED, WR } from '../../shared/relations.ts'
import { CausalPast } from './causal-past.ts'
import { MAX_FINDINGS, type SessionSearchResult, type SessionViolation } from './finding.ts'
import { OrderConstraints } from './implied.ts'
import {
  addOrderPairs,
  causalGraph,
  findCycles,
  findPath,
  INITIAL,
  listProofEdgesAlong,
  type ProofEdge,
} from './session-history.ts'
import { type RegisterSessions, THIN_AIR } from './sessions.ts'

/**
 * Finds violations of causal consistency. It also returns the write orderings that the reads imply (`conflicts`), which
 * are complete if there are no violations. O(n · sessions)
 * @throws LimitExceededError
 */
export const checkCausality = (
  sessions: RegisterSessions,
  meter: ResourceMeter,
): SessionSearchResult & { readonly conflicts: OrderConstraints } => {
  const held = meter.bytes
  const thinAir = findThinAirReads(sessions)
  const past = new CausalPast(sessions, causalGraph(sessions), meter, undefined, true)
  const cycles = past.visitAll() ? { cycles: [], total: 0 } : findCycles(sessions, new OrderConstraints(), MAX_FINDINGS)
  const { implied } = past
  /**
   * For each key: the first conflict that is a WriteCOInitRead (`initial`), and the first that is a WriteCORead
   * (`overwritten`).
   */
  const initial = new Map<number, number>()
  const overwritten = new Map<number, number>()
  for (let at = 0; at < implied.length; at++) {
    const [from, to] = [implied.from[at]!, implied.to[at]!]
    if (to !== INITIAL && !past.precedes(to, from)) continue
    const found = to === INITIAL ? initial : overwritten
    const key = sessions.transactions.key[implied.read[at]!]!
    if (!found.has(key)) found.set(key, at)
  }
  meter.bytes = held
  const shown = (type: SessionViolation['type'], found: ReadonlyMap<number, number>): readonly SessionViolation[] =>
    [...found.values()].slice(0, MAX_FINDINGS).map((at) => makeStaleReadFinding(sessions, type, implied, at))
  return {
    findings: [
      ...thinAir.findings,
      ...cycles.cycles.map((steps): SessionViolation => ({ type: 'cyclic-co', ops: listEndpoints(steps), steps })),
      ...shown('write-co-init-read', initial),
      ...shown('write-co-read', overwritten),
    ],
    total: thinAir.total + cycles.total + initial.size + overwritten.size,
    conflicts: implied,
  }
}

/**
 * Finds violations of causal convergence. O(n · sessions)
 * @param shown the maximum number of cycles to describe
 * @throws LimitExceededError
 */
export const checkConvergence = (
  sessions: RegisterSessions,
  meter: ResourceMeter,
  shown = MAX_FINDINGS,
): SessionSearchResult => {
  const { findings, total, conflicts } = checkCausality(sessions, meter)
  if (total > 0 || conflicts.length === 0) return { findings, total }
  meter.hold(conflicts.bytes)
  const found = findCycles(sessions, conflicts, shown)
  // Release the memory directly. `meter.hold` checks the limits and could throw, which would lose the cycles just
  // found.
  meter.bytes -= conflicts.bytes
  return {
    findings: found.cycles.map((steps) => ({
      type: 'cyclic-cf',
      ops: listEndpoints(withEdgeJustifications(sessions, steps, conflicts, [0])),
      steps,
    })),
    total: found.total,
  }
}

/** Finds reads of values that were never written, and reports the first such read of each key. */
export const findThinAirReads = ({ source, transactions: { key }, size }: RegisterSessions): SessionSearchResult => {
  const found = new Map<number, number>()
  for (let op = 0; op < size; op++) if (source[op] === THIN_AIR && !found.has(key[op]!)) found.set(key[op]!, op)
  const findings = [...found.values()]
    .slice(0, MAX_FINDINGS)
    .map((op): SessionViolation => ({ type: 'thin-air-read', ops: [op], steps: [], read: op }))
  return { findings, total: found.size }
}

/** Builds the finding for a read that should have seen a later write. */
const makeStaleReadFinding = (
  sessions: RegisterSessions,
  type: SessionViolation['type'],
  { from, to, read: reads }: OrderConstraints,
  at: number,
): SessionViolation => {
  const [by, source, read] = [from[at]!, to[at]!, reads[at]!]
  const none = new OrderConstraints()
  const steps = [
    ...(source === INITIAL ? [] : findShortestProofPath(sessions, none, source, by)),
    ...findShortestProofPath(sessions, none, by, read),
  ]
  return { type, ops: [read, by, ...listEndpoints(steps)], steps, read, by }
}

export const listEndpoints = (steps: readonly ProofEdge[]): number[] => steps.flatMap(({ from, to }) => [from, to])

/** A shortest path along program order, reads-from and the constraints in `pairs`. O(n) */
export const findShortestProofPath = (
  sessions: RegisterSessions,
  pairs: OrderConstraints,
  from: number,
  to: number,
): readonly ProofEdge[] =>
  listProofEdgesAlong(sessions, pairs, findPath(addOrderPairs(causalGraph(sessions), pairs), from, to)!)

/**
 * Extends a proof with the justification of each implied edge: the path by which the reader had seen the earlier write.
 * @param roundStarts the number of constraints at the start of each round; a constraint may depend only on earlier
 * rounds
 */
export const withEdgeJustifications = (
  sessions: RegisterSessions,
  steps: readonly ProofEdge[],
  pairs: OrderConstraints,
  roundStarts: readonly number[],
): readonly ProofEdge[] => {
  const needed = [...steps]
  const shown = new Set<number>()
  for (const { from, to, relation, read } of needed) {
    if (relation !== IMPLIED) continue
    let pair = 0
    while (pairs.from[pair] !== from || pairs.to[pair] !== to || pairs.read[pair] !== read) pair++
    if (shown.has(pair)) continue
    shown.add(pair)
    const known = pairs.prefix(roundStarts.findLast((length) => length <= pair)!)
    needed.push({ from: to, to: read, relation: WR, read: NONE })
    needed.push(...findShortestProofPath(sessions, known, from, read))
  }
  return needed
}
