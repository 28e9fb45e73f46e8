/**
 * Precomputes the tables for searching one part. Completed operations are numbered in the order of their returns (their
 * rank). Each gets a slot, a bit in the configuration's mask, which is reused after it returns. The size of the mask
 * therefore depends on the concurrency, not on the length of the history. Indeterminate ("optional") operations are
 * numbered after the completed operations, and are left out if they explain nothing.
 */
import { appendTo } from '../../core/maps.ts'
import type { Part } from '../../core/model.ts'
import { NEVER, type OperationClasses } from '../../shared/part.ts'
import type { OperationDependencies } from './effects.ts'

export interface SearchPlan {
  /**
   * The number of completed operations, which must take effect. They have the ranks 0 … required-1, in completion
   * order.
   */
  readonly required: number
  /**
   * The number of indeterminate operations, which may take effect. Their ranks follow those of the completed
   * operations.
   */
  readonly optional: number
  /** Maps each rank to the operation's number in the `Part`. */
  readonly op: Int32Array
  readonly cls: Int32Array
  readonly pure: Uint8Array
  readonly slot: Int32Array
  readonly slots: number
  /**
   * `open[offset[k] … offset[k+1]-1]` lists the ranks of the operations that are running at the k-th completion,
   * ascending.
   */
  readonly offset: Int32Array
  readonly open: Int32Array
  /** For each operation, the index of the first completion at which it is running. */
  readonly since: Int32Array
  /** For each entry of `open`, the previous entry for an identical operation at the same completion, or -1. */
  readonly twin: Int32Array
  /** `available[k]` is the number of indeterminate operations invoked before the k-th completion. */
  readonly available: Int32Array
  /** For each indeterminate operation, numbered from 0, the previous identical indeterminate operation, or -1. */
  readonly optionalTwin: Int32Array
  readonly ahead: LookAhead | undefined
  readonly bytes: number
}

/** Builds the lookup tables for searching the operations on one object. O(operations × concurrency). */
export const planSearch = <S, O>(
  part: Part<O>,
  classes: OperationClasses<O>,
  effects: OperationDependencies<S, O>,
): SearchPlan => {
  const required = part.returns.length
  const wanted = findUsefulOptional(part, classes, effects)
  const op = new Int32Array(required + wanted.length)
  op.set(part.returns)
  op.set(wanted, required)
  const cls = op.map((number) => classes.of[number]!)
  const { slot, slots, offset, open, since } = assignSlots(part)
  const available = new Int32Array(required)
  for (let k = 0, seen = 0; k < required; k++) {
    const end = part.end[op[k]!]!
    while (seen < wanted.length && part.start[wanted[seen]!]! < end) seen++
    available[k] = seen
  }
  const twin = findTwins(offset, open, cls, classes.ops.length)
  const last = new Int32Array(classes.ops.length).fill(-1)
  const optionalTwin = Int32Array.from(wanted, (number, i) => {
    const before = last[classes.of[number]!]!
    last[classes.of[number]!] = i
    return before
  })
  const bytes = (op.length * 3 + required * 4 + open.length * 2) * 4
  const { pure } = classes
  const optional = wanted.length
  return {
    required,
    optional,
    op,
    cls,
    pure,
    slot,
    slots,
    offset,
    open,
    since,
    twin,
    available,
    optionalTwin,
    bytes,
    ahead: planLookAhead(part, classes),
  }
}

/**
 * Returns the indeterminate operations that a completed operation may depend on, directly or transitively, in
 * invocation order.
 */
const findUsefulOptional = <S, O>(
  part: Part<O>,
  classes: OperationClasses<O>,
  effects: OperationDependencies<S, O>,
): number[] => {
  if (part.returns.length === part.end.length) return []
  const indeterminate: number[] = []
  part.end.forEach((end, number) => {
    if (end === NEVER) indeterminate.push(number)
  })
  const completed = new Set<number>()
  for (const number of part.returns) completed.add(classes.of[number]!)
  const causes = new Set(indeterminate.map((number) => classes.of[number]!))
  const kept = new Set<number>()
  const causesOf = new Map<number, number[]>()
  for (const cause of causes) {
    const explained = effects.of(cause)
    if (explained.some((effect) => completed.has(effect))) kept.add(cause)
    else for (const effect of explained) if (causes.has(effect)) appendTo(causesOf, effect, cause)
  }
  // Iterating over a Set also visits the items added during the loop.
  for (const effect of kept) for (const cause of causesOf.get(effect) ?? []) kept.add(cause)
  return indeterminate.filter((number) => kept.has(classes.of[number]!))
}

