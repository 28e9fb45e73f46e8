import { ErrorCode, NatsError } from 'nats'
import { describe, expect, it } from 'vitest'
import { DefiniteError, Refused } from '../../harness/index.ts'
import { classifyError } from './errors.ts'
import { JetStreamError } from './stream.ts'

describe('a NATS error is definite', () => {
  it.each([
    new JetStreamError(10071, 'wrong last sequence: 5'),
    new JetStreamError(10060, 'expected stream does not match'),
    new JetStreamError(10054, 'message size exceeds maximum allowed'),
    new JetStreamError(10109, 'invalid operation on sealed stream'),
  ])('when no server stored the message: $message', (error) => {
    expect(classifyError(error)).toEqual(new DefiniteError(error.message))
  })

  it('when there are no responders', () => {
    expect(classifyError(NatsError.errorForCode(ErrorCode.NoResponders))).toEqual(new DefiniteError('no responders'))
  })

  it('when it is a Refused (a failed compare-and-set), which is returned unchanged', () => {
    const refused = new Refused([1, 2, 3])
    expect(classifyError(refused)).toBe(refused)
  })
})

describe('a NATS error is indefinite', () => {
  it.each([
    // The driver reports these for requests that are pending when the connection closes.
    NatsError.errorForCode(ErrorCode.Timeout),
    NatsError.errorForCode(ErrorCode.ConnectionClosed),
    NatsError.errorForCode(ErrorCode.Disconnect),
    // Only the leader reports these, and the message is already in the Raft log.
    new JetStreamError(10077, 'error storing message'),
    new JetStreamError(10023, 'insufficient resources'),
    new JetStreamError(10002, 'resource limits exceeded for account'),
    new JetStreamError(10008, 'JetStream system temporarily unavailable'),
    new JetStreamError(0, 'raft: not leader'),
    new SyntaxError('Unexpected end of JSON input'),
    // These have the codes of definite errors, but they are plain Errors and not responses from NATS, so they are
    // indefinite.
    Object.assign(new Error('wrong last sequence: 5'), { code: 10071 }),
    Object.assign(new Error('503'), { code: '503' }),
  ])('when the message may be stored: $message', (error) => {
    expect(classifyError(error)).toBe(error)
  })

  it('when the thrown value is not an Error', () => {
    expect(classifyError('503')).toBe('503')
  })
})
