import { expect, test } from 'vitest'
import { ComposeDocument } from './document.ts'

/** Reads a file with this many levels of anchors, each of which uses the one before it `times` times. */
const readNested = (levels: number, times: number, isMerged = false): unknown => {
  const lines = Array.from({ length: levels }, (_, level) => {
    const list = `[${Array(times).fill(level === 0 ? '{a: x}' : `*a${level - 1}`)}]`
    return `x-${level}: &a${level} ${isMerged ? `{<<: ${list}}` : list}`
  })
  const document = ComposeDocument.parse('compose.yml', lines.join('\n'))[0]!
  return document.interpolated({ value: () => undefined, unset: () => {} })
}

test('many services may share defaults that have aliases of their own', () => {
  expect(readNested(3, 40)).toHaveProperty('x-2.39.39.39.a', 'x')
})

test.each([false, true])('an alias bomb is refused (with merge keys: %s)', (isMerged) => {
  expect(() => readNested(12, 10, isMerged)).toThrow(/^compose\.yml: its aliases expand to more/)
})
