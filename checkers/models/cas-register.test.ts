/** Each checker of registers must refuse a compare-and-set with more items than it reads. */
import { describe, expect, test } from 'vitest'
import { readHistoryFrom } from '../../results/formats/read.ts'
import { unlimited } from '../core/checker.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import sequential from '../strong-consistency/sequential/index.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import casRegister from './cas-register.ts'

const { registers: _, ...withoutShortcuts } = casRegister

describe.each([
  ['linearizable', linearizable(casRegister)],
  ['the general search', linearizable(withoutShortcuts)],
  ['sequential', sequential.check],
])('%s', (_, check) => {
  test.each([
    ['["a","x","z"]', 'ok', '["a","x","z"]'],
    ['[1,2,3]', 'fail', '[1,2,3]'],
    ['[1,2,3]', 'info', '[1,2,3]'],
    ['[1,2]', 'fail', '[1,2,3,4]'],
  ])('does not judge a cas of %s that completes as %s with %s', (value, type, result) => {
    const history = parseHistoryLines(`0 invoke cas ${value}`, `0 ${type} cas ${result}`)
    expect(check(history, unlimited)).toMatchObject({
      valid: 'unknown',
      reason: expect.stringContaining('expected [from, to]'),
    })
  })

  test('reads what a failed cas saw in a history without invocations', () => {
    const judge = (saw: number) => {
      const events = [
        { process: 0, type: 'ok', f: 'write', value: 1 },
        { process: 0, type: 'fail', f: 'cas', value: [0, 2, saw] },
      ]
      const { history } = readHistoryFrom(events.map((one) => JSON.stringify(one)).join('\n'), 'h')
      return check(history, unlimited).valid
    }
    expect([judge(1), judge(7)]).toEqual([true, false])
  })
})
