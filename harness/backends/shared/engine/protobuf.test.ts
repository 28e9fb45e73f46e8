import { expect, test } from 'vitest'
import { parseBuildKitOutput } from './protobuf.ts'

/** Encodes a length-delimited field: a string or a nested message. */
const field = (number: number, content: string | Buffer): Buffer => {
  const bytes = Buffer.from(content)
  return Buffer.concat([Buffer.from([number * 8 + 2, ...lengthOf(bytes.length)]), bytes])
}
const lengthOf = (length: number): readonly number[] =>
  length < 128 ? [length] : [(length % 128) + 128, Math.floor(length / 128)]

test('only step output and errors are extracted from a BuildKit event', () => {
  const long = `${'x'.repeat(300)}\n`
  const stream = Buffer.from([3 * 8, 0x96, 0x01])
  const event = Buffer.concat([
    field(1, Buffer.concat([field(1, 'sha256:1'), field(3, 'RUN false'), field(7, 'exit code: 1')])),
    field(2, field(1, 'progress')),
    field(3, Buffer.concat([field(1, 'sha256:1'), stream, field(4, long)])),
  ])
  expect(parseBuildKitOutput(event.toString('base64'))).toBe(`exit code: 1\n${long}`)
  expect(parseBuildKitOutput('')).toBe('')
})
