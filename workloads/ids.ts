/** Clients request new IDs, such as auto-incremented primary keys. No ID may be issued twice. */
import { uniqueIdsChecker } from '../checkers/data-types/unique-ids.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type IdCall } from '../harness/index.ts'
import { repeat } from '../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'generated ids: is each one unique, also after a failover?',
  client: 'id',
  safe: [],
  promises: promiseLevelsByWorkload.invariant,
  options: {},
  plan: () => ({
    generator: repeat<IdCall>({ f: 'generate', value: null }),
    checkers: { 'unique-ids': uniqueIdsChecker, stats: createStatsChecker() },
  }),
})
