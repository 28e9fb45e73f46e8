/** The initial state of each key. By default a register is nil and a list is empty. */

import { NULL_CODE } from '../../core/history/elements.ts'
import type { MicroOperations } from '../../core/history/micro-operations.ts'
import { UnsupportedOperationError } from '../../core/model.ts'

/** The workload of a transactional history: appends to lists, or writes to registers. */
export type DataType = 'list-append' | 'rw-register'

export interface InitialValues {
  /** The initial value of every key that is not in `initials`. */
  readonly initial?: unknown
  /** Initial values by key. */
  readonly initials?: Readonly<Record<string, unknown>>
}

/** The initial value of each key, as integer codes. */
export interface EncodedInitialValues {
  /** For each register: the code of its initial value. */
  readonly initial: Int32Array
  /** The initial elements of each list that does not start empty. */
  readonly elements: ReadonlyMap<number, Int32Array>
}

/**
 * Converts the user's initial values to integer codes. O(keys)
 * @throws UnsupportedOperationError if a value is invalid for the data type
 */
export const encodeInitialValues = (
  { keys, elements }: MicroOperations,
  type: DataType,
  chosen: InitialValues,
): EncodedInitialValues => {
  const initial = new Int32Array(keys.length).fill(NULL_CODE)
  const lists = new Map<number, Int32Array>()
  if (chosen.initial === undefined && chosen.initials === undefined) return { initial, elements: lists }
  const { initials = {} } = chosen
  validateInitialValues(type, chosen)
  for (const [key, name] of keys.entries()) {
    const value = Object.hasOwn(initials, name) ? initials[name] : (chosen.initial ?? null)
    if (type === 'rw-register') initial[key] = elements.code(value)
    else if (Array.isArray(value) && value.length > 0)
      lists.set(
        key,
        Int32Array.from(value, (one: unknown) => elements.code(one)),
      )
  }
  return { initial, elements: lists }
}

/**
 * Returns `chosen` after validating it: a register may start with any value, a list only with a list.
 * @throws UnsupportedOperationError
 */
export const validateInitialValues = <T extends InitialValues>(type: DataType, chosen: T): T => {
  const all = [chosen.initial ?? null, ...Object.values(chosen.initials ?? {})]
  const wrong = all.find((value) => value !== null && !Array.isArray(value))
  if (type === 'rw-register' || wrong === undefined) return chosen
  throw new UnsupportedOperationError(`initial state ${JSON.stringify(wrong)}: expected a list of elements`)
}
