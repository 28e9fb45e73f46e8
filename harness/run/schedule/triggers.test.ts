import { describe, expect, test } from 'vitest'
import type { Scheduler } from '../../backends/shared/simulated/scheduler.ts'
import { seconds, sleep } from '../../base/clock.ts'
import type { TestRecorder } from '../../testing/faults.ts'
import { episode, runSchedule } from '../../testing/schedules.ts'

describe('triggers', () => {
  const ops =
    (everyS: number, many: number) =>
    async ({ clock, recorder }: { clock: Scheduler; recorder: TestRecorder }) => {
      for (let nth = 0; nth < many; nth++) {
        await sleep(clock, seconds(everyS))
        recorder.ok()
      }
    }

  test('fire after n ok operations plus a delay', async () => {
    const { testRun } = await runSchedule([episode('kill', { when: { after: { ok: 5 }, plus: 0.5 } })], {
      beside: ops(1, 9),
    })
    expect(testRun[0]).toBe('5.5 inject kill#0')
  })

  test('fire on the nth leader change; the first leader does not count as a change', async () => {
    const { testRun } = await runSchedule([episode('kill', { when: { on: 'leader-change', nth: 2 } })], {
      beside: async ({ clock, recorder }) => {
        for (const primaries of [['n1'], [], ['n1'], ['n2'], ['n1', 'n2'], ['n3']]) {
          await sleep(clock, seconds(1))
          recorder.recordObservation({ kind: 'primaries', primaries })
        }
      },
    })
    expect(testRun[0]).toBe('5 inject kill#0')
  })

  test('fire on a matching log line of the named node', async () => {
    const when = { on: 'log', pattern: 'became leader at term \\d+', node: 'n2' } as const
    const { testRun } = await runSchedule([episode('kill', { when })], {
      beside: async ({ clock, triggers }) => {
        const lines = [
          { node: 'n1', text: 'became leader at term 3' },
          { node: 'n2', text: 'became follower at term 3' },
          { node: 'n2', text: 'raft: became leader at term 4' },
        ]
        for (const line of lines) {
          await sleep(clock, seconds(1))
          triggers.handleLine(line)
        }
      },
    })
    expect(testRun[0]).toBe('3 inject kill#0')
  })

  test('fire when another episode, given by name or index, is installed or healed', async () => {
    const { testRun } = await runSchedule([
      episode('cut', { at: 2, name: 'first' }),
      episode('kill', { when: { on: 'installed', episode: 'first', plus: 0.5 } }),
      episode('pause', { when: { on: 'healed', episode: 1 } }),
    ])
    expect(testRun.filter((line) => line.includes('inject '))).toEqual([
      '2 inject cut#0',
      '2.5 inject kill#1',
      '4.5 inject pause#2',
    ])
  })

  test('that end an episode count operations from its injection', async () => {
    const { testRun } = await runSchedule([episode('cut', { at: 3.5, for: 30, until: { after: { ok: 4 } } })], {
      beside: ops(1, 20),
    })
    expect(testRun).toContain('7 heal cut#0')
  })

  test('that do not fire in time cause a warning, and the episode is recorded as skipped', async () => {
    const { testRun, warnings, executed, message } = await runSchedule([
      episode('kill', { when: { after: { ok: 5 }, within: 4 } }),
      episode('cut', { when: { on: 'leader-change' } }),
    ])
    expect(testRun).toEqual(['4 skipped kill#0', '60 skipped cut#1'])
    expect(warnings).toEqual([
      'fault kill #1 was not injected: 5 ok operations did not happen within 4 s',
      'fault cut #2 was not injected: a leader change did not happen during the main phase',
    ])
    expect(executed.map((one) => ('skipped' in one ? one.skipped : ''))).toEqual([
      '5 ok operations did not happen within 4 s',
      'a leader change did not happen during the main phase',
    ])
    expect(message).toBeUndefined()
  })
})
