import { describe, expect, it } from 'vitest'
import { findEgressPoint, findIngressPoint, groupByNode, type Topology } from './places.ts'

const ends: Topology = {
  members: ['n1', 'n2'].map((name, n) => ({
    name,
    addresses: { ipv4: `198.18.0.1${n + 1}`, ipv6: undefined },
    pid: n,
  })),
  host: { ipv4: '198.18.0.1', ipv6: undefined },
}
const seen = ({ at, direction, peer }: ReturnType<typeof findIngressPoint>) => `${at.name} ${direction} ${peer}`

describe('a link', () => {
  it('is shaped on arrival at the receiver, or at the sender if the receiver is a client', () => {
    expect(seen(findIngressPoint({ from: 'n1', to: 'n2' }, ends))).toBe('n2 in n1')
    expect(seen(findIngressPoint({ from: 'n1', to: 'clients' }, ends))).toBe('n1 out clients')
    expect(seen(findIngressPoint({ from: 'clients', to: 'n1' }, ends))).toBe('n1 in clients')
  })
  it('is shaped on departure at the sender, or at the receiver if the sender is a client', () => {
    expect(seen(findEgressPoint({ from: 'n1', to: 'n2' }, ends))).toBe('n1 out n2')
    expect(seen(findEgressPoint({ from: 'clients', to: 'n2' }, ends))).toBe('n2 in clients')
  })
  it('is rejected if it names an unknown node or leads to itself', () => {
    expect(() => findIngressPoint({ from: 'n9', to: 'n1' }, ends)).toThrow('n9: no such node')
    expect(() => findIngressPoint({ from: 'clients', to: 'clients' }, ends)).toThrow('to itself')
  })
  it('that is given twice is shaped only once', () => {
    const place = findIngressPoint({ from: 'n1', to: 'n2' }, ends)
    const again = findIngressPoint({ from: 'n1', to: 'n2' }, ends)
    expect([...groupByNode([place, again]).values()].flat()).toHaveLength(1)
  })
})
