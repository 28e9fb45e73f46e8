import { expect, test } from 'vitest'
import type { ClusterWith, ReportedClock } from '../../harness/index.ts'
import { checkClocks } from './shifts.ts'

const JUMP_MS = 60_000

/**
 * A fake cluster with one process whose clock is shifted. Asked for its time, the system returns each of `answers` in
 * turn, and then stops answering.
 */
const clusterThatAnswers = (...answers: ReportedClock[]) => {
  const reading = { pid: 1, process: 'db', offsetMs: JUMP_MS, wantedMs: JUMP_MS, isSkewed: true }
  const clocks = { read: async () => ({ n1: [reading] }), ask: async () => answers.shift() }
  return { clocks, uptimeMs: () => 0, sleep: async () => {} } as unknown as ClusterWith<'clocks'>
}

test.each([
  ['is confirmed if the system reports the shifted time', [{ offsetMs: JUMP_MS, withinMs: 500 }], true],
  ['is confirmed by the process clocks alone if the system never reports its time', [], true],
  ['is not confirmed if the system reports the unshifted time even once', [{ offsetMs: 0, withinMs: 500 }], false],
])('a clock jump %s', async (_, answers, held) => {
  const evidence = await checkClocks(clusterThatAnswers(...answers), ['n1'], { n1: 1 })
  expect(evidence.held).toBe(held)
})
