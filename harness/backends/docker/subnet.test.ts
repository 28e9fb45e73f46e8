import { describe, expect, it } from 'vitest'
import { chooseSubnet, describeSubnet, findTakenSubnets } from './subnet.ts'

describe('findTakenSubnets', () => {
  it('returns only the subnets that overlap 198.18.0.0/15', () => {
    const taken = findTakenSubnets(['172.17.0.0/16', '198.18.7.0/24', '198.19.0.3/32', 'fd00::/8'])
    expect([...taken]).toEqual([7, 256])
  })
  it('returns every subnet that a wider network covers', () => {
    expect([...findTakenSubnets(['198.18.4.9/22'])]).toEqual([4, 5, 6, 7])
    expect(findTakenSubnets(['198.0.0.0/8']).size).toBe(512)
    expect(findTakenSubnets(['0.0.0.0/0']).size).toBe(512)
  })
})

describe('chooseSubnet', () => {
  it('picks only subnets that are free', () => {
    expect(chooseSubnet(new Set([0, 1]), () => 0)).toBe(2)
    expect(chooseSubnet(new Set([511]), (below) => below - 1)).toBe(510)
  })
  it('returns undefined when all subnets are taken', () => {
    expect(chooseSubnet(findTakenSubnets(['198.18.0.0/15']), () => 0)).toBeUndefined()
  })
})

describe('describeSubnet', () => {
  it('derives the IPv4 and IPv6 addresses of a member from its index', () => {
    const subnet = describeSubnet('x', 258, true)
    expect(subnet.ipv4).toBe('198.19.2.0/24')
    expect(subnet.ipv6).toBe('fd53:6368:6973:102::/64')
    expect(subnet.addresses(1)).toEqual({ ipv4: '198.19.2.12', ipv6: 'fd53:6368:6973:102::c' })
  })
  it('assigns no IPv6 address if IPv6 is off', () => {
    expect(describeSubnet('x', 0, false).addresses(0).ipv6).toBeUndefined()
  })
})
