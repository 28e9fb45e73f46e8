import { expect, test } from 'vitest'
import { parseSockets, requireCoveredTraffic, requireFreePorts } from './sockets.ts'

const node = (name: string, address: string, ...lines: readonly string[]) => ({
  name,
  label: `host-${name}`,
  address,
  sockets: parseSockets(lines.join('\n')),
})

const listener = 'tcp LISTEN 0 4096 *:2380 *:* users:(("etcd",pid=7,fd=3),("a\\",pid=1",pid=8,fd=3))'
const connected = (from: string, to: string) => [
  node('n1', '10.0.0.1', `tcp ESTAB 0 0 ${from}:40000 ${to}:2380`),
  node('n2', '10.0.0.2', listener, `tcp ESTAB 0 0 [::ffff:${to}]:2380 [::ffff:${from}]:40000`),
]

test('a process cannot pass for another by its name', () => {
  expect(parseSockets(listener)[0]!.owners.map(({ pid }) => pid)).toEqual([7, 8])
})

test('a port in a named range must be free', () => {
  expect(() => requireFreePorts('a', parseSockets(listener), [[2381, 2390]])).not.toThrow()
  expect(() => requireFreePorts('a', parseSockets(listener), [[2370, 2390]])).toThrow('a: port 2380 is in use by etcd')
})

test('traffic between nodes must use the named ports and addresses', () => {
  expect(() => requireCoveredTraffic(connected('10.0.0.1', '10.0.0.2'), [[2380, 2380]])).not.toThrow()
  expect(() => requireCoveredTraffic(connected('10.0.0.1', '10.0.0.2'), [[2379, 2379]])).toThrow(
    'n1 talks to port 2380 of n2',
  )
  expect(() => requireCoveredTraffic(connected('10.9.0.1', '10.9.0.2'), [[2380, 2380]])).toThrow('host-n1/ADDRESS')
})

test('the UDP port of a server must be named, but not one on loopback or that of a request', () => {
  const check = (local: string) => () =>
    requireCoveredTraffic([node('n1', '10.0.0.1', `udp UNCONN 0 0 ${local} 0.0.0.0:*`)], [[1, 1]])
  expect(check('0.0.0.0:8301')).toThrow('n1 listens on UDP port 8301')
  expect(check('127.0.0.1%lo:8600')).not.toThrow()
  expect(check('0.0.0.0:45000')).not.toThrow()
})
