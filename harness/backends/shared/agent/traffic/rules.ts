/**
 * Generates `nft -f -` scripts for packet loss and duplication. Each has its own table, so they combine with each other
 * and with a partition. Each link has one rule that counts its packets and one that drops or copies some of them. An
 * incoming packet passes duplication first, then the partition, then loss, and then the queue.
 *
 * Bursts use the kernel's counter (`numgen inc`): of every `period` packets, the first `burst` are dropped.
 */
import type { Shaping, ShapingCount } from '../../../../plugin/capabilities/traffic.ts'
import { deleteTables, neighbourDiscoveryRule, parseCounters, probePort, replaceTable } from '../nft.ts'
import { listIpAddresses, type NetworkMember, type ShapingPoint } from './places.ts'

export const lossTable = 'schism_loss'
export const duplicateTable = 'schism_duplicate'

type Loss = Omit<Extract<Shaping, { kind: 'loss' }>, 'kind'>

/** The script that drops packets at a node. */
export const renderLossScript = (points: readonly ShapingPoint[], loss: Loss): string =>
  replaceTable(
    lossTable,
    hooks.flatMap(({ direction, name }) => [
      `chain ${name} {`,
      `type filter hook ${name} priority -200`,
      neighbourDiscoveryRule,
      ...buildRules(points, direction, ({ match, link }) => [
        `${match} counter comment "packets ${link}"`,
        `${match} ${matchPercentage(loss)} counter drop comment "touched ${link}"`,
      ]),
      '}',
    ]),
  )

/** The table that counts the system's packets on the links of one kind of shaping. */
export const nameCountingTable = (kind: Shaping['kind']): string => `schism_count_${kind}`

/** Counts TCP and UDP, and so no echo requests. A packet that a partition drops has not met the shaping. */
export const renderCountingScript = (kind: Shaping['kind'], points: readonly ShapingPoint[]): string =>
  replaceTable(
    nameCountingTable(kind),
    hooks.flatMap(({ direction, name }) => [
      `chain ${name} {`,
      `type filter hook ${name} priority -250`,
      ...buildRules(points, direction, ({ match, link }) => [
        `${match} meta l4proto { tcp, udp } th dport != ${probePort} counter comment "packets ${link}"`,
      ]),
      '}',
    ]),
  )

const hooks = [
  { direction: 'in', name: 'input' },
  { direction: 'out', name: 'output' },
] as const

/** An nftables condition that matches the given percentage of packets. */
const matchPercentage = ({ percent, burst = 1 }: Loss): string => {
  if (percent >= 100) return ''
  return burst <= 1
    ? `numgen random mod 10000 < ${Math.round(percent * 100)}`
    : `numgen inc mod ${Math.max(burst + 1, Math.round((burst * 100) / percent))} < ${burst}`
}

/**
 * Generates the script that duplicates packets at a node. Incoming packets are matched on `eth0` only, so that their
 * copies, which arrive over loopback, are not duplicated again.
 */
export const renderDuplicateScript = (points: readonly ShapingPoint[], at: NetworkMember, percent: number): string =>
  (['ip', 'ip6'] as const)
    .filter((family) => family === 'ip' || at.addresses.ipv6 !== undefined)
    .map((family) => {
      const self = family === 'ip' ? at.addresses.ipv4 : at.addresses.ipv6
      const rules = (direction: ShapingPoint['direction'], to: (address: string) => string) =>
        buildRules(points, direction, ({ match, address, link }) => {
          if (!match.startsWith(`${family} `)) return []
          const met = direction === 'in' ? `iifname "eth0" ${match}` : match
          return [
            `${met} counter comment "packets ${link}"`,
            `${met} ${matchPercentage({ percent })} counter ${to(address)} comment "touched ${link}"`,
          ]
        })
      return replaceTable(
        duplicateTable,
        [
          'chain prerouting {',
          'type filter hook prerouting priority -200',
          ...rules('in', () => `dup to ${self}`),
          '}',
          'chain output {',
          'type filter hook output priority -190',
          ...rules('out', (address) => `dup to ${address} device "eth0"`),
          '}',
        ],
        family,
      )
    })
    .join('')

export const deleteDuplicateTablesScript: string = (['ip', 'ip6'] as const)
  .map((family) => deleteTables([duplicateTable], family))
  .join('')

interface RuleParts {
  readonly match: string
  readonly address: string
  /** The link as `FROM TO`, which labels its counters. */
  readonly link: string
}

/** The rules for one direction, for every address of every peer. */
const buildRules = (
  points: readonly ShapingPoint[],
  direction: ShapingPoint['direction'],
  rules: (parts: RuleParts) => readonly string[],
): readonly string[] =>
  points
    .filter((point) => point.direction === direction)
    .flatMap(({ addresses, link: { from, to } }) =>
      listIpAddresses(addresses).flatMap((address) => {
        const family = address.includes(':') ? 'ip6' : 'ip'
        const side = direction === 'in' ? 'saddr' : 'daddr'
        return rules({ match: `${family} ${side} ${address}`, address, link: `${from} ${to}` })
      }),
    )

/** Reads each link's packet counts for one table from the output of `nft -j list ruleset`. IPv4 and IPv6 are summed. */
export const parseCounts = (json: string, table: string): readonly ShapingCount[] => {
  const counts = new Map<string, { packets: number; touched: number }>()
  for (const { comment, packets, ...rule } of parseCounters(json)) {
    if (rule.table !== table) continue
    const [what, ...link] = comment.split(' ') as ['packets' | 'touched', string, string]
    const count = counts.get(link.join(' ')) ?? { packets: 0, touched: 0 }
    counts.set(link.join(' '), { ...count, [what]: count[what] + packets })
  }
  return [...counts].map(([link, count]) => {
    const [from = '', to = ''] = link.split(' ')
    return { link: { from, to }, ...count }
  })
}
