/**
 * Elections: clients ask their nodes again and again who leads, and in which term. A term has one leader for
 * ever, so no two answers may name different ones, however old they are; that nodes know of different terms is no
 * mistake. For systems that say who leads: ballots, views and epochs are terms as well.
 */

import { electionSafety } from '../checkers/data-types/election-safety.ts'
import { stats } from '../checkers/run/stats.ts'
import { repeat } from '../harness/generators/index.ts'
import { defineWorkload } from '../harness/index.ts'
import { promiseTable } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'leader election: does each term have at most one leader?',
  client: 'leader',
  safe: ['leader'],
  promises: promiseTable.invariant,
  options: {},
  plan: () => ({
    generator: repeat({ f: 'leader', value: null }),
    checkers: {
      'election-safety': electionSafety,
      stats: stats({ needs: ['leader'] }),
    },
  }),
})
