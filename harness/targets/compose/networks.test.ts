/** Tests which of the compose file's networks a run uses, and which addresses its containers get. */
import { expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { describePlannedSubnet } from '../../backends/docker/planned-subnet.ts'
import { planNetwork, reportNetworkDifferences } from './networks.ts'
import { ComposeProject } from './read.ts'

const folder = createTestFolder()

const compose = (text: string): ComposeProject => {
  const path = writerIn(folder)('compose.yml', text)
  return new ComposeProject([path], { shell: {} })
}
const members = ['a', 'b-1', 'b-2'].map((name) => ({ name, service: name[0]! }))
const planOf = (text: string) => planNetwork(compose(text), members)

const remarksOf = (text: string): readonly string[] => {
  const file = compose(text)
  reportNetworkDifferences(file, ['a', 'b'])
  return file.remarks.map((line) => line.replace(/^.*yml: /, ''))
}

test('a network is IPv4-only unless the file enables IPv6', () => {
  const plain = 'services: {a: {image: x}, b: {image: x}}\n'
  expect(planOf(plain)).toEqual({ ipv6: false, fixed: { a: {}, 'b-1': {} } })
  expect(planOf(`${plain}networks: {default: {enable_ipv6: true}}`).ipv6).toBe(true)
})

test('a service’s first container gets its fixed address, and other containers get free addresses', () => {
  const plan = planOf(`
services:
  a: {image: x, networks: {inner: {ipv4_address: 10.93.7.101}}}
  b: {image: x, networks: {inner: {ipv4_address: 10.93.7.6, ipv6_address: "fd00:7::6"}}}
networks:
  inner: {enable_ipv6: true, ipam: {config: [{subnet: 10.93.7.0/24, gateway: 10.93.7.254}, {subnet: "fd00:7::/64"}]}}
`)
  const nodes = members.map(({ name }) => ({ name, role: 'server', serves: true }))
  const subnet = describePlannedSubnet('x', plan, nodes)
  expect(subnet).toMatchObject({
    ipv4: '10.93.7.0/24',
    ipv6: 'fd00:7::/64',
    host: { ipv4: '10.93.7.254' },
  })
  expect(nodes.map((_, n) => subnet.addresses(n))).toEqual([
    { ipv4: '10.93.7.101', ipv6: 'fd00:7::65' },
    { ipv4: '10.93.7.6', ipv6: 'fd00:7::6' },
    { ipv4: '10.93.7.102', ipv6: 'fd00:7::67' },
  ])
})

test('the network with the most fixed addresses is used, and ignored addresses are reported', () => {
  const text = `
services:
  a: {image: x, networks: {front: {ipv4_address: 10.1.0.5}, back: {ipv4_address: 10.2.0.5}}}
  b: {image: x, networks: {back: {ipv4_address: 10.2.0.6}}}
networks: {front: {ipam: {config: [{subnet: 10.1.0.0/16}]}}, back: {ipam: {config: [{subnet: 10.2.0.0/16}]}}}
`
  expect(planOf(text)).toMatchObject({
    ipv4Subnet: '10.2.0.0/16',
    fixed: { a: { ipv4: '10.2.0.5' }, 'b-1': { ipv4: '10.2.0.6' } },
  })
  expect(remarksOf(text)).toEqual([
    'networks.back: containers get the addresses in ipv4_address, so no other network may use 10.2.0.0/16 during the run',
    'networks front, back: all containers share one network, with the addresses of back',
    'service a: address 10.1.0.5 is ignored: each container only has its address in network back',
  ])
})

test('an address outside its subnet is rejected with its position', () => {
  const text = `services:
  a:
    networks: {n: {ipv4_address: 10.9.0.5}}
  b: {image: x}
networks: {n: {ipam: {config: [{subnet: 10.1.0.0/16}]}}}
`
  expect(() => remarksOf(text)).toThrow(
    /yml:3:20: services\.a\.networks\.n\.ipv4_address: 10\.9\.0\.5 is not in 10\.1\.0\.0\/16/,
  )
})
