/** A user's model, written as the guide teaches: a stock of articles. */
import type { Model, ModelCall } from '../../harness/judge/own-model.ts'

export const ARTICLES = 20

export default {
  init: Object.fromEntries(Array.from({ length: ARTICLES }, (_, article) => [article, 5])),
  readOnly: ['count'],
  step(stock, { f, value }) {
    if (typeof value === 'number') return { state: stock, result: stock[value] }
    const [article, amount] = [value[0]!, value.at(-1)!]
    const left = stock[article]! + (f === 'restock' ? amount : -amount)
    if (left < 0) return { state: stock, result: false }
    stock[article] = left
    if (f === 'move') stock[value[1]!]! += amount
    return { state: stock, result: f === 'restock' ? left : true }
  },
} satisfies Model<Record<number, number>, ModelCall<string, number | readonly number[]>>
