import { expect, test } from 'vitest'
import { readEpisodes } from '../../checkers/shared/fault-events.ts'
import { drawRun, huntFactory, simulateRun } from '../../harness/testing/trials.ts'

test('the evidence of a simulated power failure counts writes, because the disk has no files', async () => {
  const run = drawRun(huntFactory('raft', 1)({}, { workload: 'set', nodes: 3 }), 1)
  const episodes = [{ at: 0.5, for: 0.1, fault: 'lose-unsynced', plan: { targets: 'all' } }]
  const { simulated } = await simulateRun({ ...run, rate: 50, schedule: { episodes } })
  expect(readEpisodes(simulated.history)[0]?.evidence?.summary).toMatch(
    /^3 of 3 processes gone; \d+ unsynced writes? lost$/,
  )
})
