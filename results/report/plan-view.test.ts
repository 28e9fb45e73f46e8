import { expect, test } from 'vitest'
import { schedule } from '../contracts/schedule.ts'
import { buildPlanView, environment, listRunSettings } from './plan-view.ts'
import { sampleRun } from './sample.test-helper.ts'

const { run } = sampleRun('set')

test('the start and end triggers of episodes are described in words', () => {
  const planned = schedule.parse({
    quiet: [{ at: 1, for: 2 }],
    episodes: [
      { at: 5, for: 3, fault: 'partition', plan: { shape: 'isolate', targets: 'primary' } },
      { when: { after: { ok: 1000 }, plus: 2 }, for: 1, fault: 'kill', plan: 'one' },
      { when: { on: 'leader-change', nth: 2, within: 30 }, for: 1, fault: 'kill', plan: 'one' },
      {
        name: 'late',
        for: 1,
        fault: 'pause',
        plan: 'all',
        at: 9,
        until: { on: 'log', pattern: 'elected|became', node: 'n1' },
      },
      { when: { on: 'healed', episode: 'late' }, for: 1, fault: 'kill', plan: 'one' },
    ],
    calls: [{ at: 1, thread: 0, f: 'read', value: null }],
  })
  const { episodes, more } = buildPlanView({ ...run, schedule: planned })!
  expect(episodes.rows.map(([, , begins]) => begins)).toEqual([
    '5 s',
    'when 1,000 operations are ok, and 2 s more',
    'when the leader changes (occurrence 2), within 30 s',
    '9 s',
    'when late is healed',
  ])
  expect(episodes.rows[3]).toEqual(['4', 'late', '9 s', '1 s, or until n1 prints /elected|became/', 'pause', '"all"'])
  expect(more).toEqual(['no faults for 2 s from 1 s on', 'clients make 1 planned call'])
})

test('an imported history has no plan, settings or environment', () => {
  expect(buildPlanView(undefined)).toBeUndefined()
  expect([...listRunSettings(undefined), ...environment(undefined)]).toEqual([])
})

test('control characters in settings and environment are escaped', () => {
  const odd = { ...run, system: 'a\u202eb', environment: { 'x\n': '\u0000' } }
  for (const { name, text } of [...listRunSettings(odd), ...environment(odd)])
    expect(`${name} ${text}`).toMatch(/^[^\p{C}]*$/u)
})
