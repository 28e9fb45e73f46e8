import { expect, test } from 'vitest'
import { ComposeDocument } from './document.ts'

/** Reads a file with this many levels of anchors, each of which uses the one before it `times` times. */
const readNested = (levels: number, times: number): unknown => {
  const lines = Array.from({ length: levels }, (_, level) => {
    const items = Array(times).fill(level === 0 ? 'x' : `*a${level - 1}`)
    return `x-${level}: &a${level} [${items.join(', ')}]`
  })
  const document = new ComposeDocument('compose.yml', lines.join('\n'))
  return document.interpolated({ value: () => undefined, unset: () => {} })
}

test('many services may share defaults that have aliases of their own', () => {
  expect(readNested(3, 50)).toHaveProperty('x-2.49.49.49', 'x')
})

test('an alias bomb is refused with its place', () => {
  expect(() => readNested(12, 10)).toThrow(
    /^compose\.yml:6:\d+: x-5: its aliases expand to more than/,
  )
})
