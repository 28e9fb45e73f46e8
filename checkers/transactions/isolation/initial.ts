/** The state of each key before the first transaction: a value or nil, a list of elements or the empty one. */

import { NULL_CODE } from '../../core/history/elements.ts'
import type { MicroOperations } from '../../core/history/micro-operations.ts'
import { NotInModel } from '../../core/model.ts'

/** Which micro-operations a checker reads: lists that are appended to, or registers that are written. */
export type DataType = 'list-append' | 'rw-register'

export interface Initials {
  /** What every key begins with that `initials` does not name. */
  readonly initial?: unknown
  /** What single keys begin with. */
  readonly initials?: Readonly<Record<string, unknown>>
}

/** The same in codes. */
export interface Beginning {
  /** The code of the value of each register. */
  readonly initial: Int32Array
  /** The elements of the lists that have any. */
  readonly elements: ReadonlyMap<number, Int32Array>
}

/** O(keys) @throws NotInModel for a state that such a key cannot have */
export const beginningOf = (
  { keys, elements }: MicroOperations,
  type: DataType,
  chosen: Initials,
): Beginning => {
  const initial = new Int32Array(keys.length).fill(NULL_CODE)
  const lists = new Map<number, Int32Array>()
  if (chosen.initial === undefined && chosen.initials === undefined)
    return { initial, elements: lists }
  const { initials = {} } = chosen
  checked(type, chosen)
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

/** The choice, where the keys of such transactions can begin so: registers with any value, lists with a list. @throws NotInModel */
export const checked = <T extends Initials>(type: DataType, chosen: T): T => {
  const all = [chosen.initial ?? null, ...Object.values(chosen.initials ?? {})]
  const wrong = all.find((value) => value !== null && !Array.isArray(value))
  if (type === 'rw-register' || wrong === undefined) return chosen
  throw new NotInModel(`initial state ${JSON.stringify(wrong)}: expected a list of elements`)
}
