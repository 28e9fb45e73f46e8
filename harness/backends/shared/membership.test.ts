import { describe, expect, it } from 'vitest'
import { keepsMajority } from '../../../nemesis/cluster/membership/membership.ts'
import { realClock } from '../../base/clock.ts'
import type { MemberList } from '../../plugin/capabilities/membership.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import type { MembershipProtocol } from '../../plugin/system.ts'
import { clusterMembership, restrictToMembers } from './membership.ts'

const node = (name: string): ClusterNode => ({
  name,
  role: 'server',
  serves: true,
  address: name,
  endpoint: (port) => ({ host: name, port }),
})

/** An in-memory system that can lose requests or responses, and whose nodes can be down. */
class Toy {
  readonly nodes = ['n1', 'n2', 'n3', 'n4'].map(node)
  members = new Set(['n1', 'n2', 'n3'])
  pending = new Set<string>()
  down = new Set(['n4'])
  empty = new Set(['n4'])
  /** The outcomes of the next requests: `lost` never arrives; `unanswered` takes effect but gets no response. */
  fates: ('lost' | 'unanswered')[] = []
  readonly done: string[] = []
  readonly outside = new Set(['n4'])
  /** A node that reports the stale `list` until the given time. */
  lagging: { readonly node: string; readonly until: number; readonly list: MemberList } | undefined

  readonly processes = restrictToMembers(
    {
      kill: async (names: readonly string[]) => {
        for (const name of names) this.down.add(name)
      },
      wipe: async (names: readonly string[]) => {
        for (const name of names) this.empty.add(name)
      },
      terminate: async (names: readonly string[]) => {
        for (const name of names) this.down.add(name)
        return []
      },
      start: async (names: readonly string[]) => {
        for (const name of names) this.start(name)
      },
    },
    this.outside,
    { membership: {} as MembershipProtocol },
  )

  readonly membership = clusterMembership({
    protocol: {
      view: async (via) => {
        if (this.down.has(via.name)) throw new Error('no answer')
        const { lagging } = this
        const isLate = via.name === lagging?.node && performance.now() < lagging.until
        return isLate ? lagging.list : this.list()
      },
      add: (_, { name }) => this.request(`add ${name}`, () => this.pending.add(name)),
      remove: (via, { name }) =>
        this.request(`remove ${name} via ${via.name}`, () => {
          this.members.delete(name)
          this.pending.delete(name)
        }),
      joining: async () => ({ '/joining': [...this.members].join() }),
    },
    own: this.nodes.slice(0, 3),
    outside: this.outside,
    spare: this.nodes.slice(3),
    processes: this.processes,
    write: async (name, files) => {
      this.done.push(`${name} joins ${files['/joining']}`)
    },
    messages: {
      name: () => 'nobody',
      open: () => Promise.reject(new Error('this system has a protocol of its own')),
    },
    cluster: () => ({}) as Cluster,
    clock: realClock(),
    deadlineMs: 1000,
  })

  private start(name: string): void {
    this.done.push(`start ${name}`)
    this.down.delete(name)
    this.empty.delete(name)
    if (this.pending.delete(name)) this.members.add(name)
  }

  list(): MemberList {
    const names = [...this.members]
    return { members: names, pending: [...this.pending], identities: {} }
  }

  private async request(what: string, carryOut: () => unknown): Promise<void> {
    const fate = this.fates.shift()
    this.done.push(fate === undefined ? what : `${what} (${fate})`)
    if (fate !== 'lost') carryOut()
    if (fate !== undefined) throw new Error('no answer in time')
  }
}

describe('removing a member', () => {
  it('waits for a member that is starting again, if its majority needs that one', async () => {
    const toy = new Toy()
    toy.down.add('n1')
    await toy.membership.remove('n2', (members) => {
      toy.down.delete('n1')
      if (!keepsMajority(members, 3, { without: 'n2' })) throw new Error('no majority')
    })
    expect([...toy.members]).toEqual(['n1', 'n3'])
  })

  it('is requested from another node, then kills and wipes the removed node', async () => {
    const toy = new Toy()
    await toy.membership.remove('n1')
    expect(toy.done).toEqual(['remove n1 via n2'])
    expect(toy.down).toContain('n1')
    expect(toy.empty).toContain('n1')
    expect(await toy.membership.outside()).toEqual(['n1', 'n4'])
    expect(toy.outside).toEqual(new Set(['n1', 'n4']))
  })

  it('is not retried if only its response was lost', async () => {
    const toy = new Toy()
    toy.fates = ['unanswered']
    await toy.membership.remove('n1')
    expect(toy.done).toEqual(['remove n1 via n2 (unanswered)'])
  })

  it('is retried on another node if its request was lost', async () => {
    const toy = new Toy()
    toy.fates = ['lost']
    await toy.membership.remove('n1')
    expect(toy.done).toEqual(['remove n1 via n2 (lost)', 'remove n1 via n3'])
  })

  it('fails with the last error if it never takes effect', async () => {
    const toy = new Toy()
    toy.fates = Array.from({ length: 100 }, () => 'lost' as const)
    await expect(toy.membership.remove('n1')).rejects.toThrow(
      'cannot remove n1: after 1 s, the members are n1, n2, n3; membership.remove has failed: no answer in time',
    )
    expect(toy.down).not.toContain('n1')
  })
})

