import { describe, expect, test } from 'vitest'
import { ignoredAssertions } from '../../../harness/backends/shared/node/assertions.ts'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import type { Body } from '../../../harness/index.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun, simulateSeed } from '../../../harness/testing/trials.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Bug } from './bugs.ts'
import { SharedStorage } from './shared-storage.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('fault-tolerant-pair', TIME_LIMIT_S)

describe('the correct build', () => {
  test('keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })

  test('loses no writes when snapshots compact the log', async () => {
    const faults = ['kill', 'lose-unsynced', 'partition', 'pause']
    for (let seed = 1; seed <= 10; seed++) {
      const { outcome } = await simulateSeed(target({ 'snapshot-after': '10' }, { faults, workload: 'set' }), seed)
      expect(outcome, `seed ${seed}`).toBe('valid')
    }
  })

  test('keeps serving while the two hosts are killed in turn', async () => {
    const episodes: readonly PlannedEpisode[] = ['n1', 'n2', 'n1'].map((target, nth) => {
      return { at: 1 + nth * 1.5, for: 1, fault: 'kill', plan: { targets: [target] } }
    })
    const run = drawRun(target({}, { workload: 'set' }), 1)
    const { outcome, simulated } = await simulateRun({
      ...run,
      rate: 100,
      schedule: { episodes: [...episodes] },
    })
    expect(outcome).toBe('valid')
    const added = [...simulated.history].filter(({ f, type }) => f === 'add' && type === 'ok')
    // Each kill should interrupt service only until the other host detects it.
    expect(added.length).toBeGreaterThan(300)
  })
})

describe('a seeded bug', () => {
  /** The checker may report either of these anomalies first. */
  const expectedAnomalies = ['nonlinearizable', 'stale-read']

  test.for(['none', 'FT5'])(
    'with bug=%s, restarting the shared storage while a host is down causes a violation only with FT5',
    async (bug) => {
      const kill = (target: string, at: number, seconds: number): PlannedEpisode => {
        return { at, for: seconds, fault: 'kill', plan: { targets: [target] } }
      }
      const run = drawRun(target({ bug }, { workload: 'register' }), 1)
      const episodes = [kill('n1', 1, 1), kill('s1', 1.6, 0.2)]
      const { proof } = await simulateRun({ ...run, rate: 100, schedule: { episodes } })
      if (bug === 'none') expect(proof?.anomaly.summary).toBeUndefined()
      else expect(expectedAnomalies).toContain(proof?.anomaly.type)
    },
  )
})

describe('the shared storage', () => {
  test('lets the first host win each test-and-set, and forgets the winner on restart only with FT5', () => {
    const disk = new SimDisk()
    const start = (bug: Bug | 'none') => {
      const sent: Body[] = []
      const world = {
        self: 's1',
        nodes: ['s1', 'n1', 'n2'],
        storage: disk.storage((then) => then()),
        send: (_: string, body: Body) => sent.push(body),
        after: () => () => {},
        now: () => 0,
        steady: () => 0,
        assert: ignoredAssertions,
        random: () => 0,
        log: () => {},
      }
      const storage = new SharedStorage(world, bug)
      return (src: string, pair: number) => {
        storage.receive({ src, dest: 's1', body: { type: 'test-and-set', pair } })
        return sent.at(-1)!.winner
      }
    }
    const ask = start('none')
    expect([ask('n2', 1), ask('n1', 1), ask('n2', 1)]).toEqual(['n2', 'n2', 'n2'])
    expect(start('none')('n1', 1)).toBe('n2')
    expect(start('FT5')('n1', 2)).toBe('n1')
    expect(start('FT5')('n2', 2)).toBe('n2')
  })
})
