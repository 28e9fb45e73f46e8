import { expect, test } from 'vitest'
import { createTimestampStripper } from './logs.ts'

test('a line that was written in pieces keeps only its first timestamp', () => {
  const frames = ['T1 panic: ', 'T2 out of range\n', 'T3 exit 2\n'].map((text) => Buffer.from(text))
  expect(frames.map(createTimestampStripper()).join('')).toBe('T1 panic: out of range\nT3 exit 2\n')
})
