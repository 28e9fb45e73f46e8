/**
 * Rows that are not there yet. For every key two transactions each look for any row of it, in two tables, and insert one if there is
 * none (Jepsen's `adya.g2`): both cannot succeed in one serial order. Others look for its rows twice in one transaction,
 * and must find the same ones (Hermitage's predicate anomalies; Berenson et al., SIGMOD 1995, P3).
 */

import { stats } from '../checkers/run/stats.ts'
import { predicateAt } from '../checkers/transactions/predicate.ts'
import { iterate } from '../harness/generators/index.ts'
import { defineWorkload, type PredicateCall } from '../harness/index.ts'
import { promiseTable } from './shared/promise-table.ts'

/** For each key: a scan among two inserts, so that they are open at the same time. */
const stepsOf = (key: number, order: string): readonly PredicateCall[] => {
  const insertsFirst = order === 'insert-first' || (order === 'either' && key % 2 === 1)
  const insert = (table: 'a' | 'b', row: number): PredicateCall => {
    const value = { table, row, ...(insertsFirst && { insertsFirst }) }
    return { f: 'insert', key, value }
  }
  return [insert('a', 2 * key), { f: 'scan', key, value: null }, insert('b', 2 * key + 1)]
}
const STEPS = 3

export default defineWorkload({
  summary: 'insert only if no row matches: do phantoms break this rule?',
  client: 'predicate',
  safe: ['scan'],
  promises: promiseTable.predicate,
  options: {
    order: {
      type: 'choice',
      summary: 'whether transactions look for rows before they insert one, after it, or either',
      choices: ['look-first', 'insert-first', 'either'],
      default: 'look-first',
      drawn: ['look-first', 'either'],
    },
  },
  plan: ({ options, level }) => ({
    generator: iterate<number, PredicateCall>(0, (turn) => {
      const steps = stepsOf(Math.floor(turn / STEPS), options.order)
      return [steps[turn % STEPS]!, turn + 1]
    }),
    checkers: {
      predicate: predicateAt(level),
      stats: stats({ needs: ['insert', 'scan'] }),
    },
  }),
})
