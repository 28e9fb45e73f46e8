/**
 * Brute-force test oracles for register histories: causal consistency (CC), causal memory (CM), causal convergence (CCv),
 * PRAM and consistent prefix.
 *
 * The causal oracles try every partial order that contains program order. A history is valid if, in some such order, the
 * causal past of each operation explains the value that it observed. Values may repeat. Each indeterminate operation is
 * tried both as applied and as not applied.
 *
 * Example: process 0 writes x=1 and reads 2, while process 1 writes x=2 and reads 1. CC and CM hold, because each process
 * may order the two writes differently. CCv does not, because it requires one order for all processes.
 *
 * The search is exponential, and is practical up to about six operations. CC, CM and CCv are defined in Bouajjani et al.,
 * "On Verifying Causal Consistency" (POPL 2017).
 */
import type { History } from '../core/history/history.ts'
import { type Primitive, primitive } from '../core/model.ts'
import casRegister from '../models/cas-register.ts'
import { toModelOperation } from './histories.ts'

export interface Op {
  readonly process: number
  readonly key: unknown
  readonly observed?: Primitive
  readonly installed?: Primitive
  readonly differs?: Primitive
}

/** Lists the operations that took effect, in invocation order, once for each subset of the indeterminate operations. */
export const choices = (history: History): Op[][] => {
  let all: Op[][] = [[]]
  for (const operation of history.operations()) {
    const { invoke, outcome } = operation
    const op = toModelOperation(casRegister, operation)
    if (op === undefined) continue
    const one: Op = {
      process: invoke.process as number,
      key: invoke.key,
      ...(op.f === 'read' ? { observed: op.value } : {}),
      ...(op.f === 'write' ? { installed: op.value } : {}),
      ...(op.f === 'cas' ? { observed: op.from, installed: op.to } : {}),
      ...(op.f === 'differs' ? { differs: op.from } : {}),
    }
    const happened = all.map((ops) => [...ops, one])
    all = outcome === 'info' ? [...all, ...happened] : happened
  }
  return all
}

const nothing = primitive(null)
/** Whether an operation may have observed the value. */
export const observes = ({ observed, differs }: Op, value: Primitive): boolean =>
  (observed === undefined || observed === value) && (differs === undefined || differs !== value)

const before = (ops: readonly Op[], a: number, b: number): boolean =>
  a < b && ops[a]!.process === ops[b]!.process

/**
 * Whether the operations in the bit set `set` have a total order that respects `precedes`, and in which each operation
 * selected by `asked` observes the last write to its key.
 */
const someOrder = (
  ops: readonly Op[],
  set: number,
  precedes: (a: number, b: number) => boolean,
  asked: (op: number) => boolean,
): boolean => {
  const go = (left: number, state: ReadonlyMap<unknown, Primitive>): boolean => {
    if (left === 0) return true
    return ops.some((op, at) => {
      if ((left & (1 << at)) === 0) return false
      if (ops.some((_, other) => (left & (1 << other)) !== 0 && precedes(other, at))) return false
      if (asked(at) && !observes(op, state.get(op.key) ?? nothing)) return false
      const after = op.installed === undefined ? state : new Map(state).set(op.key, op.installed)
      return go(left & ~(1 << at), after)
    })
  }
  return go(set, new Map())
}

/**
 * Whether the causal past of `op` explains what it observed. `past` holds one bit set per operation; `order` lists the
 * operations placed so far.
 */
type Explained = (
  ops: readonly Op[],
  op: number,
  past: readonly number[],
  order: readonly number[],
) => boolean

/**
 * Whether some causal order (a strict partial order that contains program order) explains every operation. Places the
 * operations one by one, and tries each transitively closed set of placed operations as the causal past of the next.
 */
