import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import casRegister from '../../models/cas-register.ts'
import { splitIntoParts } from '../../shared/part.ts'
import { bruteForceLinearizable, parseHistoryLines, randomHistories } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { casRegisterDataType } from '../../testing/subjects.ts'
import { explainViolation } from './explain-violation.ts'

const numRuns = propertyRuns(3000)

describe('the explanation of a violation', () => {
  test('never claims a stale read or an unwritten value in a linearizable history', async () => {
    let right = 0
    await assertWithCoverage(
      fc.property(randomHistories(casRegisterDataType, 7), (history) => {
        if (!bruteForceLinearizable(history, casRegister)) return
        right++
        for (const part of splitIntoParts(history, casRegister)) {
          const { type, summary } = explainViolation(history, part, casRegister)
          expect(type).toBe('nonlinearizable')
          expect(summary).toMatch(/^key .: (no order of these|.*not possible in any order$)/)
        }
      }),
      { numRuns },
      () => expect(right).toBeGreaterThan(numRuns / 4),
    )
  })

  test('mentions a failed write that would have explained the read', () => {
    const summarize = (...text: readonly string[]): string => {
      const history = parseHistoryLines(...text)
      return explainViolation(history, splitIntoParts(history, casRegister)[0]!, casRegister).summary
    }
    const read = ['1 invoke read', '1 ok read 7']
    expect(summarize(...read)).toMatch(/although 7 had not been written by then$/)
    expect(summarize('0 invoke write 7', '0 fail write 7', ...read)).toMatch(
      /although 7 had not been written by then; the write that process 0 began at event 0 failed$/,
    )
    expect(summarize('0 invoke write 8', '0 fail write 8', ...read)).toMatch(/by then$/)
    expect(summarize(...read, '0 invoke write 7', '0 fail write 7')).toMatch(/by then$/)
  })

  test('shows times in seconds, with more digits if milliseconds do not tell events apart', () => {
    const summarize = (unit: number): string => {
      const events = [...parseHistoryLines('0 invoke read', '0 ok read 7')].map((event) => ({
        ...event,
        time: 2e9 + event.time * unit,
      }))
      const history = parseHistoryLines('0 invoke read', '0 ok read 7')
      events.forEach(({ time }, at) => {
        history.columns.time[at] = time
      })
      return explainViolation(history, splitIntoParts(history, casRegister)[0]!, casRegister).summary
    }
    expect(summarize(5e6)).toContain('process 0 read 7 between 2.000 and 2.005 s')
    expect(summarize(5e3)).toContain('process 0 read 7 between 2.000000 and 2.000005 s')
  })
})
