/** `wrap` has a fast path for plain text, which must match wrap-ansi. */
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import wrapAnsi from 'wrap-ansi'
import { foldLine, wrap } from './wrap.ts'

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

test('a terminal gets commands and paths whole, and progress with a hanging indent', () => {
  vi.stubEnv('COLUMNS', '60')
  onTestFinished(() => void vi.unstubAllEnvs())
  const [prose, path] = ['some words '.repeat(6).trim(), `results/${'x'.repeat(60)}`]
  const command = `npx schism shrink ${path} --keep findings`
  for (const line of [`repeat     ${command}`, `report     ${path}`]) expect(foldLine(line)).toEqual([line])
  expect(foldLine(`${prose}: ${command}`).at(-1)).toBe(`    ${command}`)
  expect(foldLine(prose, 10)).toEqual([prose.slice(0, 48), `${' '.repeat(10)}words some words`])
})
