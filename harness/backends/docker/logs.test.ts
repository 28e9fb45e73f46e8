import { expect, test } from 'vitest'
import { createLogDecoder } from './logs.ts'

test('a line that was written in pieces keeps only its first timestamp, wherever a chunk ends', () => {
  const frames = ['T1 panic: ', 'T2 out of range\n', 'T3 exit 2\n'].map((text) =>
    Buffer.from([1, 0, 0, 0, 0, 0, 0, text.length, ...Buffer.from(text)]),
  )
  const chunks = [...Buffer.concat(frames)].map((byte) => Buffer.of(byte))
  expect(chunks.map(createLogDecoder({})).join('')).toBe('T1 panic: out of range\nT3 exit 2\n')
})
