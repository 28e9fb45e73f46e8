/**
 * A brute-force test oracle for the four session guarantees (Terry et al. 1994).
 *
 * It tries every assignment of reads to the writes that they may have observed. Then, for each session, it tries every
 * order of the writes and every set of visible writes per read. A read must return the last visible write to its key.
 *
 * Example: a session writes x=1 and then reads the initial value. This violates read-your-writes, which makes the write
 * visible, but not monotonic reads. The search is exponential, and is practical up to about six operations.
 */
import type { History } from '../core/history/history.ts'
import type { Primitive } from '../core/model.ts'
import { canObserve, listAppliedSubsets, listPermutations, type RegisterAccess } from './causal-oracle.ts'

/**
 * The operations, with a guess at which write each one read from. `source` holds the index of that write for each
 * operation: -1 if it read the initial value, and undefined if it reads nothing.
 */
interface ReadsFrom {
  readonly ops: readonly RegisterAccess[]
  readonly source: readonly (number | undefined)[]
}

/** The constraints that a guarantee puts on the write order and on the sets of visible writes. */
interface Guarantee {
  /** Whether a write stays visible to a session once one of the session's reads has seen it. */
  readonly monotonic: boolean
  /** Whether a read sees the earlier writes of its own session. */
  readonly own: boolean
  /** Whether `session` must order write `a` before write `b`, and see `a` whenever it sees `b`. */
  readonly paired: (readsFrom: ReadsFrom, a: number, b: number, session: number) => boolean
}

const sameSession = (ops: readonly RegisterAccess[], a: number, b: number): boolean =>
  ops[a]!.process === ops[b]!.process

const writes = ({ installed }: RegisterAccess): boolean => installed !== undefined

/** Whether a session read write `a` and then wrote `b`, possibly in one compare-and-set. */
const readThenWrote = ({ ops, source }: ReadsFrom, a: number, b: number): boolean =>
  writes(ops[b]!) && ops.some((_, r) => r <= b && sameSession(ops, r, b) && source[r] === a)

const wroteThenWrote = ({ ops }: ReadsFrom, a: number, b: number): boolean =>
  a < b && sameSession(ops, a, b) && writes(ops[a]!) && writes(ops[b]!)

const guarantees = {
  'monotonic-reads': { monotonic: true, own: false, paired: () => false },
  'monotonic-writes': { monotonic: true, own: false, paired: wroteThenWrote },
  'writes-follow-reads': { monotonic: true, own: false, paired: readThenWrote },
  // For read-your-writes, `paired` constrains only the order of the writes, not their visibility.
  'read-your-writes': {
    monotonic: false,
    own: true,
    paired: (readsFrom, a, b, session) =>
      readsFrom.ops[b]!.process === session && (wroteThenWrote(readsFrom, a, b) || readThenWrote(readsFrom, a, b)),
  },
} satisfies Record<string, Guarantee>

/** Returns an oracle that decides whether a register history satisfies the named session guarantee. */
export const createSessionOracle =
  (name: keyof typeof guarantees) =>
  (history: History): boolean =>
    listAppliedSubsets(history).some((ops) =>
      listReadSources(ops).some((source) => {
        const processes = [...new Set(ops.map(({ process }) => process))]
        return processes.every((session) => satisfiesGuarantee({ ops, source }, session, guarantees[name]))
      }),
    )

const listReadSources = (ops: readonly RegisterAccess[]): (number | undefined)[][] =>
  ops.reduce<(number | undefined)[][]>(
    (all, op, at) => {
      if (op.observed === undefined && op.differs === undefined) return all.map((one) => [...one, undefined])
      const from = ops.flatMap(({ key, installed }, other) =>
        other !== at && key === op.key && installed !== undefined && canObserve(op, installed) ? [other] : [],
      )
      const initial: Primitive = null
      if (canObserve(op, initial)) from.push(-1)
      return all.flatMap((one) => from.map((source) => [...one, source]))
    },
    [[]],
  )

const satisfiesGuarantee = (readsFrom: ReadsFrom, session: number, guarantee: Guarantee): boolean => {
  const { ops } = readsFrom
  const all = ops.flatMap((op, at) => (writes(op) ? [at] : []))
  return listPermutations(all).some((order) => {
    const pairs = all.flatMap((a) =>
      all.flatMap((b) => (guarantee.paired(readsFrom, a, b, session) ? [[a, b] as const] : [])),
    )
    if (pairs.some(([a, b]) => order.indexOf(a) >= order.indexOf(b))) return false
    const reads = ops.flatMap(({ process }, at) =>
      process === session && readsFrom.source[at] !== undefined ? [at] : [],
    )
    return hasVisibleSets(readsFrom, guarantee, order, pairs, reads, 0)
  })
}

/**
 * Whether each of `reads` can be given a set of visible writes in which its source is the last write to its key. The
 * first read must see every write in the bit set `required`.
 */
const hasVisibleSets = (
  readsFrom: ReadsFrom,
  guarantee: Guarantee,
  order: readonly number[],
  pairs: readonly (readonly [number, number])[],
  reads: readonly number[],
  required: number,
): boolean => {
  const [read, ...later] = reads
  if (read === undefined) return true
  const { ops, source } = readsFrom
  for (let set = 0; set < 1 << ops.length; set++) {
    if ((set & required) !== required) continue
    if (ops.some((op, at) => has(set, at) && !writes(op))) continue
    const closed = guarantee.own || pairs.every(([a, b]) => !has(set, b) || has(set, a))
    const own = ops.every(
      (op, at) => !guarantee.own || at >= read || !writes(op) || !sameSession(ops, at, read) || has(set, at),
    )
    const last = order.findLast((at) => has(set, at) && ops[at]!.key === ops[read]!.key) ?? -1
    if (!closed || !own || last !== source[read]) continue
    if (hasVisibleSets(readsFrom, guarantee, order, pairs, later, guarantee.monotonic ? set : 0)) return true
  }
  return false
}

const has = (set: number, at: number): boolean => (set & (1 << at)) !== 0
