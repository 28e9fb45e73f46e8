import { expect, test } from 'vitest'
import { findClosestName } from './suggestion.ts'

test('a fault without the name of its group suggests the whole name, and no similar fault', () => {
  expect(findClosestName('lose-answer', ['lose-unsynced', 'request:lose-answer'])).toBe('request:lose-answer')
})
