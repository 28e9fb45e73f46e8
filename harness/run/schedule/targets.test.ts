import { describe, expect, test } from 'vitest'
import { random } from '../../base/random.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { Topology } from '../../plugin/topology.ts'
import { testCluster } from '../../testing/faults.ts'
import { describeUnknownTarget, resolveTargets, type Targets, unknownTargets } from './targets.ts'

/** Five servers, of which n2 leads, and two sentinels. */
const base = testCluster(5)
const sentinel = (name: string) => ({ ...base.nodes[0]!, name, role: 'sentinel', serves: false })
const cluster: Cluster = {
  ...base,
  nodes: [...base.nodes, sentinel('s1'), sentinel('s2')],
  primaries: async () => ['n2'],
  random: random(3),
}
const topology: Topology = { members: cluster.nodes, hasPrimaries: true }
const resolve = (wanted: Targets, seed = 3) => resolveTargets({ ...cluster, random: random(seed) }, wanted)

describe('targets', () => {
  test.each<[Targets, readonly string[]]>([
    ['primary', ['n2']],
    ['leader', ['n2']],
    ['followers', ['n1', 'n3', 'n4', 'n5']],
    ['all', ['n1', 'n2', 'n3', 'n4', 'n5', 's1', 's2']],
    ['sentinel', ['s1', 's2']],
    [{ role: 'sentinel' }, ['s1', 's2']],
    [{ role: 'primary', pick: 'one' }, ['n2']],
    [
      ['n4', 's1'],
      ['n4', 's1'],
    ],
  ])('%j resolves to %j', async (wanted, names) => {
    expect(await resolve(wanted)).toEqual(names)
  })

  test.each<[Targets, number]>([
    ['one', 1],
    ['minority', 3],
    ['majority', 4],
    [{ role: 'server', pick: 'minority' }, 2],
    [{ role: 'server', pick: 'majority' }, 3],
    [{ role: 'followers', pick: 'one' }, 1],
  ])('%j selects the right number of nodes, and the seed determines which', async (wanted, size) => {
    const drawn = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map((seed) => resolve(wanted, seed)))
    for (const names of drawn) expect(new Set(names).size).toBe(size)
    expect(await resolve(wanted, 1)).toEqual(drawn[0])
    expect(new Set(drawn.map(String)).size).toBeGreaterThan(1)
    if (typeof wanted === 'object') expect(drawn.flat().join()).not.toMatch(/s1|s2/)
    if (JSON.stringify(wanted).includes('followers')) expect(drawn.flat()).not.toContain('n2')
  })

  test('unknown targets are reported before the run, with the known ones', () => {
    expect(unknownTargets(['n1', 'n9'], topology)).toEqual(['n9'])
    expect(unknownTargets('arbiter', topology)).toEqual(['arbiter'])
    expect(unknownTargets({ role: 'arbiter' }, topology)).toEqual(['arbiter'])
    expect(unknownTargets({ role: 'all' }, topology)).toEqual(['all'])
    for (const known of ['primary', 'followers', 'one', 'sentinel', { role: 'followers' }] as const)
      expect(unknownTargets(known, topology)).toEqual([])
    expect(unknownTargets({ role: 'followers' }, { ...topology, hasPrimaries: false })).toEqual(['followers'])
    expect(describeUnknownTarget('arbiter', topology)).toMatch(
      /^unknown node or role "arbiter"; nodes: n1, .*; roles: server, sentinel; other targets: primary, /,
    )
  })

  test('the wait for a leader counts the time that the questions take', async () => {
    let nowMs = 0
    const slow: Cluster = {
      ...cluster,
      uptimeMs: () => nowMs,
      sleep: async () => {},
      primaries: async () => {
        nowMs += 2000
        return []
      },
    }
    await expect(resolveTargets(slow, 'primary')).rejects.toThrow(/as leader for 60 s/)
    expect(nowMs).toBe(60_000)
  })

  test('a role without nodes at injection is an error', async () => {
    await expect(resolve('arbiter')).rejects.toThrow(/no node has the role arbiter/)
    await expect(resolve(['n9'])).rejects.toThrow(/unknown node n9/)
  })
})
