import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { random } from '../../harness/index.ts'
import { testTopology } from '../../harness/testing/faults.ts'
import partition, { computeGrudge, type PartitionPlan } from './partition.ts'

const names = (size: number) => testTopology(size).members.map(({ name }) => name)

describe('partition shapes', () => {
  test('isolating a node cuts its links in both directions, and no other links', () => {
    expect(computeGrudge({ shape: 'isolate', targets: ['n1'] }, names(3))).toEqual({
      n1: ['n2', 'n3'],
      n2: ['n1'],
      n3: ['n1'],
    })
  })

  test('cutting the link from n1 to the role "server" isolates n1 from all other servers', () => {
    const plan = { shape: 'link', from: 'n1', to: 'server' } as const
    expect(computeGrudge(plan, names(3), testTopology(3).members)).toEqual(
      computeGrudge({ shape: 'isolate', targets: ['n1'] }, names(3)),
    )
  })

  test('the shape "apart" cuts the targets off from the other nodes and from each other', () => {
    expect(computeGrudge({ shape: 'apart', targets: ['n1', 'n2'] }, names(4))).toEqual({
      n1: ['n2', 'n3', 'n4'],
      n2: ['n1', 'n3', 'n4'],
      n3: ['n1', 'n2'],
      n4: ['n1', 'n2'],
    })
  })

  test('a deaf node can send but not receive', () => {
    expect(computeGrudge({ shape: 'deaf', targets: ['n1'] }, names(3))).toEqual({
      n1: ['n2', 'n3'],
    })
  })

  test('a mute node can receive but not send', () => {
    expect(computeGrudge({ shape: 'mute', targets: ['n1'] }, names(3))).toEqual({
      n2: ['n1'],
      n3: ['n1'],
    })
  })

  test('a bridge separates two sides and leaves the middle node connected to both', () => {
    const plan: PartitionPlan = { shape: 'bridge', left: ['n1'], middle: 'n2', right: ['n3'] }
    expect(computeGrudge(plan, names(3))).toEqual({ n1: ['n3'], n3: ['n1'] })
  })

  test('the shape "clients" cuts the targets off from clients only', () => {
    expect(computeGrudge({ shape: 'clients', targets: ['n1'] }, names(3))).toEqual({
      n1: ['clients'],
      clients: ['n1'],
    })
  })

  test('the shape "link" cuts both directions by default, and only one with way "one"', () => {
    const link = { shape: 'link', from: 'n1', to: 'n2' } as const
    expect(computeGrudge(link, names(3))).toEqual({ n1: ['n2'], n2: ['n1'] })
    expect(computeGrudge({ ...link, way: 'one' }, names(3))).toEqual({ n2: ['n1'] })
  })

  test('a plan that would cut no link is rejected', () => {
    const refuses = partition.refuses!
    expect(refuses({ shape: 'link', from: 'n1', to: 'n1' }, testTopology(3))).toContain('to itself')
    expect(refuses({ shape: 'isolate', targets: ['n1'] }, testTopology(1))).toContain('clients')
    expect(refuses({ shape: 'clients', targets: ['n1'] }, testTopology(1))).toBeUndefined()
  })

  test('a plan requires packet queueing from the cluster only if it sets "hold"', () => {
    expect(partition.needsFor!({ shape: 'isolate', targets: ['n1'], hold: true })).toEqual(['hold'])
    expect(partition.needsFor!({ shape: 'isolate', targets: ['n1'] })).toEqual([])
  })

  test('in a majorities ring, every node sees a different majority', () => {
    for (const size of [4, 5, 6, 7, 9]) {
      const grudge = computeGrudge({ shape: 'majorities-ring', order: names(size) }, names(size))
      const seen = names(size).map((node) => names(size).filter((other) => !grudge[node]!.includes(other)))
      for (const group of seen) {
        expect(group.length).toBeGreaterThan(size / 2)
        expect(group.length).toBeLessThan(size)
      }
      expect(new Set(seen.map((group) => group.join())).size).toBe(size)
    }
  })
})

describe('partition plans', () => {
  test('the first plan isolates the primary if there is one', () => {
    expect(partition.plan(testTopology(5), random(1), 0)).toEqual({
      shape: 'isolate',
      targets: 'primary',
    })
    expect(partition.plan(testTopology(5, false), random(1), 0)).not.toMatchObject({
      targets: 'primary',
    })
  })

  test('every generated plan is valid, names only members, and cuts at least one link', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 9 }),
        fc.integer({ min: 0, max: 9 }),
        fc.integer(),
        fc.boolean(),
        (size, nth, seed, hasPrimaries) => {
          const plan = partition.plan(testTopology(size, hasPrimaries), random(seed), nth)
          expect(partition.schema.parse(JSON.parse(JSON.stringify(plan)))).toEqual(plan)
          expect(partition.unknownNodes(plan, testTopology(size))).toEqual([])
          const resolved = 'targets' in plan && plan.targets === 'primary' ? { ...plan, targets: ['n1'] } : plan
          const cut = Object.values(computeGrudge(resolved, names(size))).flat().length
          expect(cut).toBeGreaterThan(0)
        },
      ),
    )
  })

  test('the same seed gives the same plan', () => {
    expect(partition.plan(testTopology(5), random(7), 3)).toEqual(partition.plan(testTopology(5), random(7), 3))
  })
})
