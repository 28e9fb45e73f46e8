/**
 * Clients repeatedly ask their node for the current leader and term. A term has at most one leader, so no two replies may
 * name different leaders for the same term, however stale they are. Nodes may be in different terms. Ballots, views and
 * epochs count as terms. The system must be able to report its leader.
 */

import { electionSafetyChecker } from '../checkers/data-types/election-safety.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { repeat } from '../harness/generators/index.ts'
import { defineWorkload } from '../harness/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'leader election: does each term have at most one leader?',
  client: 'leader',
  safe: ['leader'],
  promises: promiseLevelsByWorkload.invariant,
  options: {},
  plan: () => ({
    generator: repeat({ f: 'leader', value: null }),
    checkers: {
      'election-safety': electionSafetyChecker,
      stats: createStatsChecker({ needs: ['leader'] }),
    },
  }),
})
