/** Maelstrom's unique-ids workload: nodes generate IDs of any JSON type, and no ID may occur twice. */
import { z } from 'zod'
import { uniqueIdsChecker } from '../../checkers/data-types/unique-ids.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { repeat } from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import { createMaelstromClaim, defineProgramClient, defineProgramWorkload, requiredValueSchema } from './shared.ts'

const answer = z.object({ id: requiredValueSchema.refine((id) => id !== null, 'expected an id') })

export default defineProgramWorkload({
  summary: 'are all generated ids different?',
  claim: createMaelstromClaim('linearizable', 'ids are globally unique'),
  safe: [],
  promises: promiseLevelsByWorkload.invariant,
  options: {},
  plan: () => ({
    generator: repeat({ f: 'generate', value: null }),
    checkers: { 'unique-ids': uniqueIdsChecker, stats: createStatsChecker() },
  }),
  open: defineProgramClient(() => async (_, ask) => (await ask({ type: 'generate' }, answer)).id),
})
