import { expect, test } from 'vitest'
import { type ExecutedSchedule, toReplaySchedule } from './schedule.ts'

test('a replay keeps the bursts, and an aimed episode waits for an earlier one that has ended late', () => {
  const timed = { at: 1, for: 2, fault: 'pause', plan: {} }
  const aimed = { ...timed, at: 3, aim: { on: 'leader-change' } }
  const evidence = { held: true }
  const executed = [
    { ...timed, at: 1.5, planned: timed, evidence },
    { ...timed, at: 4, planned: aimed, evidence },
  ]
  expect(toReplaySchedule({ timeLimitS: 9, load: 'bursts', executed } as unknown as ExecutedSchedule)).toEqual({
    load: 'bursts',
    episodes: [
      { ...timed, at: 1.5 },
      { ...aimed, at: 3.5, for: 1.5 },
    ],
  })
})
