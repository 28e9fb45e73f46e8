import { describe, expect, test } from 'vitest'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../../harness/testing/trials.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import type { Bug } from './bugs.ts'
import { CausalOrder } from './causal.ts'
import { type DisseminationOptions, EagerBroadcast, LazyBroadcast } from './dissemination.ts'
import type { BroadcastItem } from './item.ts'
import { FifoOrder } from './order.ts'
import { TotalOrder } from './total.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 6

const target = huntFactory('broadcast', TIME_LIMIT_S)

describe('broadcast', () => {
  test.for([
    ['eager', 4],
    ['lazy', 2],
    ['gossip', 2],
  ] as const)('the correct build, %s, keeps its promises in %i runs', async ([spread, seeds]) => {
    expect(await listInvalidRuns(target({ spread }), seeds)).toEqual([])
  })

  test.for([EagerBroadcast, LazyBroadcast])(
    'a late packet from a node that has since lost its disk is forwarded back to that node: %o',
    (Layer) => {
      const sent: string[] = []
      const layer = new Layer({
        world: new TestWorld('n2'),
        incarnation: 'n2.a',
        items: () => [],
        links: { send: (name: string) => sent.push(name) },
        heartbeats: { onSuspicion: () => {}, isSuspected: () => false },
      } as unknown as DisseminationOptions)
      layer.onIncarnation('n1.new')
      layer.forward({ incarnation: 'n1.old', number: 1, stamp: null, message: 7 }, 'n1')
      expect(sent).toEqual(['n1', 'n3'])
    },
  )

  const runWithFaults = async (seed: number, faults: readonly string[]) => {
    const episodes = faults.map((fault, nth) => ({
      at: 0.5 + nth,
      for: 0.3,
      fault,
      plan: { targets: ['n1'] },
    }))
    const run = drawRun(target({}, { nodes: 3 }), seed)
    return simulateRun({ ...run, rate: 300, schedule: { episodes } })
  }

  test.for([1, 2, 3])(
    'a sequencer that loses its disk, and then restarts, causes no violation and keeps making progress, seed %i',
    async (seed) => {
      const { proof, verdicts } = await runWithFaults(seed, ['wipe', 'kill', 'wipe', 'kill'])
      expect(proof?.anomaly).toBeUndefined()
      const total = verdicts['broadcast total']!
      expect(total.valid).toBe(true)
      const { acknowledged, broadcasts } = total.stats!
      expect(Number(acknowledged)).toBeGreaterThan(0.5 * Number(broadcasts))
    },
  )

  // Regression: items that arrived while the node was replaying its log were processed twice.
  test('a node that restarts repeatedly delivers no message twice', async () => {
    for (let seed = 1; seed <= 2; seed++) {
      const { proof } = await runWithFaults(seed, ['kill', 'kill', 'kill', 'kill', 'kill'])
      expect(proof?.anomaly, `seed ${seed}`).toBeUndefined()
    }
  })
})

/** Builds an item whose stamp is the given vector clock. */
const item = (incarnation: string, stamp: Readonly<Record<string, number>>, message: number): BroadcastItem => ({
  incarnation,
  number: message,
  stamp,
  message,
})

