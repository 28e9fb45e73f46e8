import { expect, test } from 'vitest'
import { milliseconds } from '../../base/clock.ts'
import { random } from '../../base/random.ts'
import type { StartProgram } from '../../plugin/program.ts'
import { Scheduler } from '../shared/simulated/scheduler.ts'
import { SimNode } from './node.ts'

/** Runs a program on one node for 100 simulated ms. `events` schedules the faults and messages. */
const simulateNode = async (start: StartProgram, events: (node: SimNode, scheduler: Scheduler) => void) => {
  const scheduler = new Scheduler()
  const node = new SimNode('n1', start, {
    scheduler,
    nodes: ['n1'],
    random: random(1),
    send: () => {},
    printed: () => {},
    failed: (_, error) => {
      throw error
    },
  })
  node.begin()
  events(node, scheduler)
  await scheduler.run(new Promise<void>((resolve) => void scheduler.after(milliseconds(100), resolve)))
}

test('messages and timers wait while a node is paused, and a waiting timer can still be cancelled', async () => {
  const received: string[] = []
  await simulateNode(
    ({ after }) => {
      const cancel = after(10, () => received.push('reminder'))
      after(10, () => received.push('timer'))
      return {
        receive: ({ body }) => {
          received.push(body.type)
          cancel()
        },
      }
    },
    (node, scheduler) => {
      const at = (ms: number, work: () => void) => scheduler.at(milliseconds(ms), work)
      at(5, () => node.pause())
      at(8, () => node.receive({ src: 'c1', dest: 'n1', body: { type: 'answer' } }))
      at(50, () => {
        expect(received).toEqual([])
        node.resume()
      })
    },
  )
  expect(received).toEqual(['answer', 'timer'])
})

test('a sync that began while the disk was slow ends soon once it is fast again', async () => {
  const ends: number[] = []
  await simulateNode(
    ({ storage, steady }) => {
      storage.put('key', 1)
      storage.sync(() => ends.push(steady()))
      return { receive: () => {} }
    },
    (node, scheduler) => {
      node.slowness = 1000
      scheduler.at(milliseconds(20), () => {
        expect(ends).toEqual([])
        node.slowness = 1
      })
    },
  )
  expect(ends).toEqual([expect.any(Number)])
  expect(ends[0]).toBeGreaterThan(20)
  expect(ends[0]).toBeLessThan(25)
})
