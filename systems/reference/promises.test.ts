/**
 * Checks the promises of `zookeeper-like`, `gfs` and the other later reference systems. corpus/findings/
 * covers their seeded bugs.
 */
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { createFileContentsChecker } from '../../checkers/data-types/file-contents.ts'
import { listAnomalyTypes } from '../../checkers/testing/verdicts.ts'
import readYourWrites from '../../checkers/weak-consistency/read-your-writes.ts'
import type { OptionTexts, PlannedEpisode } from '../../harness/index.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../harness/testing/trials.ts'

test.each(['zookeeper-like', 'gfs', 'frangipani', 'mapreduce', 'leader-follower', 'multi-leader', 'outbox', 'saga'])(
  'the correct build of %s keeps its promises',
  async (system) => {
    expect(await listInvalidRuns(huntFactory(system, 4)({}), 2)).toEqual([])
  },
)

const simulateWorkload = (system: string, workload: string, options: OptionTexts, ...episodes: PlannedEpisode[]) =>
  simulateRun({
    ...drawRun(huntFactory(system, 2)(options, { workload }), 1),
    rate: 100,
    concurrency: workload === 'sessions' ? 3 : 10,
    placement: 'spread',
    schedule: { episodes },
  })

test('a lock release wakes many waiters with the herd recipe, but only about one with the queue recipe', async () => {
  const count = async (recipe: string) =>
    (
      await simulateWorkload('zookeeper-like', 'lock', {
        recipe,
        locks: '1',
        'hold-ms': '80',
        'stall-ms': '0',
      })
    ).verdicts.stats!.stats!.notificationsPerRelease
  expect(await count('herd')).toBeGreaterThan(5)
  expect(await count('queue')).toBeLessThan(1.2)
})

test('retried appends leave permitted duplicates in the paper’s GFS, and none in the strict variant', async () => {
  const exactlyOnce = createFileContentsChecker({ appends: 'exactly-once', staleMs: 500 })
  const stall = { at: 0.3, for: 1, fault: 'disk-stall', plan: { targets: ['n2'] } }
  for (const [variant, anomalies] of Object.entries({ paper: ['duplicated'], strict: [] })) {
    const { outcome, simulated } = await simulateWorkload('gfs', 'files', { variant }, stall)
    expect([outcome, listAnomalyTypes(exactlyOnce(simulated.history, unlimited))]).toEqual(['valid', anomalies])
  }
})

test('a session reads its own writes from followers only if it sends its log position with each read', async () => {
  for (const [reads, valid] of Object.entries({ position: true, sticky: false })) {
    const { outcome, simulated } = await simulateWorkload('leader-follower', 'sessions', {
      reads,
      keys: '1',
      'ops-per-key': '8',
    })
    expect([outcome, readYourWrites.check(simulated.history, unlimited).valid]).toEqual(['valid', valid])
  }
})

test('a failover loses acknowledged writes only if replication is asynchronous', async () => {
  const isolate = {
    at: 0.5,
    for: 1.2,
    fault: 'partition',
    plan: { shape: 'isolate', targets: 'primary' },
  }
  for (const [replication, anomaly] of Object.entries({
    synchronous: undefined,
    asynchronous: 'lost',
  }))
    expect((await simulateWorkload('leader-follower', 'set', { replication }, isolate)).proof?.anomaly.type).toBe(
      anomaly,
    )
})
