import { expect, test } from 'vitest'
import { findSubnetConflict, readHostAddresses } from './host-addresses.ts'

const zeros = '0'.repeat(32)
const files: Readonly<Record<string, string>> = {
  '/etc/resolv.conf': '# nameserver 10.7.0.53\nnameserver 127.0.0.53\n',
  '/run/systemd/resolve/resolv.conf': 'nameserver 10.255.0.53\nnameserver fd09::53\n',
  '/proc/net/route': `Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
eth0 00000000 0100090A 0003 0 0 0 00000000 0 0 0
tun0 00000080 00000000 0001 0 0 0 00000080 0 0 0
tun0 0000140A 00000000 0001 0 0 0 0000FFFF 0 0 0
br-0123456789ab 00001CAC 00000000 0001 0 0 0 0000FFFF 0 0 0
`,
  '/proc/net/ipv6_route': `fd01${zeros.slice(4)} 40 ${zeros} 00 ${zeros} 100 2 0 1 eth0
${zeros} 00 ${zeros} 00 ${zeros} 400 3 0 3 eth0
`,
}
const host = readHostAddresses((path) => files[path] ?? '', {})

test.each([
  ['203.0.113.0/24', 'not a private'],
  ['10.0.0.0/7', 'not a private'],
  ['172.32.0.0/16', 'not a private'],
  ['169.254.169.0/24', 'not a private'],
  ['2001:db8::/64', 'not a private'],
  ['::ffff:10.1.0.0/97', 'not a private'],
  ['10.255.0.0/24', 'name server 10.255.0.53'],
  ['fd09::/64', 'name server fd09::53'],
  ['10.20.3.0/24', 'route to 10.20.0.0/16'],
  ['10.16.0.0/12', 'route to 10.20.0.0/16'],
  ['10.9.0.0/24', 'route to 10.9.0.1'],
  ['fd01::/80', 'route to fd01:'],
])('%s would shadow addresses of the host', (subnet, reason) => {
  expect(findSubnetConflict(subnet, host)).toContain(reason)
})

test.each(['10.7.0.0/16', '172.28.0.0/16', '192.168.5.0/24', '198.19.0.0/24', 'fd02::/64'])(
  '%s is safe to use on the host',
  (subnet) => {
    expect(findSubnetConflict(subnet, host)).toBeUndefined()
  },
)