describe('the order layers', () => {
  // The scenario is figure 4 of Birman, Schiper and Stephenson 1991.
  test('causal order holds back a reply that overtakes the original message', () => {
    const ordered = (bug: Bug | 'none'): readonly unknown[] => {
      const delivered: unknown[] = []
      const deliver = ({ message }: BroadcastItem): void => void delivered.push(message)
      const order = new CausalOrder({ incarnation: 'c.1', bug, deliver })
      order.take(item('b.1', { 'a.1': 1, 'b.1': 1 }, 2))
      order.take(item('a.1', { 'a.1': 1 }, 1))
      return delivered
    }
    expect(ordered('none')).toEqual([1, 2])
    expect(ordered('GO3')).toEqual([2, 1])
  })

  test('FIFO order holds back a message until its sender’s earlier messages arrive, across incarnations', () => {
    const delivered: unknown[] = []
    const order = new FifoOrder('c.1', ({ message }) => void delivered.push(message))
    order.take(item('a.2', { 'a.1': 2, 'a.2': 1 }, 3))
    order.take(item('a.1', { 'a.1': 2 }, 2))
    expect(delivered).toEqual([])
    order.take(item('a.1', { 'a.1': 1 }, 1))
    expect(delivered).toEqual([1, 2, 3])
  })

  test('a causal stamp lists the messages delivered since the node’s last broadcast', () => {
    const order = new CausalOrder({ incarnation: 'c.1', bug: 'none', deliver: () => {} })
    order.take(item('a.1', { 'a.1': 1 }, 1))
    expect(order.stamp(7)).toEqual({ stamp: { 'a.1': 1, 'c.1': 1 }, after: [1] })
    order.take(item('b.1', { 'b.1': 1 }, 2))
    const { stamp, after } = order.stamp(8)
    expect(stamp).toEqual({ 'a.1': 1, 'b.1': 1, 'c.1': 2 })
    expect(after).toEqual([7, 2])
  })

  /** Builds a node's total-order layer. `unstable` holds the callbacks of control messages that are not stable yet. */
  const totalOrder = (self: string) => {
    const delivered: unknown[] = []
    const unstable: (() => void)[] = []
    const order: TotalOrder = new TotalOrder({
      world: {
        assert: new TestWorld('n1').assert,
        self,
        nodes: ['a', 'b', 'c'],
        after: () => () => {},
      },
      incarnation: `${self}.1`,
      bug: 'none',
      deliver: ({ message }) => void delivered.push(message),
      broadcastControl: (stamp) => order.take({ incarnation: `${self}.1`, number: 100, stamp, message: null }),
      whenStable: (_, then) => void unstable.push(then),
      finish: () => {},
    })
    return { order, delivered, unstable }
  }
  const control = (incarnation: string, stamp: BroadcastItem['stamp']): BroadcastItem => ({
    incarnation,
    number: 1,
    stamp,
    message: null,
  })
  const place = (incarnation: string, nth: number, of: string): BroadcastItem =>
    control(incarnation, { kind: 'sequence', sequence: nth, of })

  test('a new sequencer ignores a late sequence number that its epoch does not confirm', () => {
    const { order, delivered } = totalOrder('a')
    order.take(control('a.0', { kind: 'epoch', past: [] }))
    order.take(item('c.1', {}, 1))
    order.start()
    order.take(place('a.0', 1, 'c.1/1'))
    expect(delivered).toEqual([])
  })

  test('after a sequencer has lost its disk, only the sequence numbers that its next incarnation confirms are valid', () => {
    const { order, delivered } = totalOrder('b')
    for (const message of [1, 2, 3]) order.take(item(`c.${message}`, {}, message))
    order.take(control('a.1', { kind: 'epoch', past: [] }))
    order.take(place('a.1', 1, 'c.1/1'))
    order.onIncarnation('a.2')
    order.take(place('a.1', 2, 'c.2/2'))
    expect(delivered).toEqual([1])
    order.take(control('a.2', { kind: 'epoch', past: [['a.1', 1]] }))
    order.take(place('a.2', 1, 'c.3/3'))
    expect(delivered).toEqual([1, 3])
  })

  test('delivery waits for the latest epoch when a sequencer’s incarnations are learned out of order', () => {
    const { order, delivered } = totalOrder('b')
    order.take(item('c.1', {}, 1))
    for (const incarnation of ['a.3', 'a.1', 'a.2']) order.onIncarnation(incarnation)
    order.take(control('a.1', { kind: 'epoch', past: [] }))
    order.take(place('a.3', 1, 'c.1/1'))
    expect(delivered).toEqual([])
    const past = [
      ['a.1', 0],
      ['a.2', 0],
    ] as const
    order.take(control('a.3', { kind: 'epoch', past }))
    expect(delivered).toEqual([1])
  })

  test('a sequencer delivers a message only once its sequence number is stable', () => {
    const { order, delivered, unstable } = totalOrder('a')
    order.start()
    order.take(item('b.1', {}, 1))
    expect(delivered).toEqual([])
    for (const stable of unstable) stable()
    expect(delivered).toEqual([1])
  })
})
