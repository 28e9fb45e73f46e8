/** Finds a linearization of each key or, if a key violates the model, its longest linearizable prefix. */
import type { Limits } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { type Model, type RegisterSettings, UnsupportedOperationError } from '../../core/model.ts'
import { LimitExceededError } from '../../shared/limits.ts'
import { splitIntoParts } from '../../shared/part.ts'
import { getKeyName, toRegisterColumns } from '../../shared/registers/registers.ts'
import { findLegalOrder, WriteBlocks } from './blocks.ts'
import { findLongestPrefix, type LongestPrefix, searchToEnd } from './longest-prefix.ts'
import { createClassifiedProblem, createProblem, type SearchProblem } from './problem.ts'
import { buildKeyPart, groupByKey } from './register-parts.ts'
import { findOrderError, type Linearization } from './verify-order.ts'
import { VersionChains } from './version-chains.ts'

export type Witness =
  | { readonly valid: true; readonly orders: readonly Linearization[] }
  | { readonly valid: false; readonly partial: LongestPrefix }
  | { readonly valid: 'unknown'; readonly reason: string }

/**
 * Every order is verified by verify-order.ts. Takes O(operations) for registers whose values are unique and whose
 * failed compare-and-sets report the value they saw; other histories need a search.
 * @param suspect the `index` of an operation of a proof. Its key comes first, because others may be too hard to search
 */
export const findWitness = <S, O>(history: History, model: Model<S, O>, limits: Limits, suspect?: number): Witness => {
  const position = suspect === undefined ? -1 : history.columns.index.indexOf(suspect)
  try {
    const { orders, left } =
      model.registers === undefined
        ? {
            orders: [],
            left: putFirst(splitIntoParts(history, model), ({ start }) => start.includes(position)).map(
              (part) => () => createProblem(part, model),
            ),
          }
        : orderRegisters(history, model, model.registers, limits, position)
    for (const begin of left) {
      const one = begin()
      const { found, order } = searchToEnd(one, limits)
      if (!found) return { valid: false, partial: findLongestPrefix(history, one, limits) }
      const ops = order.map((number) => history.columns.index[one.part.start[number]!]!)
      orders.push({ key: one.part.key, ops })
    }
    const wrong = findOrderError(history, model, orders)
    return wrong === undefined
      ? { valid: true, orders }
      : { valid: 'unknown', reason: `the order that was found does not hold: ${wrong}` }
  } catch (error) {
    if (!(error instanceof LimitExceededError || error instanceof UnsupportedOperationError)) throw error
    return { valid: 'unknown', reason: error.message }
  }
}

const putFirst = <T>(items: readonly T[], isFirst: (item: T) => boolean): readonly T[] => {
  const at = items.findIndex(isFirst)
  return at <= 0 ? items : [items[at]!, ...items.toSpliced(at, 1)]
}

/**
 * Returns linearizations of the keys that the block algorithm (blocks.ts) decides, and search problems for the other
 * keys.
 */
const orderRegisters = <S, O>(
  history: History,
  model: Model<S, O>,
  settings: RegisterSettings,
  limits: Limits,
  suspect: number,
): { orders: Linearization[]; left: (() => SearchProblem<S, O>)[] } => {
  const all = toRegisterColumns(history, settings)
  const chains = new VersionChains(all, limits)
  const order = findLegalOrder(chains, new WriteBlocks(chains))
  const left = new Set(all.key)
  const byKey = new Map<number, number[]>()
  for (const key of left) if (chains.isOpen(key)) byKey.set(key, [])
  for (const op of all.differs.keys()) byKey.delete(all.key[op]!)
  for (const op of order) byKey.get(all.key[op]!)?.push(history.columns.index[all.start[op]!]!)
  for (const key of byKey.keys()) left.delete(key)
  return {
    orders: [...byKey].map(([key, ops]) => ({ key: getKeyName(all, key), ops })),
    left: putFirst(groupByKey(all, left), ({ ops }) => ops.some((op) => all.start[op] === suspect)).map(
      (one) => () => createClassifiedProblem(buildKeyPart(all, model, one), model),
    ),
  }
}
