import { expect, test } from 'vitest'
import { TestWorld } from '../shared/testing/test-world.ts'
import { RaftNode } from './node.ts'

// Regression: the sender became leader again, and mistook the reply to an old heartbeat for a reply in its new term.
test('a follower rejects a heartbeat from an earlier term without confirming its round', () => {
  const world = new TestWorld('n2')
  const machine = { apply: () => null, snapshot: () => null, restore: () => {} }
  const node = new RaftNode(world, machine, { bug: 'none', snapshotAfter: 4, electionMs: 100 })
  const heartbeat = {
    type: 'AppendEntries',
    prevLogIndex: 0,
    prevLogTerm: 0,
    entries: [],
    leaderCommit: 0,
  }
  node.receive({ src: 'n1', dest: 'n2', body: { term: 12, round: 1, ...heartbeat } })
  node.receive({ src: 'n1', dest: 'n2', body: { term: 3, round: 118, ...heartbeat } })
  expect(world.sent.map(([, body]) => body)).toMatchObject([
    { term: 12, round: 1 },
    { term: 12, round: 0 },
  ])
})
