/**
 * Reads a history through a model and splits it into parts, one for each independent object. Intervals are positions of
 * events, not clock readings, so events with equal times keep the order of the file. Operations that the model ignores,
 * and indeterminate operations that change no state, are left out.
 */
import { FAIL, type History, INVOKE, type Key, NEMESIS, NONE, OK } from '../core/history/history.ts'
import { internKey } from '../core/maps.ts'
import {
  type Model,
  type Part,
  type Primitive,
  type RecordedOperation,
  UnsupportedOperationError,
} from '../core/model.ts'
import { sortedIndices } from './sorting.ts'

/**
 * The completion position of an indeterminate operation, which may take effect at any time after its invocation, or
 * never.
 */
export const NEVER = 2 ** 31 - 1

/**
 * Splits a history into one `Part` per independent object, ordered by first invocation.
 * @throws UnsupportedOperationError
 */
export const splitIntoParts = <S, O>(history: History, model: Model<S, O>): readonly Part<O>[] => {
  const { whole, group, keys } = readOperations(history, model)
  if (keys.length === 1) return [{ ...whole, key: keys[0] }]
  return splitByGroup(whole, group).map((part, at) => ({ ...part, key: keys[at] }))
}

/**
 * Parses all operations of a history into a single `Part`, and also returns each operation's key number.
 * @throws UnsupportedOperationError
 */
export const readOperations = <S, O>(history: History, model: Model<S, O>) => {
  const { type, partner, key } = history.columns
  const ops: O[] = []
  const column = (): Int32Array => new Int32Array(history.length)
  const [start, end, returns, group] = [column(), column(), column(), column()]
  let returned = 0
  const numbers = new Map<Key | undefined, number>()
  // Maps the position of a completion to 1 + its operation's number, or to 0 if the operation is left out.
  const completed = new Int32Array(history.length)
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE) {
      if (completed[position]! > 0) returns[returned++] = completed[position]! - 1
      continue
    }
    const op = readOperation(history, model, position)
    if (op === undefined) continue
    const number = ops.push(op) - 1
    const known = hasKnownOutcome(history, position)
    start[number] = position
    end[number] = known ? partner[position]! : NEVER
    group[number] = internKey(numbers, model.partition?.(op, history.keys[key[position]!]))
    if (known) completed[partner[position]!] = number + 1
  }
  const { length } = ops
  const whole: Part<O> = {
    key: undefined,
    ops,
    returns: returns.slice(0, returned),
    start: start.slice(0, length),
    end: end.slice(0, length),
  }
  return { whole, group: group.slice(0, length), keys: [...numbers.keys()] }
}

/**
 * Builds the `Part` of one key from the operations invoked at these ascending positions.
 * @throws UnsupportedOperationError
 */
export const readPart = <S, O>(
  history: History,
  model: Model<S, O>,
  key: Key | undefined,
  positions: readonly number[],
): Part<O> => {
  const { partner } = history.columns
  const ops = positions.map((position) => readOperation(history, model, position)!)
  const end = Int32Array.from(positions, (position) =>
    hasKnownOutcome(history, position) ? partner[position]! : NEVER,
  )
  const returns = sortedIndices(end).filter((number) => end[number] !== NEVER)
  return { key, ops, start: Int32Array.from(positions), end, returns }
}

const hasKnownOutcome = ({ columns: { type, partner } }: History, position: number): boolean =>
  type[partner[position]!] === OK || type[partner[position]!] === FAIL

/**
 * Parses the operation invoked at a position. Returns undefined if it is irrelevant to the model.
 * @throws UnsupportedOperationError
 */
export const readOperation = <S, O>(history: History, model: Model<S, O>, position: number): O | undefined => {
  const { columns } = history
  if (columns.process[position] === NEMESIS) return undefined
  const recorded = getRecordedOperation(history, position)
  try {
    const op = model.operation(recorded)
    return op !== undefined && recorded.outcome === 'info' && model.pure(op) ? undefined : op
  } catch (error) {
    if (!(error instanceof UnsupportedOperationError)) throw error
    throw new UnsupportedOperationError(`operation ${columns.index[position]}: ${error.message}`)
  }
}

