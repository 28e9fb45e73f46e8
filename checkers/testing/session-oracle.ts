/**
 * A brute-force test oracle for the four session guarantees (Terry et al. 1994).
 *
 * It tries every assignment of reads to the writes that they may have observed. Then, for each session, it tries every order
 * of the writes and every set of visible writes per read. A read must return the last visible write to its key.
 *
 * Example: a session writes x=1 and then reads the initial value. This violates read-your-writes, which makes the write
 * visible, but not monotonic reads. The search is exponential, and is practical up to about six operations.
 */
import type { History } from '../core/history/history.ts'
import type { Primitive } from '../core/model.ts'
import { choices, type Op, observes, permutations } from './causal-oracle.ts'

/** `source` holds the index of the write that each operation observed: -1 for the initial value, undefined for a plain write. */
interface Explained {
  readonly ops: readonly Op[]
  readonly source: readonly (number | undefined)[]
}

/** The constraints that a guarantee puts on the write order and on the sets of visible writes. */
interface Guarantee {
  /** Whether a write that is visible to a read stays visible to the session's later reads. */
  readonly monotonic: boolean
  /** Whether a read sees the earlier writes of its own session. */
  readonly own: boolean
  /** Whether `session` must order write `a` before write `b`, and see `a` whenever it sees `b`. */
  readonly paired: (explained: Explained, a: number, b: number, session: number) => boolean
}

const sameSession = (ops: readonly Op[], a: number, b: number): boolean =>
  ops[a]!.process === ops[b]!.process

const writes = ({ installed }: Op): boolean => installed !== undefined

/** Whether a session read write `a` and then wrote `b`, possibly in one compare-and-set. */
const readThenWrote = ({ ops, source }: Explained, a: number, b: number): boolean =>
  writes(ops[b]!) && ops.some((_, r) => r <= b && sameSession(ops, r, b) && source[r] === a)

const wroteThenWrote = ({ ops }: Explained, a: number, b: number): boolean =>
  a < b && sameSession(ops, a, b) && writes(ops[a]!) && writes(ops[b]!)

const guarantees = {
  'monotonic-reads': { monotonic: true, own: false, paired: () => false },
  'monotonic-writes': { monotonic: true, own: false, paired: wroteThenWrote },
  'writes-follow-reads': { monotonic: true, own: false, paired: readThenWrote },
  // Here the pairs constrain only the write order, not visibility.
  'read-your-writes': {
    monotonic: false,
    own: true,
    paired: (explained, a, b, session) =>
      explained.ops[b]!.process === session &&
      (wroteThenWrote(explained, a, b) || readThenWrote(explained, a, b)),
  },
} satisfies Record<string, Guarantee>

/** Returns the oracle for one guarantee, on register histories. */
export const guaranteed =
  (name: keyof typeof guarantees) =>
  (history: History): boolean =>
    choices(history).some((ops) =>
      sources(ops).some((source) => {
        const processes = [...new Set(ops.map(({ process }) => process))]
        return processes.every((session) => explains({ ops, source }, session, guarantees[name]))
      }),
    )

const sources = (ops: readonly Op[]): (number | undefined)[][] =>
  ops.reduce<(number | undefined)[][]>(
    (all, op, at) => {
      if (op.observed === undefined && op.differs === undefined)
        return all.map((one) => [...one, undefined])
      const from = ops.flatMap(({ key, installed }, other) =>
        other !== at && key === op.key && installed !== undefined && observes(op, installed)
          ? [other]
          : [],
      )
      const initial: Primitive = null
      if (observes(op, initial)) from.push(-1)
      return all.flatMap((one) => from.map((source) => [...one, source]))
    },
    [[]],
  )

const explains = (explained: Explained, session: number, guarantee: Guarantee): boolean => {
  const { ops } = explained
  const all = ops.flatMap((op, at) => (writes(op) ? [at] : []))
  return permutations(all).some((order) => {
    const pairs = all.flatMap((a) =>
      all.flatMap((b) => (guarantee.paired(explained, a, b, session) ? [[a, b] as const] : [])),
    )
    if (pairs.some(([a, b]) => order.indexOf(a) >= order.indexOf(b))) return false
    const reads = ops.flatMap(({ process }, at) =>
      process === session && explained.source[at] !== undefined ? [at] : [],
    )
    return visible(explained, guarantee, order, pairs, reads, 0)
  })
}

/** Whether some set of visible writes explains each read. The first read must see every write in the bit set `least`. */
const visible = (
  explained: Explained,
  guarantee: Guarantee,
  order: readonly number[],
  pairs: readonly (readonly [number, number])[],
  reads: readonly number[],
  least: number,
): boolean => {
  const [read, ...later] = reads
  if (read === undefined) return true
  const { ops, source } = explained
  for (let set = 0; set < 1 << ops.length; set++) {
    if ((set & least) !== least) continue
    if (ops.some((op, at) => has(set, at) && !writes(op))) continue
    const closed = guarantee.own || pairs.every(([a, b]) => !has(set, b) || has(set, a))
    const own = ops.every(
      (op, at) =>
        !guarantee.own || at >= read || !writes(op) || !sameSession(ops, at, read) || has(set, at),
    )
    const last = order.findLast((at) => has(set, at) && ops[at]!.key === ops[read]!.key) ?? -1
    if (!closed || !own || last !== source[read]) continue
    if (visible(explained, guarantee, order, pairs, later, guarantee.monotonic ? set : 0))
      return true
  }
  return false
}

const has = (set: number, at: number): boolean => (set & (1 << at)) !== 0
