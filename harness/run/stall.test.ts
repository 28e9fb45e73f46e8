import { expect, test } from 'vitest'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { StallDetector } from './stall.ts'

/** Whether a stall is detected after one client's operations with these outcomes, each lasting a second. */
const isStalled = (...outcomes: readonly HistoryEvent['type'][]): boolean => {
  const detector = new StallDetector({ progress: { withinMs: 4500 }, concurrency: 1 })
  const signal = detector.watch()
  for (const [nth, type] of outcomes.entries()) {
    const call = { index: 0, process: 0, f: 'write', value: 1 }
    detector.handleEvent({ ...call, type: 'invoke', time: nth * 1e9 })
    detector.handleEvent({ ...call, type, time: (nth + 1) * 1e9 })
  }
  return signal.aborted
}

test('a stall is detected only when operations keep failing for longer than the promised time', () => {
  expect(isStalled('info', 'info', 'info', 'info')).toBe(false)
  expect(isStalled('info', 'info', 'info', 'info', 'info')).toBe(true)
  expect(isStalled('info', 'info', 'ok', 'info', 'info', 'info')).toBe(false)
})
