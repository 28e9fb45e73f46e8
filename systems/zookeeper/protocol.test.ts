import { describe, expect, it } from 'vitest'
import { FrameSplitter, JuteReader, JuteWriter } from './protocol.ts'

const message = new JuteWriter()
  .int(-2)
  .long(-3n)
  .text('zé')
  .bytes(Buffer.from([7]))
  .int(2)
const frame = message.text('a').text('').frame()

describe("ZooKeeper's wire format", () => {
  it('round-trips through Writer and Reader', () => {
    const [read, ...more] = new FrameSplitter().take(frame)
    expect(more).toEqual([])
    const fields = new JuteReader(read!)
    expect([fields.int(), fields.long(), fields.text()]).toEqual([-2, -3n, 'zé'])
    expect(fields.bytes()).toEqual(Buffer.from([7]))
    expect(fields.texts()).toEqual(['a', ''])
  })

  it('is reassembled from chunks of any size', () => {
    const stream = Buffer.concat([frame, frame, frame])
    for (const size of [1, 3, frame.length - 1, frame.length + 2, stream.length]) {
      const frames = new FrameSplitter()
      const messages: Buffer[] = []
      for (let at = 0; at < stream.length; at += size) messages.push(...frames.take(stream.subarray(at, at + size)))
      expect(messages).toEqual([1, 2, 3].map(() => frame.subarray(4)))
    }
  })

  it('decodes a length of -1 as an empty string', () => {
    expect(new JuteReader(new JuteWriter().int(-1).frame().subarray(4)).text()).toBe('')
  })

  it('rejects a truncated message', () => {
    expect(() => new JuteReader(Buffer.from([0, 0, 0, 5, 1])).bytes()).toThrow(RangeError)
    expect(() => new JuteReader(Buffer.alloc(3)).int()).toThrow(RangeError)
  })
})
