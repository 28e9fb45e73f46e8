import { expect, test } from 'vitest'
import { SignalFreezer } from './signal-freezer.ts'

/** A node with the processes 1 and 2. @param child is forked just before the first signal arrives */
const setUp = (child?: number) => {
  const stopped = new Map([1, 2].map((pid) => [pid, false]))
  const freezer = new SignalFreezer({
    list: async () => [...stopped].map(([pid, isStopped]) => ({ pid, command: '', isStopped })),
    signal: async (pids, signal) => {
      if (child !== undefined && !stopped.has(child)) stopped.set(child, false)
      for (const pid of pids) stopped.set(pid, signal === 'SIGSTOP')
    },
  })
  return { freezer, listRunning: () => [...stopped.keys()].filter((pid) => !stopped.get(pid)) }
}

test('a pause also stops a process that was forked meanwhile', async () => {
  const { freezer, listRunning } = setUp(3)
  await freezer.pause(['n1'])
  expect(listRunning()).toEqual([])
  await freezer.resume(['n1'])
  expect(listRunning()).toEqual([1, 2, 3])
})

test('resuming a node does not continue a process that another fault has stopped', async () => {
  const { freezer, listRunning } = setUp()
  await freezer.signal([2], 'SIGSTOP')
  await freezer.pause(['n1'])
  await freezer.resume(['n1'])
  expect(listRunning()).toEqual([1])
})

test('SIGCONT for a process of a paused node takes effect only when the node resumes', async () => {
  const { freezer, listRunning } = setUp()
  await freezer.signal([2], 'SIGSTOP')
  await freezer.pause(['n1'])
  await freezer.signal([2], 'SIGCONT')
  expect(listRunning()).toEqual([])
  await freezer.resume(['n1'])
  expect(listRunning()).toEqual([1, 2])
})
