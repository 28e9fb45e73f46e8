/**
 * Brute-force test oracles for register histories: causal consistency (CC), causal memory (CM), causal convergence
 * (CCv), PRAM and consistent prefix.
 *
 * The causal oracles try every partial order that contains program order. A history is valid if, in some such order,
 * the causal past of each operation explains the value that it observed. Values may repeat. Each indeterminate
 * operation is tried both as applied and as not applied.
 *
 * Example: process 0 writes x=1 and reads 2, while process 1 writes x=2 and reads 1. CC and CM hold, because each
 * process may order the two writes differently. CCv does not, because it requires one order for all processes.
 *
 * The search is exponential, and is practical up to about six operations. CC, CM and CCv are defined in Bouajjani et
 * al., "On Verifying Causal Consistency" (POPL 2017).
 */
import type { History } from '../core/history/history.ts'
import { type Primitive, primitive } from '../core/model.ts'
import casRegister from '../models/cas-register.ts'
import { toModelOperation } from './histories.ts'

export interface RegisterAccess {
  readonly process: number
  readonly key: unknown
  readonly observed?: Primitive
  readonly installed?: Primitive
  readonly differs?: Primitive
}

/**
 * Lists every possible set of operations that took effect. Each set has the completed operations and some subset of the
 * indeterminate ones, in invocation order.
 */
