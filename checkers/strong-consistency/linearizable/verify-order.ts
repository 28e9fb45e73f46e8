/**
 * Verifies a linearization against the definition: it contains every completed operation of its key, contains no
 * operation twice, respects real time, and the model allows every step. Shares no code with the algorithms that find
 * linearizations.
 */
import type { History, Key } from '../../core/history/history.ts'
import { getObjectModel, type Model, type Part } from '../../core/model.ts'
import { NEVER, splitIntoParts } from '../../shared/part.ts'

/**
 * The linearization of one key: the operations that took effect, in order, each given by the `index` of its invocation.
 */
export interface Linearization {
  readonly key: Key | undefined
  readonly ops: readonly number[]
}

/**
 * Returns an error message, or undefined if the orders are linearizations of the history. O(operations).
 * @throws UnsupportedOperationError
 */
export const findOrderError = <S, O>(
  history: History,
  model: Model<S, O>,
  orders: readonly Linearization[],
): string | undefined => {
  const byKey = new Map(orders.map(({ key, ops }) => [key, ops]))
  const { index } = history.columns
  for (const part of splitIntoParts(history, model)) {
    const wrong = findPartOrderError(part, getObjectModel(model, part.key), byKey.get(part.key) ?? [], index)
    if (wrong !== undefined) return wrong
  }
  return undefined
}

export const findPartOrderError = <S, O>(
  part: Part<O>,
  model: Model<S, O>,
  order: readonly number[],
  index: Float64Array,
): string | undefined => {
  const missing = new Map<number, number>()
  part.start.forEach((start, number) => {
    missing.set(index[start]!, number)
  })
  let state = model.init
  let latest = -1
  for (const name of order) {
    const number = missing.get(name)
    if (number === undefined) return `operation ${name} does not belong there, or not twice`
    missing.delete(name)
    if (part.end[number]! < latest) return `operation ${name} was over before one in front of it began`
    latest = Math.max(latest, part.start[number]!)
    const after = model.step(state, part.ops[number]!)
    if (after === undefined) return `operation ${name} is not possible where it stands`
    state = after
  }
  for (const [name, number] of missing) if (part.end[number] !== NEVER) return `operation ${name} is missing`
  return undefined
}
