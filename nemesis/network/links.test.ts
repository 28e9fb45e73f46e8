import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { random, type Topology } from '../../harness/index.ts'
import { testCluster, testTopology } from '../../harness/testing/faults.ts'
import { type Links, linksSchema, planLinks, resolveLinks, sharedLinkFaultFields } from './links.ts'

const findUnknownEnds = (links: Links, of: Topology) => sharedLinkFaultFields.unknownNodes({ links }, of)
const refuseLinks = (links: Links, of: Topology) => sharedLinkFaultFields.refuses({ links }, of)

const listLinks = async (wanted: Parameters<typeof resolveLinks>[1], size = 3) =>
  (await resolveLinks(testCluster(size), wanted)).links.map(({ from, to }) => `${from}>${to}`).toSorted()

describe('the links of a fault plan', () => {
  test('by default connect the target with every other node in both directions', async () => {
    expect(await listLinks({ of: 'primary' })).toEqual(['n1>n2', 'n1>n3', 'n2>n1', 'n3>n1'])
  })
  test('can be restricted to clients or to one direction', async () => {
    expect(await listLinks({ of: ['n1'], with: 'clients' })).toEqual(['clients>n1', 'n1>clients'])
    expect(await listLinks({ of: ['n1'], way: 'in' })).toEqual(['n2>n1', 'n3>n1'])
    expect(await listLinks({ of: ['n1'], with: 'all', way: 'out' })).toEqual(['n1>clients', 'n1>n2', 'n1>n3'])
  })
  test('contain no duplicates once resolved', async () => {
    expect(await listLinks({ of: 'all' })).toHaveLength(6)
    expect(
      await listLinks([
        { from: 'n1', to: 'n2' },
        { from: 'n1', to: 'n2' },
      ]),
    ).toEqual(['n1>n2'])
  })
  test('are rejected if an end is unknown or both ends are the same node', () => {
    expect(findUnknownEnds([{ from: 'n1', to: 'n9' }], testTopology(3))).toEqual(['n9'])
    expect(findUnknownEnds([{ from: 'clients', to: 'n1' }], testTopology(3))).toEqual([])
    expect(findUnknownEnds({ of: 'primary' }, testTopology(3, false))).toEqual(['primary'])
    expect(refuseLinks([{ from: 'n1', to: 'n1' }], testTopology(3))).toContain('to itself')
    expect(refuseLinks({ of: 'all' }, testTopology(1))).toContain('clients')
    expect(refuseLinks({ of: 'all', with: 'clients' }, testTopology(1))).toBeUndefined()
  })
  test('are valid, deterministic and between known nodes if the plan is generated', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), fc.nat(9), fc.integer(), (size, nth, seed) => {
        const plan = planLinks(testTopology(size), random(seed), nth)
        expect(linksSchema.parse(JSON.parse(JSON.stringify(plan)))).toEqual(plan)
        expect(findUnknownEnds(plan, testTopology(size))).toEqual([])
        expect(refuseLinks(plan, testTopology(size))).toBeUndefined()
        expect(planLinks(testTopology(size), random(seed), nth)).toEqual(plan)
      }),
    )
  })
})
