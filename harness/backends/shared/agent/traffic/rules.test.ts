import { describe, expect, it } from 'vitest'
import { findIngressPoint, type ShapingPoint, type Topology } from './places.ts'
import { lossTable, parseCounts, renderDuplicateScript, renderLossScript } from './rules.ts'

const member = (n: number) => ({
  name: `n${n}`,
  addresses: { ipv4: `198.18.0.1${n}`, ipv6: n === 3 ? undefined : `fd53::${n}` },
  pid: n,
})
const ends: Topology = {
  members: [member(1), member(2), member(3)],
  host: { ipv4: '198.18.0.1', ipv6: undefined },
}
const place = (from: string, to: string): ShapingPoint => findIngressPoint({ from, to }, ends)

describe('renderLossScript', () => {
  it('drops a percentage of packets in both IP families, and counts seen and dropped packets', () => {
    expect(renderLossScript([place('n2', 'n1'), place('n1', 'clients')], { percent: 2.5 })).toBe(
      `table inet schism_loss {}
flush table inet schism_loss
table inet schism_loss {
chain input {
type filter hook input priority -200
icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
ip saddr 198.18.0.12 counter comment "packets n2 n1"
ip saddr 198.18.0.12 numgen random mod 10000 < 250 counter drop comment "touched n2 n1"
ip6 saddr fd53::2 counter comment "packets n2 n1"
ip6 saddr fd53::2 numgen random mod 10000 < 250 counter drop comment "touched n2 n1"
}
chain output {
type filter hook output priority -200
icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
ip daddr 198.18.0.1 counter comment "packets n1 clients"
ip daddr 198.18.0.1 numgen random mod 10000 < 250 counter drop comment "touched n1 clients"
}
}
`,
    )
  })
  it('drops bursts with a counter whose period gives the requested loss rate', () => {
    expect(renderLossScript([place('n2', 'n1')], { percent: 20, burst: 5 })).toContain('numgen inc mod 25 < 5')
    expect(renderLossScript([place('n2', 'n1')], { percent: 90, burst: 5 })).toContain('numgen inc mod 6 < 5')
  })
  it('drops unconditionally at 100 %, which numgen cannot express', () => {
    expect(renderLossScript([place('n2', 'n1')], { percent: 100 })).not.toContain('numgen')
  })
})

describe('renderDuplicateScript', () => {
  const script = renderDuplicateScript([place('n2', 'n1'), place('n1', 'clients')], member(1), 30)
  it('duplicates incoming packets to the node itself, and only those from eth0', () => {
    expect(script).toContain(
      'iifname "eth0" ip saddr 198.18.0.12 numgen random mod 10000 < 3000 counter dup to 198.18.0.11',
    )
    expect(script).toContain('counter dup to fd53::1 comment')
  })
  it('duplicates outgoing packets to their destination', () => {
    expect(script).toContain('counter dup to 198.18.0.1 device "eth0"')
  })
  it('creates separate tables for IPv4 and IPv6', () => {
    expect(script).toContain('table ip schism_duplicate {')
    expect(script).toContain('table ip6 schism_duplicate {')
    expect(renderDuplicateScript([], member(3), 30)).not.toContain('ip6')
  })
})

describe('parseCounts', () => {
  it('sums both IP families for each link, and ignores other tables', () => {
    const rule = (table: string, comment: string, packets: number) => ({
      rule: { table, comment, expr: [{ match: {} }, { counter: { packets } }] },
    })
    const json = JSON.stringify({
      nftables: [
        { metainfo: {} },
        { rule: { table: lossTable, expr: [{ accept: null }] } },
        rule(lossTable, 'packets n2 n1', 10),
        rule(lossTable, 'touched n2 n1', 2),
        rule(lossTable, 'packets n2 n1', 5),
        rule(lossTable, 'touched n2 n1', 1),
        rule('schism_duplicate', 'packets n2 n1', 99),
      ],
    })
    expect(parseCounts(json, lossTable)).toEqual([{ link: { from: 'n2', to: 'n1' }, packets: 15, touched: 3 }])
  })
})