/**
 * Returns the length that `SearchPlan.open` will have: the number of running operations, summed over all completions.
 */
export const countOpenEntries = <O>(part: Part<O>): number => {
  const { start, end, returns } = part
  let entries = 0
  for (let k = 0, next = 0, invoked = 0; k < returns.length; k++) {
    const at = end[returns[k]!]!
    for (; next < start.length && start[next]! < at; next++) if (end[next] !== NEVER) invoked++
    entries += invoked - k
  }
  return entries
}

const assignSlots = <O>(part: Part<O>): Pick<SearchPlan, 'slot' | 'slots' | 'offset' | 'open' | 'since'> => {
  const required = part.returns.length
  const rank = new Int32Array(part.ops.length).fill(-1)
  part.returns.forEach((number, k) => {
    rank[number] = k
  })
  const slot = new Int32Array(required)
  const since = new Int32Array(required)
  const offset = new Int32Array(required + 1)
  const free: number[] = []
  const now: number[] = []
  const open = new Int32Array(countOpenEntries(part))
  let slots = 0
  let invoked = 0
  for (let k = 0; k < required; k++) {
    const end = part.end[part.returns[k]!]!
    for (; invoked < part.ops.length && part.start[invoked]! < end; invoked++) {
      const opened = rank[invoked]!
      if (opened < 0) continue
      slot[opened] = free.pop() ?? slots++
      since[opened] = k
      let at = now.length
      for (now.push(opened); at > 0 && now[at - 1]! > opened; at--) now[at] = now[at - 1]!
      now[at] = opened
    }
    const from = offset[k]!
    for (let i = 0; i < now.length; i++) open[from + i] = now[i]!
    offset[k + 1] = from + now.length
    free.push(slot[k]!)
    now.shift()
  }
  return { slot, slots, offset, open, since }
}

const findTwins = (offset: Int32Array, open: Int32Array, cls: Int32Array, classCount: number): Int32Array => {
  const twin = new Int32Array(open.length)
  const last = new Int32Array(classCount).fill(-1)
  for (let k = 0; k + 1 < offset.length; k++)
    for (let i = offset[k]!; i < offset[k + 1]!; i++) {
      const c = cls[open[i]!]!
      twin[i] = last[c]! >= offset[k]! ? last[c]! : -1
      last[c] = i
    }
  return twin
}

/**
 * Tables that let the search look ahead to the next read (rule R6), for states that only grow, such as appended
 * strings. The current state must be a prefix of that read's result, unless an overwrite, such as a put, can still come
 * first. The tables count overwrites, so that the search can tell when none is left before the read.
 */
export interface LookAhead {
  /** For each rank, the first read-only operation at or after it, or the number of ranks if there is none. */
  readonly read: Int32Array
  /** For each rank, the number of overwrites invoked before that operation completed. */
  readonly overwritesInvoked: Int32Array
  /** For each rank, the number of overwrites that completed earlier. */
  readonly overwritesCompleted: Int32Array
  readonly overwriting: Uint8Array
}

export const planLookAhead = <O>(part: Part<O>, classes: OperationClasses<O>): LookAhead | undefined => {
  const { overwriting } = classes
  if (overwriting === undefined) return undefined
  const required = part.returns.length
  const read = new Int32Array(required + 1).fill(required)
  const overwritesCompleted = new Int32Array(required + 1)
  const overwritesInvoked = new Int32Array(required + 1)
  const isOverwrite = (op: number): boolean => overwriting[classes.of[op]!] === 1
  for (let rank = 0, begun = 0, invoked = 0; rank < required; rank++) {
    const op = part.returns[rank]!
    for (; invoked < part.ops.length && part.start[invoked]! < part.end[op]!; invoked++)
      if (isOverwrite(invoked)) begun++
    overwritesInvoked[rank] = begun
    overwritesCompleted[rank + 1] = overwritesCompleted[rank]! + (isOverwrite(op) ? 1 : 0)
  }
  for (let rank = required - 1; rank >= 0; rank--)
    read[rank] = classes.pure[classes.of[part.returns[rank]!]!] === 1 ? rank : read[rank + 1]!
  return { read, overwritesInvoked, overwritesCompleted, overwriting }
}
