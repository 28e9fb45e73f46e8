/** `wrap` has a fast path for plain text, which must match wrap-ansi. */
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import wrapAnsi from 'wrap-ansi'
import { foldLine, wrap } from './terminal.ts'

test('every text is wrapped as wrap-ansi wraps it', async () => {
  const word = fc.constantFrom('a', 'read', 'linearizable', '1…→×', 'µs–—', '', '日本', 'a\nb')
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 6 }), fc.integer({ min: 1, max: 20 }), (words, width) => {
      const text = words.join(' ')
      expect(wrap(text, width)).toEqual(wrapAnsi(text, width).split('\n'))
    }),
    { numRuns: 300 },
  )
})

test.each([
  ['a terminal', '60', [51, 52]],
  ['a log', '', [98]],
])('a long line in %s', (_, columns, lengths) => {
  vi.stubEnv('COLUMNS', columns)
  onTestFinished(() => void vi.unstubAllEnvs())
  const line = `  ${'1 lost, '.repeat(11)}and more`
  expect(foldLine(line).map(({ length }) => length)).toEqual(lengths)
  expect(foldLine(line).join(' ').split(/ +/)).toEqual(line.split(/ +/))
})
