import { expect, test } from 'vitest'
import { compilePattern, findPatternProblem } from './patterns.ts'

test('a pattern that would cause catastrophic backtracking is matched quickly', () => {
  const pattern = compilePattern('^(.+)+x$')
  expect([pattern.test('a'.repeat(200)), pattern.test('aax')]).toEqual([false, true])
})

test('a pattern that needs backtracking is refused', () => {
  expect(findPatternProblem('(a+)+\\1')).toMatch(/without lookarounds, backreferences/)
})
