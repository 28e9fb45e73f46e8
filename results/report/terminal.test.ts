/** `wrap` has a fast path for plain text, which must match wrap-ansi. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import wrapAnsi from 'wrap-ansi'
import { wrap } from './terminal.ts'

test('every text is wrapped as wrap-ansi wraps it', () => {
  const word = fc.constantFrom('a', 'read', 'linearizable', '1…→×', 'µs–—', '', '日本', 'a\nb')
  fc.assert(
    fc.property(fc.array(word, { maxLength: 6 }), fc.integer({ min: 1, max: 20 }), (words, width) => {
      const text = words.join(' ')
      expect(wrap(text, width)).toEqual(wrapAnsi(text, width).split('\n'))
    }),
    { numRuns: 300 },
  )
})
