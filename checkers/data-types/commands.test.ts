import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { History } from '../core/history/history.ts'
import { commandsChecker, findDifference } from './commands.ts'

const value = { send: 'SELECT 1', expect: [[1]] }
const buildHistory = (...outcomes: readonly (readonly [type: string, answer?: unknown])[]) =>
  History.from(
    outcomes.flatMap(([type, answer], process) => [
      { type: 'invoke', process, f: 'command', value, time: process * 10 },
      { type, process, f: 'command', value: { ...value, answer }, time: process * 10 + 5 },
    ]) as never,
  )

test('an unexpected answer is a violation that names its command', () => {
  const verdict = commandsChecker(buildHistory(['ok', [[1]]], ['ok', [[0]]]), unlimited)
  expect(verdict).toMatchObject({
    valid: false,
    anomalies: [
      {
        type: 'unexpected-answer',
        summary: 'SELECT 1: answer[0][0] is 0, expected 1',
        ops: [2],
      },
    ],
  })
})

test('expected answers are valid, and an indeterminate command makes the verdict unknown', () => {
  expect(commandsChecker(buildHistory(['ok', [[1]]]), unlimited).valid).toBe(true)
  expect(commandsChecker(buildHistory(['ok', [[1]]], ['info']), unlimited).valid).toBe('unknown')
})

const isAsExpected = (answer: unknown, expected: unknown): boolean => findDifference(answer, expected) === undefined

describe('findDifference', () => {
  test('matches any value with itself, and scalars only if they are equal', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), fc.jsonValue(), (one, other) => {
        expect(isAsExpected(one, one)).toBe(true)
        const isEqual = JSON.stringify(one) === JSON.stringify(other)
        if (typeof one !== 'object' && typeof other !== 'object') expect(isAsExpected(one, other)).toBe(isEqual)
      }),
    )
  })
  test.each([
    [{ a: 1, b: 2 }, { a: 1 }, true],
    [{ a: 1 }, { a: 1, b: 2 }, false],
    [[1, 2], [1], false],
    [[{ a: 1, b: 2 }], [{ b: 2 }], true],
    [null, {}, false],
    [[], {}, false],
    [{ a: [1] }, { a: [1] }, true],
  ])('whether the answer %j matches the expectation %j is %s', (answer, expected, isRight) => {
    expect(isAsExpected(answer, expected)).toBe(isRight)
  })
})
