import { describe, expect, test } from 'vitest'
import type { Body } from '../../../harness/index.ts'
import { huntFactory, listInvalidRuns } from '../../../harness/testing/trials.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import { Server } from './server.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('primary-backup', TIME_LIMIT_S)

describe('primary-backup replication', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({ bug: 'none' }, { nodes: 4 }), 4)).toEqual([])
  })
})

// Regression: the primary believed that its backup had the new view's state, and served no client for half a minute.
test('the primary ignores a late acknowledgement from its backup in the previous view', () => {
  const syncs: (() => void)[] = []
  const world = new TestWorld('n1', (then) => syncs.push(then))
  const options = { bug: 'none', snapshotAfter: 100, batch: 64, viewService: 'v1' } as const
  const server = new Server(world, options)
  const sync = () => {
    for (const then of syncs.splice(0)) then()
  }
  const receive = (src: string, body: Body) => server.receive({ src, dest: 'n1', body })
  const enter = (number: number) =>
    receive('v1', {
      type: 'view',
      view: { number, primary: 'n1', backup: 'n2', isFirst: number === 1 },
      acknowledged: false,
    })
  const isReady = () => world.sent.findLast(([, { type }]) => type === 'ping')![1].isReady
  enter(1)
  sync()
  receive('n2', { type: 'mirrored', view: 1, index: 0 })
  expect(isReady()).toBe(true)
  enter(2)
  receive('n2', { type: 'mirrored', view: 1, index: 0 })
  sync()
  expect(isReady()).toBe(false)
})
