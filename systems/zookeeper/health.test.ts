import { describe, expect, it } from 'vitest'
import { findUnreadyReason, parseMode } from './health.ts'

const withModes = (...modes: readonly (string | undefined)[]) => modes.map((mode, n) => ({ name: `z${n + 1}`, mode }))

describe('an ensemble of ZooKeeper', () => {
  it('is ready when one leads and the others follow', () => {
    expect(findUnreadyReason(withModes('follower', 'leader', 'follower'))).toBeUndefined()
  })

  it.each([
    [withModes('follower', undefined, 'leader'), 'z2 neither leads nor follows'],
    [withModes('follower', 'follower', 'follower'), 'nobody leads'],
    [withModes('leader', 'follower', 'leader'), 'z1, z3 leads'],
    [withModes('leader', 'follower', 'observer'), 'the mode of z3 is observer'],
  ])('is not ready: $1', (states, reason) => {
    expect(findUnreadyReason(states)).toBe(reason)
  })
})

describe('the answer to srvr', () => {
  it('contains the mode', () => {
    expect(parseMode('Zookeeper version: 3.8.0\nLatency: 0\nMode: leader\nNode count: 7\n')).toBe('leader')
  })

  it('contains no mode while the server is not serving', () => {
    expect(parseMode('This ZooKeeper instance is not currently serving requests\n')).toBeUndefined()
    expect(parseMode('')).toBeUndefined()
  })
})
