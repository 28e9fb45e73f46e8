import { describe, expect, it } from 'vitest'
import { DefiniteError, Refused } from '../../harness/index.ts'
import { classifyError } from './errors.ts'
import { ZooKeeperError } from './session.ts'

describe('a ZooKeeper error is definite', () => {
  it.each([
    [-101, 'no node'],
    [-103, 'bad version'],
    [-110, 'node exists'],
    [-112, 'session expired'],
    [-118, 'session moved'],
    [-119, 'server is read-only'],
  ])('when the leader refused: %i', (code, message) => {
    expect(classifyError(new ZooKeeperError(code))).toEqual(new DefiniteError(message))
  })

  it('when it is a Refused (a failed compare-and-set), which is returned unchanged', () => {
    const refused = new Refused([1, 2, 3])
    expect(classifyError(refused)).toBe(refused)
  })
})

describe('a ZooKeeper error is indefinite', () => {
  it.each([
    new ZooKeeperError(-1),
    new ZooKeeperError(-3),
    // Connection loss and timeout, in case a server ever sends these codes.
    new ZooKeeperError(-4),
    new ZooKeeperError(-7),
    // An unknown code, as a later version might send.
    new ZooKeeperError(-200),
    new Error('the connection closed'),
    new Error('read ECONNRESET'),
    new RangeError('the message is too short'),
    // This has the code of a definite error, but it is not a ZooKeeperError, so it is indefinite.
    Object.assign(new Error('bad version'), { code: -103 }),
  ])('when the change may have been made: $message', (error) => {
    expect(classifyError(error)).toBe(error)
  })

  it('when the thrown value is not an Error', () => {
    expect(classifyError(-103)).toBe(-103)
  })
})
