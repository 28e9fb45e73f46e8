import { expect, test } from 'vitest'
import { type Limits, unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import counter from '../../models/kv.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'
import plugin, { boundedStaleness } from './index.ts'

/** A history that writes 1, 2 and 3 in sequence and then reads `value`. The operations start one second apart. */
const readAfterThreeWrites = (value: number | null): History =>
  sequentialHistory('0 write 1', '0 write 2', '0 write 3', `1 read ${value}`)

/** Builds a sequential history. Operation n starts at n seconds and takes half a second. */
const sequentialHistory = (...texts: readonly string[]): History =>
  History.from(
    texts.flatMap((text, at): EventInput[] => {
      const [process, f, value] = text.split(' ')
      const shared = { process: Number(process), f: f!, key: 'x' }
      const given = JSON.parse(value!) as unknown
      return [
        { ...shared, type: 'invoke', value: f === 'read' ? null : given, time: at * 1e9 },
        { ...shared, type: 'ok', value: given, time: at * 1e9 + 5e8 },
      ]
    }),
  )

test.each([
  [3, 1, 0],
  [2, 2, 500],
  [1, 3, 1500],
  [null, 4, 2500],
])(
  'after writes of 1, 2 and 3, a read of %s gives k = %i and is stale by %i ms (Aiyer, Alvisi and Bazzi 2005)',
  (value, k, ms) => {
    const verdict = boundedStaleness({})(readAfterThreeWrites(value), unlimited)
    expect(verdict).toMatchObject({ valid: true, stats: { versions: k, staleByAtMostMs: ms } })
  },
)

test('a stale read is a violation only if it exceeds the configured bound', () => {
  expect(boundedStaleness({ versions: 3 })(readAfterThreeWrites(1), unlimited).valid).toBe(true)
  expect(boundedStaleness({ milliseconds: 1500 })(readAfterThreeWrites(1), unlimited).valid).toBe(true)
  const versions = boundedStaleness({ versions: 2 })(readAfterThreeWrites(1), unlimited)
  expect(versions).toMatchObject({ valid: false, anomalies: [{ type: 'stale-read' }] })
  const late = boundedStaleness({ milliseconds: 1000 })(readAfterThreeWrites(1), unlimited)
  expect(requireAnomalies(late)[0].summary).toBe(
    'key x: process 1 read 1 (3.000 s to 3.500 s), when a newer value had been there for at least 1500.000 ms ' +
      '(allowed: 1000 ms): process 0 wrote 1 (0.000 s to 0.500 s); process 0 wrote 2 (1.000 s to 1.500 s)',
  )
  const proof = restrictToOperations(readAfterThreeWrites(1), requireAnomalies(late)[0].ops)
  expect(boundedStaleness({ milliseconds: 1000 })(proof, unlimited).valid).toBe(false)
})

test('reading a new value and then the old one during a write is 2-atomic, but not 1-atomic', () => {
  const history = parseHistoryLines(
    '0 invoke write 1',
    '0 ok write 1',
    '0 invoke write 2',
    '1 invoke read',
    '1 ok read 2',
    '2 invoke read',
    '2 ok read 1',
    '0 ok write 2',
  )
  expect(boundedStaleness({})(history, unlimited).stats).toMatchObject({ versions: 2 })
  expect(boundedStaleness({ versions: 1 })(history, unlimited).valid).toBe(false)
})

test('thin-air reads and future reads are violations even if no bound is set', () => {
  expect(plugin.check(sequentialHistory('0 write 1', '1 read 7'), unlimited)).toMatchObject({
    valid: false,
    anomalies: [{ type: 'thin-air-read', ops: [2] }],
  })
  expect(plugin.check(sequentialHistory('1 read 1', '0 write 1'), unlimited)).toMatchObject({
    valid: false,
    anomalies: [{ type: 'future-read', ops: [0, 2] }],
  })
})

test('an indeterminate write that nobody read makes no read stale', () => {
  const history = parseHistoryLines('0 invoke write 1', '0 info write 1', '1 invoke read', '1 ok read null')
  expect(plugin.check(history, unlimited)).toMatchObject({ valid: true, stats: { versions: 1 } })
})

test('the verdict is unknown if a value is written twice', () => {
  expect(plugin.check(sequentialHistory('0 write 1', '1 write 1', '1 read 1'), unlimited)).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('1 is written more than once to key x'),
  })
})

test('a model or operation that is not a register is rejected', () => {
  expect(plugin.against(counter)).toContain('staleness is judged for registers')
  expect(plugin.check(parseHistoryLines('0 invoke add 1', '0 ok add 1'), unlimited).valid).toBe('unknown')
})

test('exceeding a limit gives an unknown verdict that names the limit', () => {
  const limits: Limits = { exceeded: () => 'out of time (1 s)' }
  expect(plugin.check(readAfterThreeWrites(1), limits)).toEqual({
    valid: 'unknown',
    reason: 'out of time (1 s)',
  })
})
