/**
 * Causal memory and PRAM: one order of the writes for each session that explains all its reads together. For
 * causal memory (Ahamad et al. 1995) the order holds program order and reads-from of all sessions, for PRAM
 * (Lipton and Sandberg 1988) only program order.
 *
 * Where a write stands before a read of another write of its key, it stands before that write as well. Such pairs
 * are added until there are no more (the relation HB of Bouajjani et al., POPL 2017, section 5). There is an order
 * exactly when that ends without a cycle, and without a write before a read of the initial value;
 * docs/algorithms.md has the proof. Each round costs O(n · sessions); few rounds are the rule.
 */
import { NONE } from '../../core/history/history.ts'
import { keepingViolations, type Meter } from '../../shared/limits.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { CausalPast } from './causal-past.ts'
import { type Finding, type Found, most } from './finding.ts'
import { Implied } from './implied.ts'
import { LastWrites } from './last-writes.ts'
import { checkCausality, endsOf, findThinAir, stepsFrom, withReasons } from './patterns.ts'
import { findCycles, INITIAL, orderOfReads, withPairs } from './session-history.ts'
import { isWrite, type Sessions } from './sessions.ts'

/** Rounds after which one order for all sessions is given up. */
const ROUNDS_FOR_ALL = 8

/** Violations of causal memory. @throws OutOfLimits */
export const checkCausalMemory = (sessions: Sessions, meter: Meter): Found => {
  const { findings, total } = checkCausality(sessions, meter)
  if (total > 0) return { findings, total }
  return checkEachSession(sessions, () => sessions, 'cyclic-hb', 'write-hb-init-read', meter)
}

/** Violations of PRAM. Causal memory implies it. @throws OutOfLimits */
export const checkPram = (sessions: Sessions, meter: Meter): Found => {
  const thin = findThinAir(sessions)
  if (thin.total > 0) return thin
  return checkEachSession(sessions, readsOfOneSession(sessions), 'pram', 'pram', meter)
}

/** The operations of one session and the writes of the others. */
const readsOfOneSession = (sessions: Sessions): ((own: number) => Sessions) => {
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
  sessions: Sessions,
  seenBy: (session: number) => Sessions,
  cyclic: Finding['type'],
  initial: Finding['type'],
  meter: Meter,
): Found => {
  const findings: Finding[] = []
  // One order that explains the reads of all is one for each; sequentially consistent histories have it.
  const writes = new LastWrites(sessions)
  if (explain(sessions, undefined, ROUNDS_FOR_ALL, writes, meter) === 'explained')
    return { findings, total: 0 }
  const search = (): void => {
    for (let session = 0; session < sessions.sessions && findings.length < most; session++) {
      const own = seenBy(session)
      const found = explain(own, session, Number.POSITIVE_INFINITY, writes, meter)
      if (typeof found === 'string') continue
      const { pairs, begun, read, by } = found
      const steps =
        read === undefined ? findCycles(own, pairs, 1).cycles[0]! : stepsFrom(own, pairs, by!, read)
      findings.push({
        type: read === undefined ? cyclic : initial,
        ops: endsOf(withReasons(own, steps, pairs, begun)),
        steps,
        ...(read === undefined ? {} : { read, by: by! }),
      })
    }
  }
  keepingViolations(search, () => findings.length > 0)
  return { findings, total: findings.length }
}

/** Why no order explains the reads: a cycle of the relation and the pairs, or a write before a read of the initial value. */
interface Unexplained {
  readonly pairs: Implied
  /** How many pairs there were when each round began. */
  readonly begun: readonly number[]
  readonly read?: number
  readonly by?: number
}

/** @param observer the session whose reads must be explained, if not those of all */
const explain = (
  sessions: Sessions,
  observer: number | undefined,
  rounds: number,
  writes: LastWrites,
  meter: Meter,
): 'explained' | 'undecided' | Unexplained => {
  const held = meter.bytes
  const pairs = new Implied()
  const begun: number[] = []
  for (let round = 0; round < rounds; round++) {
    begun.push(pairs.length)
    meter.bytes = held
    meter.hold(pairs.bytes + (sessions.size * 2 + pairs.length) * 4)
    const precedence = withPairs(orderOfReads(sessions), pairs)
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
