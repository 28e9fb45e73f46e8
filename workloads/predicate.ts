/**
 * Tests for phantoms. For each key, two transactions query two tables for a matching row, and insert one if there is
 * none (Jepsen's `adya.g2`). Under serializability, at most one of them can succeed. A third transaction runs the query
 * twice and must get the same rows (Hermitage's predicate anomalies; P3 in Berenson et al., SIGMOD 1995).
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { createPredicateChecker } from '../checkers/transactions/predicate.ts'
import { defineWorkload, type PredicateCall } from '../harness/index.ts'
import { iterate } from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

/** The calls for one key: insert, scan, insert. They are issued back to back, so that they overlap. */
const listCalls = (key: number, order: string, search: string): readonly PredicateCall[] => {
  const insertsFirst = order === 'insert-first' || (order === 'either' && key % 2 === 1)
  // A search of its own table takes a lock that hides whether the insert alone would have waited for the other's
  // search.
  const otherTableOnly = search === 'other-table' || (search === 'either' && key % 4 >= 2)
  const insert = (table: 'a' | 'b', row: number): PredicateCall => {
    const value = {
      table,
      row,
      ...(insertsFirst && { insertsFirst }),
      ...(otherTableOnly && { otherTableOnly }),
    }
    return { f: 'insert', key, value }
  }
  return [insert('a', 2 * key), { f: 'scan', key, value: null }, insert('b', 2 * key + 1)]
}
const CALLS_PER_KEY = 3

export default defineWorkload({
  summary: 'insert only if no row matches: do phantoms break this rule?',
  client: 'predicate',
  safe: ['scan'],
  promises: promiseLevelsByWorkload.predicate,
  options: {
    order: {
      type: 'choice',
      summary: 'whether transactions look for rows before they insert one, after it, or either',
      choices: ['look-first', 'insert-first', 'either'],
      default: 'look-first',
      drawn: ['look-first', 'either'],
    },
    search: {
      type: 'choice',
      summary: 'whether an insert searches both tables, only the other table, or either',
      choices: ['both-tables', 'other-table', 'either'],
      default: 'both-tables',
      drawn: ['either'],
    },
  },
  plan: ({ options, level }) => ({
    generator: iterate<number, PredicateCall>(0, (turn) => {
      const steps = listCalls(Math.floor(turn / CALLS_PER_KEY), options.order, options.search)
      return [steps[turn % CALLS_PER_KEY]!, turn + 1]
    }),
    checkers: {
      predicate: createPredicateChecker(level),
      stats: createStatsChecker({ needs: ['insert', 'scan'] }),
    },
  }),
})
