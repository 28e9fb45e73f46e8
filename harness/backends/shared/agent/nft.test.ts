import { describe, expect, it } from 'vitest'
import { deleteTables, parseProbeCounts, renderGrudgeScript, renderProbeScript } from './nft.ts'

const n1 = { ipv4: '198.18.0.11', ipv6: 'fd53::b' }
const n2 = { ipv4: '198.18.0.12', ipv6: 'fd53::c' }

describe('renderGrudgeScript', () => {
  it('drops packets from the senders over IPv4 and IPv6, but lets neighbour discovery pass', () => {
    expect(renderGrudgeScript([n1, n2])).toBe(`table inet schism {}
flush table inet schism
table inet schism {
chain incoming {
type filter hook input priority -300
icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
ip saddr { 198.18.0.11, 198.18.0.12 } udp dport 9 drop
ip saddr { 198.18.0.11, 198.18.0.12 } icmp type destination-unreachable drop
ip saddr { 198.18.0.11, 198.18.0.12 } counter drop comment "cut"
ip6 saddr { fd53::b, fd53::c } udp dport 9 drop
ip6 saddr { fd53::b, fd53::c } icmpv6 type destination-unreachable drop
ip6 saddr { fd53::b, fd53::c } counter drop comment "cut"
}
}
`)
  })
  it('drops nothing if there are no senders', () => {
    expect(renderGrudgeScript([])).not.toContain('drop')
  })
  it('drops packets to the host in the output chain', () => {
    const script = renderGrudgeScript([], [{ ipv4: '198.18.0.1', ipv6: undefined }])
    expect(script).toContain('hook output priority -300')
    expect(script).toContain('ip daddr { 198.18.0.1 } counter drop')
    expect(script).not.toContain('saddr')
  })
  it('leaves IPv6 out where nodes have none', () => {
    expect(renderGrudgeScript([{ ipv4: '198.18.0.11', ipv6: undefined }])).not.toContain('ip6')
  })
  it('never puts two closing braces on one line, which nft would reject', () => {
    for (const script of [renderGrudgeScript([n1]), renderProbeScript({ n1 })]) expect(script).not.toMatch(/\} *\}/)
  })
})

describe('deleteTables', () => {
  it('creates a table before deleting it, so a missing table is not an error', () => {
    expect(deleteTables(['a'])).toBe('table inet a {}\ndelete table inet a\n')
  })
})

describe('parseProbeCounts', () => {
  it('pairs the arrived and passed counters by peer and IP family', () => {
    const rule = (chain: string, comment: string, packets: number) => ({
      rule: { chain, comment, expr: [{ match: {} }, { counter: { packets } }] },
    })
    const json = JSON.stringify({
      nftables: [
        { metainfo: {} },
        { table: {} },
        rule('input_arrived', 'ip n1', 2),
        rule('input_arrived', 'ip6 n1', 1),
        rule('input_passed', 'ip n1', 0),
        rule('input_passed', 'ip6 n1', 1),
        rule('output_arrived', 'ip clients', 3),
      ],
    })
    expect(parseProbeCounts(json)).toEqual([
      { direction: 'in', peer: 'n1', family: 'ip', arrived: 2, passed: 0 },
      { direction: 'in', peer: 'n1', family: 'ip6', arrived: 1, passed: 1 },
      { direction: 'out', peer: 'clients', family: 'ip', arrived: 3, passed: 0 },
    ])
  })
})