export const listAppliedSubsets = (history: History): RegisterAccess[][] => {
  let all: RegisterAccess[][] = [[]]
  for (const operation of history.operations()) {
    const { invoke, outcome } = operation
    const op = toModelOperation(casRegister, operation)
    if (op === undefined) continue
    const one: RegisterAccess = {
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
/** Whether the result of an operation is consistent with the register holding `value`. */
export const canObserve = ({ observed, differs }: RegisterAccess, value: Primitive): boolean =>
  (observed === undefined || observed === value) && (differs === undefined || differs !== value)

const isInProgramOrder = (ops: readonly RegisterAccess[], a: number, b: number): boolean =>
  a < b && ops[a]!.process === ops[b]!.process

/**
 * Searches for a total order of the operations in the bit set `set`. The order must respect `precedes`, and each
 * operation selected by `isChecked` must observe the last write to its key.
 */
const hasLegalOrder = (
  ops: readonly RegisterAccess[],
  set: number,
  precedes: (a: number, b: number) => boolean,
  isChecked: (op: number) => boolean,
): boolean => {
  const search = (left: number, state: ReadonlyMap<unknown, Primitive>): boolean => {
    if (left === 0) return true
    return ops.some((op, at) => {
      if ((left & (1 << at)) === 0) return false
      if (ops.some((_, other) => (left & (1 << other)) !== 0 && precedes(other, at))) return false
      if (isChecked(at) && !canObserve(op, state.get(op.key) ?? nothing)) return false
      const after = op.installed === undefined ? state : new Map(state).set(op.key, op.installed)
      return search(left & ~(1 << at), after)
    })
  }
  return search(set, new Map())
}

/**
 * Decides whether the value that `op` observed is consistent with its causal past. `past` holds the causal past of each
 * operation as a bit set. `order` lists the operations that the search has ordered so far.
 */
type ResultCheck = (
  ops: readonly RegisterAccess[],
  op: number,
  past: readonly number[],
  order: readonly number[],
) => boolean

/**
 * Whether some causal order (a strict partial order that contains program order) explains every operation. Places the
 * operations one by one, and tries each transitively closed set of placed operations as the causal past of the next.
 */
const hasCausalOrder = (ops: readonly RegisterAccess[], isLegal: ResultCheck): boolean => {
  const extendOrder = (order: readonly number[], past: readonly number[], placed: number): boolean => {
    if (order.length === ops.length) return true
    return ops.some((_, op) => {
      if ((placed & (1 << op)) !== 0) return false
      let own = 0
      for (let other = 0; other < op; other++) if (isInProgramOrder(ops, other, op)) own |= 1 << other
      if ((own & placed) !== own) return false
      for (let set = placed; ; set = (set - 1) & placed) {
        const closed = order.every((at) => (set & (1 << at)) === 0 || (past[at]! & ~set) === 0)
        if (closed && (set & own) === own) {
          const pasts = past.with(op, set)
          const next = [...order, op]
          if (isLegal(ops, op, pasts, next) && extendOrder(next, pasts, placed | (1 << op))) return true
        }
        if (set === 0) return false
      }
    })
  }
  return extendOrder([], new Array<number>(ops.length).fill(0), 0)
}

const inPast =
  (past: readonly number[]) =>
  (a: number, b: number): boolean =>
    (past[b]! & (1 << a)) !== 0

/** Causal consistency (CC): the operation's result must be legal in some order of its causal past. */
const isLegalUnderCC: ResultCheck = (ops, op, past) =>
  hasLegalOrder(ops, past[op]! | (1 << op), inPast(past), (at) => at === op)

/**
 * Causal memory (CM): in some order of the causal past, the results of the operation and of its session so far must be
 * legal.
 */
const isLegalUnderCM: ResultCheck = (ops, op, past) =>
  hasLegalOrder(ops, past[op]! | (1 << op), inPast(past), (at) => at === op || isInProgramOrder(ops, at, op))

/**
 * Causal convergence (CCv): the operation must observe the last write in its causal past. All operations share one
 * total order.
 */
const isLegalUnderCCv: ResultCheck = (ops, op, past, order) => {
  let value = nothing
  for (const at of order) {
    const { key, installed } = ops[at]!
    if (inPast(past)(at, op) && key === ops[op]!.key && installed !== undefined) value = installed
  }
  return canObserve(ops[op]!, value)
}

const createOracle =
  (isLegal: ResultCheck) =>
  (history: History): boolean =>
    listAppliedSubsets(history).some((ops) => hasCausalOrder(ops, isLegal))

export const isCausallyConsistent = createOracle(isLegalUnderCC)
export const isCausalMemory = createOracle(isLegalUnderCM)
export const isCausallyConvergent = createOracle(isLegalUnderCCv)

/**
 * Whether a history satisfies PRAM. Each session must be able to order all writes and its own reads so that program
 * order is respected and its reads return the latest write.
 */
export const isPram = (history: History): boolean =>
  listAppliedSubsets(history).some((ops) =>
    ops.every(({ process }) => {
      const own = (at: number): boolean => ops[at]!.process === process
      const set = ops.reduce((all, op, at) => (own(at) || op.installed !== undefined ? all | (1 << at) : all), 0)
      return hasLegalOrder(ops, set, (a, b) => isInProgramOrder(ops, a, b), own)
    }),
  )

/**
 * Whether a history satisfies consistent prefix. The writes must have one total order that respects program order, and
 * in which each compare-and-set observes the preceding value. Each read must observe a prefix of that order, and a
 * session's prefixes must never shrink.
 */
export const isConsistentPrefix = (history: History): boolean =>
  listAppliedSubsets(history).some((ops) => {
    const writes = ops.flatMap(({ installed }, at) => (installed === undefined ? [] : [at]))
    return listPermutations(writes).some((order) => {
      if (order.some((b, at) => order.slice(at).some((a) => isInProgramOrder(ops, a, b)))) return false
      const value = (key: unknown, length: number): Primitive => {
        const last = order.slice(0, length).findLast((at) => ops[at]!.key === key)
        return last === undefined ? nothing : ops[last]!.installed!
      }
      if (order.some((op, at) => !canObserve(ops[op]!, value(ops[op]!.key, at)))) return false
      const minPrefix = new Map<number, number>()
      return ops.every((op) => {
        if (op.installed !== undefined) return true
        let length = minPrefix.get(op.process) ?? 0
        while (length <= order.length && !canObserve(op, value(op.key, length))) length++
        minPrefix.set(op.process, length)
        return length <= order.length
      })
    })
  })

/** All permutations of a list. */
export const listPermutations = <T>(all: readonly T[]): T[][] =>
  all.length === 0
    ? [[]]
    : all.flatMap((one, at) => listPermutations(all.toSpliced(at, 1)).map((rest) => [one, ...rest]))