export const getRecordedOperation = (history: History, position: number): RecordedOperation => {
  const { columns } = history
  const completion = columns.partner[position]!
  const type = completion === NONE ? NONE : columns.type[completion]!
  return {
    process: columns.process[position]!,
    f: history.fs[columns.f[position]!]!,
    key: history.keys[columns.key[position]!],
    value: columns.value.at(position),
    outcome: type === OK ? 'ok' : type === FAIL ? 'fail' : 'info',
    result: completion === NONE ? undefined : columns.value.at(completion),
    error: completion !== NONE && history.error(completion) !== undefined,
    from: columns.time[position]!,
    ...(completion === NONE ? {} : { to: columns.time[completion]! }),
  }
}

/** Returns a copy of the part with only the operations in `keep`, which must be ascending. */
export const restrictPart = <O>(part: Part<O>, keep: readonly number[]): Part<O> => {
  const renumbered = new Int32Array(part.ops.length).fill(-1)
  keep.forEach((op, number) => {
    renumbered[op] = number
  })
  const returns = part.returns.filter((op) => renumbered[op]! >= 0)
  return selectOperations(
    part,
    keep,
    Array.from(returns, (op) => renumbered[op]!),
  )
}

/**
 * Builds a part from the operations in `numbers`.
 * @param returns the completed operations, as indices into `numbers`
 */
const selectOperations = <O>(
  { key, ops, start, end }: Part<O>,
  numbers: readonly number[],
  returns: readonly number[],
): Part<O> => {
  const own = Int32Array.from(numbers)
  return {
    key,
    ops: numbers.map((number) => ops[number]!),
    returns: Int32Array.from(returns),
    start: own.map((number) => start[number]!),
    end: own.map((number) => end[number]!),
  }
}

/**
 * Splits the operations by their number in `group` into one `Part` each. The group numbered `without` is left out.
 * O(n).
 */
export const splitByGroup = <O>(part: Part<O>, group: Int32Array, without?: number): readonly Part<O>[] => {
  const parts = new Map<number, { readonly numbers: number[]; readonly returns: number[] }>()
  const place = new Int32Array(part.ops.length)
  for (let number = 0; number < group.length; number++) {
    if (group[number] === without) continue
    let draft = parts.get(group[number]!)
    if (draft === undefined) {
      draft = { numbers: [], returns: [] }
      parts.set(group[number]!, draft)
    }
    place[number] = draft.numbers.length
    draft.numbers.push(number)
  }
  for (const number of part.returns)
    if (group[number] !== without) parts.get(group[number]!)!.returns.push(place[number]!)
  return Array.from(parts.values(), ({ numbers, returns }) => selectOperations(part, numbers, returns))
}

/** Groups identical operations, such as all reads of 1, into numbered classes. The search works on class numbers. */
export interface OperationClasses<O> {
  /** The class of each operation. */
  readonly of: Int32Array
  /** One operation of each class. */
  readonly ops: readonly O[]
  readonly pure: Uint8Array
  /**
   * For each class, 1 if its operation overwrites the state instead of appending to it. Undefined without
   * `Model.growing`.
   */
  readonly overwriting: Uint8Array | undefined
}

export const classifyOperations = <S, O>(part: Part<O>, model: Model<S, O>): OperationClasses<O> => {
  const of = new Int32Array(part.ops.length)
  const ops: O[] = []
  const byKey = new Map<Primitive, number>()
  part.ops.forEach((op, number) => {
    const cls = internKey(byKey, model.opKey(op))
    if (cls === ops.length) ops.push(op)
    of[number] = cls
  })
  const { growing } = model
  return {
    of,
    ops,
    pure: Uint8Array.from(ops, (op) => (model.pure(op) ? 1 : 0)),
    overwriting: growing && Uint8Array.from(ops, (op) => (growing.overwrites(op) ? 1 : 0)),
  }
}
