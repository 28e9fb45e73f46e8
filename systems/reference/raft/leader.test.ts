import { expect, test } from 'vitest'
import { TestWorld } from '../shared/testing/test-world.ts'
import { Leader } from './leader.ts'
import { Log } from './log.ts'

/** n1 leads n2 and n3, and n4 is a learner. The log is long enough to need several messages. */
const leading = () => {
  const world = new TestWorld('n1')
  const log = new Log<unknown>(world.storage)
  const configuration = { voters: { n1: 'a', n2: 'b', n3: 'c' }, learners: ['n4'] }
  log.append({ term: 1, command: null, configuration })
  for (let n = 0; n < 300; n++) log.append({ term: 1, command: n })
  const leader = new Leader({
    world,
    log,
    currentTerm: 1,
    commitIndex: 0,
    lastApplied: 0,
    lease: undefined,
    has: () => false,
    commitUpTo: () => {},
    onCaughtUp: () => {},
  })
  /** The number of messages to a server since the last call. */
  const sentTo = (name: string): number => {
    const sent = world.sent.filter(([dest]) => dest === name)
    world.sent = []
    return sent.length
  }
  sentTo('n2')
  return { leader, sentTo }
}

test('a duplicated AppendEntries reply does not trigger a second message', () => {
  const { leader, sentTo } = leading()
  const behind = { identity: 'b', term: 1, round: 1, success: false, nextIndex: 1 }
  const ahead = { identity: 'b', term: 1, round: 1, success: true, matchIndex: 64 }
  for (const answer of [behind, ahead]) {
    leader.receiveAppendEntriesReply('n2', answer as never)
    expect(sentTo('n2')).toBe(1)
    leader.receiveAppendEntriesReply('n2', answer as never)
    expect(sentTo('n2')).toBe(0)
  }
})

test('the leader starts replicating to a learner that has part of the log from an earlier leader', () => {
  const { leader, sentTo } = leading()
  leader.receiveIdentity('n4', { type: 'Identity', identity: 'd', isEmpty: false })
  expect(sentTo('n4')).toBe(1)
})
