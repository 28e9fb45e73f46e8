import { describe, expect, it } from 'vitest'
import { findEgressPoint, type Topology } from './places.ts'
import { formatNetemArguments, needsClientsDevice, renderShapeScript } from './shaper.ts'

const ends: Topology = {
  members: [
    { name: 'n1', addresses: { ipv4: '198.18.0.11', ipv6: 'fd53::b' }, pid: 1 },
    { name: 'n2', addresses: { ipv4: '198.18.0.12', ipv6: 'fd53::c' }, pid: 2 },
  ],
  host: { ipv4: '198.18.0.1', ipv6: 'fd53::1' },
}
const delay = { kind: 'delay', ms: 50, jitterMs: 10, distribution: 'normal' } as const
const reorder = { kind: 'reorder', percent: 25, gapMs: 20 } as const
const corrupt = { kind: 'corrupt', percent: 2 } as const

describe('renderShapeScript', () => {
  it('gives each link its own class at the sender', () => {
    const place = findEgressPoint({ from: 'n1', to: 'n2' }, ends)
    expect(renderShapeScript([{ place, shape: { rateKbitS: 1000 } }])).toBe(
      `qdisc add dev eth0 root handle 1: htb default 0
class add dev eth0 parent 1: classid 1:10 htb rate 100gbit quantum 60000
filter add dev eth0 parent 1: protocol ip pref 1 u32 match ip dst 198.18.0.12/32 flowid 1:10
filter add dev eth0 parent 1: protocol ipv6 pref 2 u32 match ip6 dst fd53::c/128 flowid 1:10
qdisc add dev eth0 parent 1:10 handle 10: tbf rate 1000kbit burst 8192 latency 400ms
`,
    )
  })
  it('redirects packets from clients through an ifb device', () => {
    const place = findEgressPoint({ from: 'clients', to: 'n1' }, ends)
    const links = [{ place, shape: { delay } }]
    expect(needsClientsDevice(links)).toBe(true)
    expect(renderShapeScript(links)).toBe(
      `qdisc add dev eth0 clsact
filter add dev eth0 ingress protocol ip pref 1 u32 match ip src 198.18.0.1/32 action mirred egress redirect dev schism0
filter add dev eth0 ingress protocol ipv6 pref 2 u32 match ip6 src fd53::1/128 action mirred egress redirect dev schism0
qdisc add dev schism0 root handle 1: htb default 0
class add dev schism0 parent 1: classid 1:10 htb rate 100gbit quantum 60000
filter add dev schism0 parent 1: protocol ip pref 1 u32 match ip src 198.18.0.1/32 flowid 1:10
filter add dev schism0 parent 1: protocol ipv6 pref 2 u32 match ip6 src fd53::1/128 flowid 1:10
qdisc add dev schism0 parent 1:10 handle 100: netem limit 50000 delay 50ms 10ms distribution normal
`,
    )
  })
  it('attaches netem below the token bucket of the same link', () => {
    const place = findEgressPoint({ from: 'n1', to: 'n2' }, ends)
    const script = renderShapeScript([{ place, shape: { rateKbitS: 1000, delay } }])
    expect(script).toContain('parent 10:1 handle 100: netem')
  })
  it('is empty if no link is shaped', () => {
    expect(renderShapeScript([]).trim()).toBe('')
  })
})

describe('formatNetemArguments', () => {
  it('combines delay, reordering and corruption in one netem', () => {
    expect(formatNetemArguments({ delay, reorder, corrupt })).toBe(
      'delay 50ms 10ms distribution normal reorder 25% corrupt 2%',
    )
  })
  it('delays 25 % of packets by letting the other 75 % skip the delay', () => {
    expect(formatNetemArguments({ reorder })).toBe('delay 20ms reorder 75%')
  })
  it('omits the distribution if it is uniform or there is no jitter', () => {
    expect(formatNetemArguments({ delay: { ...delay, jitterMs: 0 } })).toBe('delay 50ms')
    expect(formatNetemArguments({ delay: { ...delay, distribution: 'uniform' } })).toBe('delay 50ms 10ms')
  })
})
