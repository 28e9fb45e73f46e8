/**
 * Decides causal memory and PRAM: whether each session has one order of the writes that explains all of its reads. For
 * causal memory (Ahamad et al. 1995) the order must extend the program order and reads-from of all sessions; for PRAM
 * (Lipton and Sandberg 1988), only their program order.
 *
 * If a write w precedes a read that returned another write w' of the same key, then w must also precede w'. Such
 * constraints are added in rounds until a fixed point is reached (the relation HB of Bouajjani et al., POPL 2017,
 * section 5). An order exists exactly when the result has no cycle and no write precedes a read of its key's initial
 * value; docs/concepts/algorithms.md has the proof.
 *
 * Example: A writes x = 1. B writes x = 2, reads 1, then reads 2. B's first read puts 2 before 1, and its second read
 * puts 1 before 2: a cycle.
 *
 * Each round costs O(n · sessions), and a few rounds usually suffice.
 */
import { NONE } from '../../core/history/history.ts'
import { type ResourceMeter, searchKeepingViolations } from '../../shared/limits.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { CausalPast } from './causal-past.ts'
import { MAX_FINDINGS, type SessionSearchResult, type SessionViolation } from './finding.ts'
import { OrderConstraints } from './implied.ts'
import { LastWrites } from './last-writes.ts'
import {
  checkCausality,
  findShortestProofPath,
  findThinAirReads,
  listEndpoints,
  withEdgeJustifications,
} from './patterns.ts'
import { addOrderPairs, causalGraph, findCycles, INITIAL } from './session-history.ts'
import { isWrite, type RegisterSessions } from './sessions.ts'

/** The maximum number of rounds spent looking for a single order that serves all sessions. */
const MAX_FAST_PATH_ROUNDS = 8

/** Finds violations of causal memory. @throws LimitExceededError */
export const checkCausalMemory = (sessions: RegisterSessions, meter: ResourceMeter): SessionSearchResult => {
  const { findings, total } = checkCausality(sessions, meter)
  if (total > 0) return { findings, total }
  return checkEachSession(sessions, () => sessions, 'cyclic-hb', 'write-hb-init-read', meter)
}

/** Finds violations of PRAM. @throws LimitExceededError */
export const checkPram = (sessions: RegisterSessions, meter: ResourceMeter): SessionSearchResult => {
  const thinAir = findThinAirReads(sessions)
  if (thinAir.total > 0) return thinAir
  return checkEachSession(sessions, makeSessionViews(sessions), 'pram', 'pram', meter)
}

/** Returns a function that restricts the history to one session's operations and the other sessions' writes. */
const makeSessionViews = (sessions: RegisterSessions): ((own: number) => RegisterSessions) => {
  const { size, session } = sessions
  const { offset, items } = bucketSort(session, sessions.sessions)
  const happened = new Uint8Array(size)
  const previous = new Int32Array(size).fill(NONE)
  const last = new Int32Array(sessions.sessions).fill(NONE)
  for (let op = 0; op < size; op++) {
    if (!isWrite(sessions, op)) continue
    happened[op] = 1
    previous[op] = last[session[op]!]!
    last[session[op]!] = op
  }
  return (own) => {
    const source = new Int32Array(size).fill(NONE)
    const seen = { ...sessions, source, happened: happened.slice(), previous: previous.slice() }
    for (const op of items.subarray(offset[own], offset[own + 1])) {
      source[op] = sessions.source[op]!
      seen.happened[op] = 1
      seen.previous[op] = sessions.previous[op]!
    }
    return seen
  }
}

const checkEachSession = (
  sessions: RegisterSessions,
  seenBy: (session: number) => RegisterSessions,
  cyclic: SessionViolation['type'],
  initial: SessionViolation['type'],
  meter: ResourceMeter,
): SessionSearchResult => {
  const findings: SessionViolation[] = []
  // Fast path: look for one order that explains the reads of all sessions at once. Every sequentially consistent
  // history has one.
  const writes = new LastWrites(sessions)
  if (addConstraintsToFixedPoint(sessions, undefined, MAX_FAST_PATH_ROUNDS, writes, meter) === 'explained')
    return { findings, total: 0 }
  const search = (): void => {
    for (let session = 0; session < sessions.sessions && findings.length < MAX_FINDINGS; session++) {
      const own = seenBy(session)
      const found = addConstraintsToFixedPoint(own, session, Number.POSITIVE_INFINITY, writes, meter)
      if (typeof found === 'string') continue
      const { pairs, begun, read, by } = found
      const steps =
        read === undefined ? findCycles(own, pairs, 1).cycles[0]! : findShortestProofPath(own, pairs, by!, read)
      findings.push({
        type: read === undefined ? cyclic : initial,
        ops: listEndpoints(withEdgeJustifications(own, steps, pairs, begun)),
        steps,
        ...(read === undefined ? {} : { read, by: by! }),
      })
    }
  }
  searchKeepingViolations(search, () => findings.length > 0)
  return { findings, total: findings.length }
}

/**
 * The evidence that no order explains the reads. Either `pairs` contains a cycle, or the write `by` precedes `read`, a
 * read of the initial value.
 */
interface Unexplained {
  readonly pairs: OrderConstraints
  /** The number of constraints at the start of each round. */
  readonly begun: readonly number[]
  readonly read?: number
  readonly by?: number
}

/**
 * Adds the write orderings that the reads imply, in rounds, until nothing changes or a contradiction appears.
 * @param observer the session whose reads must be explained; undefined for all sessions
 */
const addConstraintsToFixedPoint = (
  sessions: RegisterSessions,
  observer: number | undefined,
  rounds: number,
  writes: LastWrites,
  meter: ResourceMeter,
): 'explained' | 'undecided' | Unexplained => {
  const held = meter.bytes
  const pairs = new OrderConstraints()
  const begun: number[] = []
  for (let round = 0; round < rounds; round++) {
    begun.push(pairs.length)
    meter.bytes = held
    meter.hold(pairs.bytes + (sessions.size * 2 + pairs.length) * 4)
    const precedence = addOrderPairs(causalGraph(sessions), pairs)
    const past = new CausalPast(sessions, precedence, meter, observer, false, writes)
    const isAcyclic = past.visitAll()
    meter.bytes = held
    if (!isAcyclic) return { pairs, begun }
    const { length, from, to, read } = past.implied
    if (length === 0) return 'explained'
    const at = to.subarray(0, length).indexOf(INITIAL)
    if (at !== -1) return { pairs, begun, read: read[at]!, by: from[at]! }
    pairs.addAll(past.implied)
  }
  return 'undecided'
}
