import { describe, expect, it } from 'vitest'
import { findUnreadyReason } from './health.ts'

const state = (name: string, role: string, connected = 3) => ({
  name,
  connected,
  queues: [{ name: 'queue', role }],
})
const followers = [state('n2', 'follower'), state('n3', 'follower')]

describe('RabbitMQ', () => {
  it('is ready with one leader and all replicas, or before the queue exists', () => {
    expect(findUnreadyReason([state('n1', 'leader'), ...followers])).toBeUndefined()
    expect(findUnreadyReason([{ name: 'n1', connected: 1, queues: [] }])).toBeUndefined()
  })

  it.each([
    [state('n1', 'follower'), 'leaders of queue: none, expected one'],
    [state('n1', 'leader', 2), 'n1 is connected to 1 of 2 other nodes'],
    [state('n1', 'recover'), 'n1 is recover in queue'],
  ])('is not ready if a node reports %j', (first, reason) => {
    expect(findUnreadyReason([first, ...followers])).toBe(reason)
  })

  it('is not ready with two leaders', () => {
    const reason = 'leaders of queue: n1, n2, expected one'
    expect(findUnreadyReason([state('n1', 'leader'), state('n2', 'leader'), followers[1]!])).toBe(reason)
  })
})
