import { describe, expect, test } from 'vitest'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import { controls, replications } from './options.ts'

describe('the correct build keeps its promises', () => {
  const target = huntFactory('transactional-store', 2)
  for (const control of controls)
    for (const replication of replications)
      test(`with ${control}, replication ${replication}`, async () => {
        for (const workload of ['list-append', 'predicate'])
          expect(await listInvalidRuns(target({ control, replication }, { workload }), 1)).toEqual([])
      })
})