describe('adding a member', () => {
  it('is not retried if only its response was lost, and starts the node with its join files', async () => {
    const toy = new Toy()
    toy.fates = ['unanswered']
    await toy.membership.add('n4')
    expect(toy.done).toEqual(['add n4 (unanswered)', 'n4 joins n1,n2,n3', 'start n4'])
    expect((await toy.membership.view()).members).toEqual(['n1', 'n2', 'n3', 'n4'])
    expect(await toy.membership.outside()).toEqual([])
  })
})

describe('restoring the original members', () => {
  it('does nothing if all members are present, even if one is down', async () => {
    const toy = new Toy()
    toy.down.add('n2')
    await toy.membership.restore()
    expect(toy.done).toEqual([])
    expect(toy.down).toContain('n2')
  })

  it('adds missing members, removes the spare, and replaces a wiped member', async () => {
    const toy = new Toy()
    await toy.membership.remove('n1')
    await toy.membership.add('n4')
    await toy.processes.kill(['n2'])
    await toy.processes.wipe(['n2'])
    toy.done.length = 0
    // Simulate another fault that heals now. The wiped node must not start under its old name.
    await toy.processes.start(['n2'])
    await toy.membership.restore()
    expect(toy.done.map((step) => step.replace(/ via .*/, ''))).toEqual([
      'add n1',
      'n1 joins n2,n3,n4',
      'start n1',
      'remove n2',
      'add n2',
      'n2 joins n3,n4,n1',
      'start n2',
      'remove n4',
    ])
    expect([...toy.members].toSorted()).toEqual(['n1', 'n2', 'n3'])
    expect(toy.outside).toEqual(new Set(['n4']))
  })

  // Found by a hunt: a slow disk delayed the change on one of two nodes, and its stale list was mistaken for the
  // current one.
  it('waits until a majority agrees on the member list', async () => {
    const toy = new Toy()
    toy.lagging = { node: 'n2', until: performance.now() + 300, list: toy.list() }
    await toy.membership.remove('n1')
    expect(performance.now()).toBeGreaterThanOrEqual(toy.lagging.until)
    toy.lagging = { ...toy.lagging, until: performance.now() + 300 }
    await toy.membership.restore()
    expect(toy.done.slice(-3)).toEqual(['add n1', 'n1 joins n2,n3', 'start n1'])
  })

  it('adds a missing member only once if it is called concurrently', async () => {
    const toy = new Toy()
    await toy.membership.remove('n1')
    toy.done.length = 0
    await Promise.all([1, 2, 3].map(() => toy.membership.restore()))
    expect(toy.done).toEqual(['add n1', 'n1 joins n2,n3', 'start n1'])
  })

  it('completes an interrupted addition', async () => {
    const toy = new Toy()
    toy.members.delete('n3')
    toy.pending.add('n3')
    toy.down.add('n3')
    await toy.membership.restore()
    expect(toy.done).toEqual(['n3 joins n1,n2', 'start n3'])
  })
})

describe('a majority', () => {
  const view = { members: ['a', 'b'], pending: [], identities: {} }
  const members = (...answering: readonly string[]) => ({
    members: ['a', 'b', 'c'],
    pending: [],
    identities: {},
    views: Object.fromEntries(answering.map((name) => [name, view])),
  })

  it('must hold both for the new member list and for the original cluster size', () => {
    expect(keepsMajority(members('a', 'b', 'c'), 3, { without: 'c' })).toBe(true)
    expect(keepsMajority(members('a', 'c'), 3, { without: 'c' })).toBe(false)
    expect(keepsMajority(members('a', 'b', 'c'), 5, { without: 'c' })).toBe(false)
    expect(keepsMajority(members('a', 'b', 'c'), 3, { with: 'd' })).toBe(true)
    expect(keepsMajority(members('a', 'b'), 3, { with: 'd' })).toBe(false)
  })
})