const someCausalOrder = (ops: readonly Op[], explained: Explained): boolean => {
  const place = (order: readonly number[], past: readonly number[], placed: number): boolean => {
    if (order.length === ops.length) return true
    return ops.some((_, op) => {
      if ((placed & (1 << op)) !== 0) return false
      let own = 0
      for (let other = 0; other < op; other++) if (before(ops, other, op)) own |= 1 << other
      if ((own & placed) !== own) return false
      for (let set = placed; ; set = (set - 1) & placed) {
        const closed = order.every((at) => (set & (1 << at)) === 0 || (past[at]! & ~set) === 0)
        if (closed && (set & own) === own) {
          const pasts = past.with(op, set)
          const next = [...order, op]
          if (explained(ops, op, pasts, next) && place(next, pasts, placed | (1 << op))) return true
        }
        if (set === 0) return false
      }
    })
  }
  return place([], new Array<number>(ops.length).fill(0), 0)
}

const inPast =
  (past: readonly number[]) =>
  (a: number, b: number): boolean =>
    (past[b]! & (1 << a)) !== 0

/** CC: some order of its causal past explains the operation. */
const explainedAlone: Explained = (ops, op, past) =>
  someOrder(ops, past[op]! | (1 << op), inPast(past), (at) => at === op)

/** CM: some order of its causal past explains the operation and those before it in its session. */
const explainedInMemory: Explained = (ops, op, past) =>
  someOrder(ops, past[op]! | (1 << op), inPast(past), (at) => at === op || before(ops, at, op))

/** CCv: the operation observes the last write in its causal past, by one total order that all operations share. */
const explainedByAll: Explained = (ops, op, past, order) => {
  let value = nothing
  for (const at of order) {
    const { key, installed } = ops[at]!
    if (inPast(past)(at, op) && key === ops[op]!.key && installed !== undefined) value = installed
  }
  return observes(ops[op]!, value)
}

const level =
  (explained: Explained) =>
  (history: History): boolean =>
    choices(history).some((ops) => someCausalOrder(ops, explained))

export const causal = level(explainedAlone)
export const causalMemory = level(explainedInMemory)
export const causalConvergence = level(explainedByAll)

/** PRAM: for each session, some order of all writes and its own reads respects program order and explains those reads. */
export const pram = (history: History): boolean =>
  choices(history).some((ops) =>
    ops.every(({ process }) => {
      const own = (at: number): boolean => ops[at]!.process === process
      const set = ops.reduce(
        (all, op, at) => (own(at) || op.installed !== undefined ? all | (1 << at) : all),
        0,
      )
      return someOrder(ops, set, (a, b) => before(ops, a, b), own)
    }),
  )

/**
 * Consistent prefix: the writes have one total order that respects program order, and in which each compare-and-set observes
 * the preceding value. The reads of each session observe prefixes of that order that never shrink.
 */
export const consistentPrefix = (history: History): boolean =>
  choices(history).some((ops) => {
    const writes = ops.flatMap(({ installed }, at) => (installed === undefined ? [] : [at]))
    return permutations(writes).some((order) => {
      if (order.some((b, at) => order.slice(at).some((a) => before(ops, a, b)))) return false
      const value = (key: unknown, length: number): Primitive => {
        const last = order.slice(0, length).findLast((at) => ops[at]!.key === key)
        return last === undefined ? nothing : ops[last]!.installed!
      }
      if (order.some((op, at) => !observes(ops[op]!, value(ops[op]!.key, at)))) return false
      const least = new Map<number, number>()
      return ops.every((op) => {
        if (op.installed !== undefined) return true
        let length = least.get(op.process) ?? 0
        while (length <= order.length && !observes(op, value(op.key, length))) length++
        least.set(op.process, length)
        return length <= order.length
      })
    })
  })

/** All permutations of a list. */
export const permutations = (all: readonly number[]): number[][] =>
  all.length === 0
    ? [[]]
    : all.flatMap((one) =>
        permutations(all.filter((other) => other !== one)).map((rest) => [one, ...rest]),
      )
