import { describe, expect, it } from 'vitest'
import { type Cluster, random, type Targets, type Topology } from '../../harness/index.ts'
import { testCluster } from '../../harness/testing/faults.ts'
import grow from '../cluster/membership/grow.ts'
import replace from '../cluster/membership/replace.ts'
import shrink from '../cluster/membership/shrink.ts'
import wipe from './wipe.ts'

const topology = (servers: number, sentinels = 0): Topology => ({
  members: [
    ...Array.from({ length: servers }, (_, n) => ({
      name: `r${n + 1}`,
      role: 'server',
      serves: true,
    })),
    ...Array.from({ length: sentinels }, (_, n) => ({
      name: `s${n + 1}`,
      role: 'sentinel',
      serves: false,
    })),
  ],
  hasPrimaries: true,
  hasMembership: true,
})
const isRefused = (targets: Targets, of: Topology) => wipe.refuses!({ targets }, of) !== undefined

describe('a wipe', () => {
  it.each<[Targets, Topology, boolean]>([
    ['primary', topology(3), false],
    ['one', topology(3), false],
    ['minority', topology(5), false],
    [['r1', 'r2'], topology(5), false],
    [['r1', 'r2'], topology(3), true],
    [['r1', 's1'], topology(3, 3), false],
    [['s1', 's2'], topology(3, 3), true],
    ['majority', topology(3), true],
    ['all', topology(3), true],
    ['followers', topology(3), true],
    [{ role: 'server' }, topology(3, 3), true],
    [{ role: 'server', pick: 'one' }, topology(3, 3), false],
    ['sentinel', topology(3, 3), true],
    ['one', topology(1), true],
    ['primary', topology(2), true],
  ])('of the targets %j is allowed only if they are a minority of each role', (targets, of, refused) => {
    expect(isRefused(targets, of)).toBe(refused)
  })

  it('of too many nodes is rejected with their count and the limit, unless the plan sets "force"', () => {
    expect(wipe.refuses!({ targets: 'all' }, topology(3))).toBe(
      'would delete the data of 3 of 3 nodes (server), but a majority needs its data ' +
        '(at most 1 may lose it): choose fewer, or set "force": true',
    )
    expect(wipe.refuses!({ targets: 'all', force: true }, topology(3))).toBeUndefined()
  })

  it('is refused if the system does not claim to survive a lost disk', () => {
    const of = { ...topology(5), spareDisks: 0 }
    expect(wipe.refuses!({ targets: 'one' }, of)).toContain('does not claim to survive a lost disk')
    expect(wipe.refuses!({ targets: 'one', force: true }, of)).toBeUndefined()
  })

  it('is never rejected if its plan was generated', () => {
    for (const of of [topology(3), topology(5), topology(2, 3), topology(3, 1)])
      for (let nth = 0; nth < 30; nth++) {
        const { hasPrimaries } = of
        const plan = wipe.plan({ ...of, hasPrimaries: hasPrimaries && of.members.length !== 5 }, random(nth), nth + 1)
        expect(wipe.refuses!(plan, of)).toBeUndefined()
      }
  })
})

describe('the first wipe', () => {
  it('targets the primary, unless the primary could be the only node of its role', () => {
    expect(wipe.plan(topology(3), random(1), 0)).toEqual({ targets: 'primary' })
    expect(wipe.refuses!(wipe.plan(topology(3, 1), random(1), 0), topology(3, 1))).toBeUndefined()
  })
})

describe('injecting a wipe', () => {
  /** A three-node cluster in which only `voters` report a member list. */
  const cluster = (voters?: readonly string[]) => {
    const wiped: string[] = []
    const views = Object.fromEntries((voters ?? []).map((name) => [name, {}]))
    const parts = {
      primaries: async () => ['n1', 'n2'],
      sleep: async () => {},
      processes: {
        kill: async () => {},
        wipe: async (names: readonly string[]) => void wiped.push(...names),
        isWiped: async () => false,
        state: async () => ({ state: 'running' }),
      },
      ...(voters === undefined
        ? {}
        : {
            membership: {
              view: async () => ({ views }),
              runExclusively: (change: () => unknown) => change(),
            },
          }),
    }
    return { wiped, cluster: { ...testCluster(3), ...parts } as unknown as Cluster }
  }

  it('wipes only one node if both an old and a new leader claim to lead', async () => {
    const { wiped, cluster: two } = cluster()
    expect(await wipe.inject(two, { targets: 'primary' })).toMatchObject({ targets: ['n1'] })
    expect(wiped).toEqual(['n1'])
  })

  // Regression test: all three replicas of an object were once wiped before the first replica had been restored.
  it('fails after an earlier wipe until the system is ready again', async () => {
    const { wiped, cluster: one } = cluster()
    let isReady = false
    const awaitReady = async () => {
      if (!isReady) throw new Error('n1 is joining')
    }
    const joining: Cluster = { ...one, awaitReady }
    await wipe.inject(joining, { targets: ['n1'] })
    const second = wipe.inject(joining, { targets: ['n2'] })
    await expect(second).rejects.toThrow('no majority would keep its data without n2')
    isReady = true
    await wipe.inject(joining, { targets: ['n2'] })
    expect(wiped).toEqual(['n1', 'n2'])
  })

  it('fails if another node has damaged files and no intact majority would remain', async () => {
    const disks = { damaged: async () => ['n3'] } as unknown as NonNullable<Cluster['disks']>
    const wiping = wipe.inject({ ...cluster().cluster, disks }, { targets: ['n2'] })
    await expect(wiping).rejects.toThrow('no majority would keep its data without n2')
  })

  it('fails until a previously wiped node can vote again', async () => {
    const { wiped, cluster: recovering } = cluster(['n1', 'n2'])
    const second = wipe.inject(recovering, { targets: ['n1'] })
    await expect(second).rejects.toThrow('no majority would keep its data without n1')
    expect(wiped).toEqual([])
    const { cluster: recovered } = cluster(['n1', 'n2', 'n3'])
    expect(await wipe.inject(recovered, { targets: ['n1'] })).toMatchObject({ targets: ['n1'] })
  })
})

describe('a membership change', () => {
  it('is rejected if it leaves no majority or no nodes', () => {
    expect(shrink.refuses!({ targets: ['r1'] }, topology(3))).toBeUndefined()
    expect(shrink.refuses!({ targets: ['r1', 'r2'] }, topology(3))).toContain('leave 1 of 3')
    expect(shrink.refuses!({ targets: ['r1', 'r2'], force: true }, topology(3))).toBeUndefined()
    expect(shrink.refuses!({ targets: 'all', force: true }, topology(3))).toContain('every node')
    expect(replace.refuses!({ targets: 'all' }, topology(3))).toBeUndefined()
    expect(replace.refuses!({ targets: ['r1'] }, topology(2))).toContain('one of 2 nodes leaves no majority')
  })

  it('is rejected if the system does not support it', () => {
    const { hasMembership: _, ...without } = topology(3)
    expect(shrink.refuses!({ targets: ['r1'] }, without)).toContain('cannot remove nodes')
    expect(grow.refuses!({ count: 1 }, without)).toContain('cannot add nodes')
    expect(grow.refuses!({ count: 1 }, topology(3))).toBeUndefined()
    expect(replace.refuses!({ targets: ['r1'] }, without)).toContain('cannot replace nodes')
  })
})
