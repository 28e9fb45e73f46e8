import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { History } from '../../core/history/history.ts'
import { bankHistories, corruptBalance } from '../../testing/banks.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import { bankChecker, createBankChecker } from './index.ts'

const numRuns = propertyRuns(200)

const opened = ['0 invoke open {"a":10,"b":10}', '0 ok open {"a":10,"b":10}']
const historyWithReads = (...values: readonly string[]) =>
  parseHistoryLines(...opened, ...values.flatMap((value) => ['1 invoke read', `1 ok read ${value}`]))

describe('the bank checker', () => {
  test('accepts reads that all show the same total', () => {
    const verdict = bankChecker(historyWithReads('{"a":10,"b":10}', '{"a":4,"b":16}'), unlimited)
    expect(verdict).toEqual({ valid: true, stats: { reads: 2, total: 20 } })
  })

  test.each([
    ['wrong-total', '{"a":4,"b":10}'],
    ['negative-value', '{"a":-1,"b":21}'],
  ])('reports %s for a read of %s', (type, value) => {
    expect(listAnomalyTypes(bankChecker(historyWithReads(value), unlimited))).toEqual([type])
  })

  test('with staleReads, accepts a read without accounts only if a later read shows them', () => {
    const check = createBankChecker({}, { staleReads: true })
    expect(check(historyWithReads('{}', '{"a":4,"b":16}'), unlimited).valid).toBe(true)
    expect(listAnomalyTypes(check(historyWithReads('{"a":4,"b":16}', '{}'), unlimited))).toContain('missing-account')
  })

  test('accepts a negative balance with the option negative: allowed', () => {
    const history = historyWithReads('{"a":-1,"b":21}')
    expect(createBankChecker({ negative: 'allowed' })(history, unlimited).valid).toBe(true)
  })

  test('reports an account without a balance, and an account that was never opened', () => {
    expect(listAnomalyTypes(bankChecker(historyWithReads('{"a":20,"b":null}'), unlimited))).toEqual(['nil-balance'])
    expect(listAnomalyTypes(bankChecker(historyWithReads('{"a":10,"b":4,"c":6}'), unlimited))).toEqual([
      'unexpected-key',
    ])
  })

  test('reports the worst read and the number of wrong reads', () => {
    const verdict = bankChecker(historyWithReads('{"a":9,"b":10}', '{"a":1,"b":10}', '{"a":10,"b":10}'), unlimited)
    expect(verdict).toMatchObject({
      anomalies: [
        {
          ops: [4],
          summary:
            'the read of process 1 (operation 4, event 4) shows a total of 11 where it must be 20: ' +
            'the worst of 2 such reads among 3',
        },
      ],
      stats: { 'wrong-total': 2 },
    })
  })

  test('expects the most frequent total if the history has no open', () => {
    const read = (value: string) => ['1 invoke read', `1 ok read ${value}`]
    const history = parseHistoryLines(...read('{"0":5,"1":6}'), ...read('{"0":4,"1":6}'), ...read('{"0":5,"1":5}'))
    expect(bankChecker(history, unlimited)).toMatchObject({
      anomalies: [{ type: 'wrong-total', ops: [0] }],
      stats: { total: 10 },
    })
  })

  test('ignores an open that failed', () => {
    const history = parseHistoryLines('0 invoke open {"a":1}', '0 fail open', '1 invoke read', '1 ok read {"a":5}')
    expect(bankChecker(history, unlimited)).toMatchObject({ valid: true, stats: { total: 5 } })
  })

  test('reports the first of several reads that are equally wrong', () => {
    const verdict = bankChecker(historyWithReads('{"a":9,"b":10}', '{"a":10,"b":9}'), unlimited)
    expect(verdict).toMatchObject({ anomalies: [{ ops: [2] }] })
  })

  test('explains why it cannot check a history without reads, or with unknown operations or values', () => {
    expect(bankChecker(parseHistoryLines(...opened), unlimited)).toMatchObject({
      reason: 'no read completed',
    })
    expect(bankChecker(parseHistoryLines('0 invoke push'), unlimited)).toMatchObject({
      reason: expect.stringContaining('f "push": expected "read", "transfer" or "open"'),
    })
    expect(bankChecker(parseHistoryLines('0 invoke read', '0 ok read "rich"'), unlimited)).toMatchObject({
      reason: expect.stringContaining('value "rich": expected balances by account'),
    })
  })

  test('accepts balances as a list, and tolerates floating-point error', () => {
    const read = (value: string) => ['1 invoke read', `1 ok read ${value}`]
    expect(
      bankChecker(parseHistoryLines(...read('[5,5]'), ...read('[4,5]'), ...read('[4,6]')), unlimited),
    ).toMatchObject({ anomalies: [{ type: 'wrong-total', ops: [2] }] })
    const fractions = parseHistoryLines(...read('{"a":0.3,"b":0.3}'), ...read('{"a":0.1,"b":0.2,"c":0.3}'))
    expect(bankChecker(fractions, unlimited).valid).toBe(true)
  })

  describe('if the history opens the accounts', () => {
    const open = '0 invoke open {"a":5,"b":5}'
    const read = (value: string) => ['1 invoke read', `1 ok read ${value}`]

    test.each(['null', '{}', '{"a":null,"b":null}', '{"a":5}'])(
      'a read may return %s while the open is pending',
      (value) => {
        const before = parseHistoryLines(open, ...read(value), '0 ok open', ...read('{"a":5,"b":5}'))
        expect(bankChecker(before, unlimited).valid).toBe(true)
      },
    )

    test.each([
      ['null', ['missing-account', 'wrong-total']],
      ['{"b":10}', ['missing-account']],
      ['{"a":null,"b":10}', ['nil-balance']],
    ])('a read must not return %s once the open was acknowledged or observed', (value, types) => {
      const after = bankChecker(parseHistoryLines(open, '0 ok open', ...read(value)), unlimited)
      expect(listAnomalyTypes(after)).toEqual(types)
      const seen = parseHistoryLines(open, ...read('{"a":5,"b":5}'), ...read(value))
      expect(listAnomalyTypes(bankChecker(seen, unlimited))).toEqual(types)
    })

    test('transfers and later opens may create more accounts', () => {
      const transfer = (type: string) => `2 ${type} transfer {"from":"a","to":"c","amount":2}`
      const more = ['2 invoke open {"d":4}', '2 ok open']
      const history = (...text: readonly string[]) => parseHistoryLines(open, '0 ok open', ...text)
      const shown = read('{"a":3,"b":5,"c":2}')
      expect(bankChecker(history(transfer('invoke'), ...shown), unlimited).valid).toBe(true)
      expect(listAnomalyTypes(bankChecker(history(...shown, transfer('invoke')), unlimited))).toEqual([
        'unexpected-key',
      ])
      const both = history(...read('{"a":5,"b":5}'), ...more, ...read('{"a":5,"b":5,"d":4}'))
      expect(bankChecker(both, unlimited).valid).toBe(true)
    })
  })

  test('accepts a correct bank with several keys, and detects a corrupted balance', async () => {
    const change = fc.record({
      key: fc.constantFrom('x', 'y'),
      nth: fc.nat(9),
      by: fc.constantFrom(-2, -1, 1, 2),
    })
    await fc.assert(
      fc.property(bankHistories, change, (events, change) => {
        expect(bankChecker(History.from(events), unlimited).valid).not.toBe(false)
        const changed = corruptBalance(events, change)
        const isOpened = events.some(({ f, type, key }) => f === 'open' && type === 'ok' && key === change.key)
        const isChanged = changed.some((event, at) => event !== events[at])
        if (!isOpened || !isChanged) return
        const verdict = bankChecker(History.from(changed), unlimited)
        expect(verdict.valid === false && verdict.anomalies[0].summary).toMatch(`key ${change.key}: the read`)
      }),
      { numRuns },
    )
  })
})
