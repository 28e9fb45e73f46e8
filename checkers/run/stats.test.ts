import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import plugin, { createStatsChecker } from './stats.ts'

const ok = ['0 invoke read', '0 ok read 1', '1 invoke write 2', '1 info write 2 !timeout']
const phase = (name: string): EventInput => ({
  process: 'nemesis',
  type: 'info',
  f: 'observe',
  value: { kind: 'phase', phase: name },
})
const operation: readonly EventInput[] = [
  { process: 0, type: 'invoke', f: 'read', value: null },
  { process: 0, type: 'ok', f: 'read', value: 1 },
]

test('counts outcomes and latencies by operation', () => {
  const events = [
    { process: 0, type: 'invoke', f: 'read', value: null, time: 0 },
    { process: 0, type: 'ok', f: 'read', value: 1, time: 2e6 },
    { process: 0, type: 'invoke', f: 'write', value: null, time: 2e6 },
    { process: 0, type: 'fail', f: 'write', value: null, time: 500e6, error: 'refused' },
  ] as const
  const verdict = createStatsChecker({ needs: ['read'] })(History.from(events), unlimited)
  expect(verdict).toMatchObject({
    valid: true,
    stats: {
      'ok.read': 1,
      'fail.write': 1,
      'info.write': 0,
      'latencyMs.read.p99': 2,
      okPerSecond: 2,
    },
  })
})

describe('a run has too few operations to judge when', () => {
  test('a required operation never succeeded', () => {
    expect(createStatsChecker({ needs: ['read', 'write'] })(parseHistoryLines(...ok), unlimited)).toMatchObject({
      valid: 'unknown',
      reason: '0 ok operations of write (0 fail, 1 info), at least 1 needed',
    })
    expect(plugin.check(parseHistoryLines(...ok), unlimited).valid).toBe('unknown')
    expect(createStatsChecker({ needs: ['read'] })(parseHistoryLines(...ok), unlimited).valid).toBe(true)
  })

  test('a required operation was never invoked', () => {
    expect(createStatsChecker({ needs: ['cas'] })(parseHistoryLines(...ok), unlimited)).toMatchObject({
      reason: '0 ok operations of cas (none invoked), at least 1 needed',
    })
  })

  test('the history is empty', () => {
    expect(createStatsChecker()(parseHistoryLines(), unlimited)).toMatchObject({
      reason: 'the history has no client operations',
    })
  })

  test('no operation succeeded in the main phase', () => {
    const late = [phase('main'), phase('recovery'), phase('final'), ...operation, phase('end')]
    expect(createStatsChecker()(History.from(late), unlimited)).toMatchObject({
      reason: 'no ok operation in the main phase',
    })
    const early = [phase('main'), ...operation, phase('recovery')]
    expect(createStatsChecker()(History.from(early), unlimited).valid).toBe(true)
  })
})
