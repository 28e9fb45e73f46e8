import { describe, expect, test } from 'vitest'
import type { Body } from '../../../harness/index.ts'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import { Store } from '../shared/store.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import { PING_MS } from './messages.ts'
import { Server } from './server.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('chain', TIME_LIMIT_S)

describe('a chain', () => {
  test.for(['tail', 'any'])('keeps its promises in the correct build with reads=%s', async (reads) => {
    expect(await listInvalidRuns(target({ reads }, { nodes: 4 }), 3)).toEqual([])
  })
})

// Regression: the master added a server that then lost its new state in a power failure, which caused stale reads.
test('a joining server reports its new state to the master only once that state is durable', () => {
  const syncs: (() => void)[] = []
  const world = new TestWorld('n1', (then) => syncs.push(then))
  const options = {
    bug: 'none',
    snapshotAfter: 100,
    batch: 64,
    master: 'm1',
    reads: 'any',
  } as const
  const server = new Server(world, options)
  const sync = () => {
    for (const then of syncs.splice(0)) then()
  }
  const receive = (src: string, body: Body) => server.receive({ src, dest: 'n1', body })
  const since = () => {
    world.sent = []
    world.pass(PING_MS)
    return world.sent.find(([, { type }]) => type === 'ping')![1].since
  }
  receive('m1', {
    type: 'configuration',
    configuration: { epoch: 4, chain: ['n2'], joiner: 'n1' },
  })
  sync()
  receive('n2', { type: 'state', epoch: 4, index: 0, state: new Store().snapshot() })
  expect(since()).toBe(0)
  sync()
  expect(since()).toBe(4)
})
