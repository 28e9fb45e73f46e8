/** Systems that take the steps of a change in another order than etcd, and mistakes in the hooks of a user. */
import { describe, expect, test } from 'vitest'
import type { Membership } from '../../plugin/capabilities/membership.ts'
import type { Messages } from '../../plugin/capabilities/messages.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import type { MembershipProtocol } from '../../plugin/system.ts'
import { clusterMembership, restrictToMembers } from './membership.ts'
import { Scheduler } from './simulated/scheduler.ts'

const nodes = ['n1', 'n2', 'n3', 'n4'].map(
  (name): ClusterNode => ({
    name,
    role: 'server',
    serves: true,
    address: name,
    endpoint: (port) => ({ host: name, port }),
  }),
)

/** Three members and a spare node, on simulated time. A node that is no member takes itself for a cluster of one. */
class Toy {
  readonly clock = new Scheduler()
  readonly members = new Set(['n1', 'n2', 'n3'])
  readonly running = new Set(this.members)
  readonly steps: string[] = []
  onStart = (_name: string): unknown => undefined
  onStop = (_name: string): unknown => undefined

  readonly view: MembershipProtocol['view'] = async ({ name }) => {
    if (!this.running.has(name)) throw new Error('connection refused')
    return { members: this.members.has(name) ? [...this.members] : [name] }
  }

  run(hooks: Partial<MembershipProtocol>, work: (membership: Membership) => Promise<unknown>): Promise<unknown> {
    const protocol = { view: this.view, ...hooks }
    const outside = new Set(['n4'])
    const processes = {
      kill: async ([name]: readonly string[]) => void this.running.delete(name!),
      wipe: async () => {},
      terminate: async ([name]: readonly string[]) => {
        this.steps.push(`stop ${name}`)
        this.running.delete(name!)
        this.onStop(name!)
        return []
      },
      start: async ([name]: readonly string[]) => {
        this.steps.push(`start ${name}`)
        this.running.add(name!)
        this.onStart(name!)
      },
    }
    const membership = clusterMembership({
      protocol,
      own: nodes.slice(0, 3),
      spare: nodes.slice(3),
      outside,
      processes: restrictToMembers(processes, outside, { membership: protocol }),
      write: async (_, files) => void this.steps.push(...Object.keys(files).map((path) => `write ${path}`)),
      messages: {} as Messages,
      cluster: () => ({}) as Cluster,
      clock: this.clock,
    })
    return this.clock.run(work(membership))
  }
}

describe('a node', () => {
  test.each([
    ['no add', {}],
    ['an add that does nothing', { add: async () => {} }],
  ])('joins by starting if the system has %s', async (_, hooks) => {
    const toy = new Toy()
    toy.onStart = (name) => toy.clock.after(5e9, () => toy.members.add(name))
    await toy.run(hooks, (membership) => membership.add('n4'))
    expect(toy.steps).toEqual(['start n4'])
    expect(toy.members).toContain('n4')
  })

  test('has not joined while only its own list has it, even if no other node answers', async () => {
    const toy = new Toy()
    toy.onStart = () => {
      for (const name of toy.members) toy.running.delete(name)
    }
    await expect(toy.run({}, (membership) => membership.add('n4'))).rejects.toThrow('no answer from any node')
  })

  test('starts before it is added, with startsFirst', async () => {
    const toy = new Toy()
    const add: MembershipProtocol['add'] = async (_, { name }) => toy.steps.push('add') && toy.members.add(name)
    await toy.run({ add, startsFirst: true }, (membership) => membership.add('n4'))
    expect(toy.steps).toEqual(['start n4', 'add'])
  })

  test('gets its files if the system counts it as a member before its start', async () => {
    const toy = new Toy()
    const add: MembershipProtocol['add'] = async (_, { name }) => toy.members.add(name)
    await toy.run({ add, joining: async () => ({ '/id': '7' }) }, (membership) => membership.add('n4'))
    expect(toy.steps).toEqual(['write /id', 'start n4'])
  })

  test('leaves by stopping if the system has no remove', async () => {
    const toy = new Toy()
    toy.onStop = (name) => toy.clock.after(5e9, () => toy.members.delete(name))
    await toy.run({}, (membership) => membership.remove('n1'))
    expect(toy.steps).toEqual(['stop n1'])
    expect(toy.members).not.toContain('n1')
  })

  test('stops before it is removed, with stopsFirst', async () => {
    const toy = new Toy()
    const remove: MembershipProtocol['remove'] = async (_, { name }) =>
      toy.steps.push('remove') && toy.members.delete(name)
    await toy.run({ remove, stopsFirst: true }, (membership) => membership.remove('n1'))
    expect(toy.steps).toEqual(['stop n1', 'remove'])
  })

  test('that gossip has dropped during another fault keeps its data, and is no spare node', async () => {
    const toy = new Toy()
    toy.members.delete('n2')
    toy.running.delete('n2')
    toy.clock.after(5e9, () => toy.running.add('n2') && toy.members.add('n2'))
    await toy.run({}, async (membership) => {
      expect(await membership.outside()).toEqual(['n4'])
      await membership.restore()
    })
    expect(toy.steps).toEqual([])
    expect(toy.members).toContain('n2')
  })

  test('whose view never returns does not hide the others', async () => {
    const toy = new Toy()
    const view: MembershipProtocol['view'] = (via, ...rest) =>
      via.name === 'n2' ? new Promise(() => {}) : toy.view(via, ...rest)
    expect(await toy.run({ view }, (membership) => membership.outside())).toEqual(['n4'])
  })
})

const fail = async (): Promise<never> => {
  throw new Error('404')
}

test.each<[Partial<Record<keyof MembershipProtocol, unknown>>, string]>([
  [{ view: async () => ['n1'] }, "membership.view has returned [ 'n1' ]; expected { members: [NAME, …] }"],
  [{ view: async () => {} }, 'membership.view has returned undefined; expected { members: [NAME, …] }'],
  [
    { view: async () => ({ members: ['n1.global'] }) },
    "membership.view lists 'n1.global'; expected names of nodes: n1, n2, n3, n4",
  ],
  [{ view: async () => ({ members: [] }) }, 'membership.view has no answer from any node (n1 does not list itself)'],
  [{ view: fail }, 'membership.view has no answer from any node (n1: 404)'],
  [{ joining: fail }, 'cannot add n4: membership.joining has failed: 404'],
  [{}, 'cannot add n4: after 30 s, the members are n1, n2, n3, and n4 reports no list with them'],
  [
    { add: fail },
    'cannot add n4: after 30 s, the members are n1, n2, n3, and n4 reports no list with them; ' +
      'membership.add has failed: 404',
  ],
])('a mistake in the hooks is named: %j, %s', async (hooks, message) => {
  const adding = new Toy().run(hooks as Partial<MembershipProtocol>, (membership) => membership.add('n4'))
  await expect(adding).rejects.toMatchObject({ message, mistake: 'membership-hooks' })
})

test('the hooks get no blame for a cluster without a majority', async () => {
  const toy = new Toy()
  toy.running.delete('n2')
  toy.running.delete('n3')
  const error = await toy.run({ remove: fail }, (membership) => membership.remove('n3')).catch((thrown) => thrown)
  expect(String(error)).toContain('no majority agrees on n1, n2, n3')
  expect(error).not.toHaveProperty('mistake')
})
