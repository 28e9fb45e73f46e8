import { describe, expect, it } from 'vitest'
import { findLiveness, identifyOwnController } from '../../../base/controller.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { callEngine, describeEngineError } from './engine.ts'
import { joinFrames } from './frames.ts'

const coded = (code: string) => Object.assign(new Error(`connect ${code}`), { code })

describe('describeEngineError', () => {
  it('returns the engine’s own message on one line', () => {
    const error = Object.assign(new Error('(HTTP 500)'), { json: { message: 'a\n b' } })
    expect(describeEngineError(error)).toBe('a; b')
  })
})

describe('callEngine', () => {
  const refused = (statusCode: number) => () => Promise.reject(Object.assign(new Error('no'), { statusCode }))
  it('makes every failure an EnvironmentError that says what was tried', async () => {
    await expect(callEngine('x', refused(500))).rejects.toThrow(new EnvironmentError('cannot x: no'))
  })
  it('reports a broken connection without naming the request', async () => {
    const failing = callEngine('x', () => Promise.reject(coded('ECONNRESET')))
    await expect(failing).rejects.toThrow(/^the Docker engine at .* broke the connection off/)
  })
  it('returns undefined only for the tolerated statuses', async () => {
    expect(await callEngine('x', refused(404), [404])).toBeUndefined()
    await expect(callEngine('x', refused(409), [404])).rejects.toThrow(EnvironmentError)
  })
})

describe('a controller label', () => {
  const scope = identifyOwnController().split(':')[2]

  it.each([
    ['this process', identifyOwnController(), 'alive'],
    ['an earlier process with the same id', `${process.pid}:1:${scope}`, 'dead'],
    ['a process that has ended', `4194304:1:${scope}`, 'dead'],
    ['a process in another PID namespace', '4194304:1:0123456789ab', 'unknown'],
    ['nothing', '', 'unknown'],
  ])('that names %s is correctly classified as alive, dead or unknown', (_, controller, liveness) => {
    expect(findLiveness(controller)).toBe(liveness)
  })
})

describe('joinFrames', () => {
  const frame = (stream: number, text: string) => {
    const header = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0])
    header.writeUInt32BE(text.length, 4)
    return Buffer.concat([header, Buffer.from(text)])
  }
  it('concatenates stdout and stderr frames in their original order', () => {
    const framed = Buffer.concat([frame(1, 'a\n'), frame(2, 'b\n'), frame(1, 'c\n')])
    expect(joinFrames(framed).toString()).toBe('a\nb\nc\n')
  })
  it('returns the partial payload of a truncated frame', () => {
    expect(joinFrames(frame(1, 'abc').subarray(0, 10)).toString()).toBe('ab')
    expect(joinFrames(Buffer.alloc(3)).toString()).toBe('')
  })
})
