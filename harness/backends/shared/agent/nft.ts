/**
 * Generates scripts for `nft -f -`. Each is one transaction that replaces one of our tables in a node's network
 * namespace. Other tables are left alone, because Docker's DNS depends on one of them.
 */
import type { PortRedirect } from '../../../plugin/container.ts'
import { type Addresses, formatPortRange, type PortScope } from './addresses.ts'

/** The nftables table with the drop rules of the current partition. */
export const grudgeTable = 'schism'
/** The nftables table that counts probe packets. It exists only while links are being probed. */
export const probeTable = 'schism_probe'
/** Probes go to the port of the discard protocol, which no system under test uses. */
export const probePort = 9

/** Lets neighbour discovery (IPv6's ARP) through. Otherwise a one-way partition would block both directions. */
export const neighbourDiscoveryRule = 'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept'

/**
 * Generates a script that drops all packets from `senders` and all packets to `receivers`. Callers use `receivers` only
 * for the clients, because the clients' host cannot have rules of its own.
 */
export const renderGrudgeScript = (
  senders: readonly Addresses[],
  receivers: readonly Addresses[] = [],
  scope?: PortScope,
): string =>
  replaceTable(grudgeTable, [
    ...dropChain('incoming', 'input', 'saddr', senders, scope),
    ...(receivers.length === 0 ? [] : dropChain('outgoing', 'output', 'daddr', receivers, scope)),
  ])

/** Ends a chain for packets outside the scope. "accept" ends only our chain, so the host's firewall still sees them. */
const skipOtherPorts = (scope: PortScope | undefined): readonly string[] => {
  if (scope === undefined) return []
  const ports = `{ ${scope.ports.map((range) => formatPortRange(range)).join(', ')} }`
  return [
    'meta l4proto != { tcp, udp } accept',
    ...scope.spared.flatMap((port) => [`tcp sport ${port} accept`, `tcp dport ${port} accept`]),
    `th sport != ${ports} th dport != ${ports} accept`,
  ]
}

const dropChain = (
  name: string,
  hook: 'input' | 'output',
  side: 'saddr' | 'daddr',
  members: readonly Addresses[],
  scope: PortScope | undefined,
): readonly string[] => [
  `chain ${name} {`,
  `type filter hook ${hook} priority -300`,
  ...(members.length === 0
    ? []
    : [
        neighbourDiscoveryRule,
        ...skipOtherPorts(scope),
        ...groupByFamily(members).flatMap(({ family, addresses }) => {
          const match = `${family} ${side} { ${addresses.join(', ')} }`
          // Count only the system's own traffic, not probes or the "port unreachable" replies to them.
          return [
            `${match} udp dport ${probePort} drop`,
            `${match} ${family === 'ip' ? 'icmp' : 'icmpv6'} type destination-unreachable drop`,
            `${match} counter drop comment "cut"`,
          ]
        }),
      ]),
  '}',
]

/**
 * Counts the probes from and to each peer twice: just before and just after the partition's drop rules. With a scope,
 * each packet in it counts as a probe, and those from the probe port do not leave the host.
 */
export const renderProbeScript = (
  senders: Readonly<Record<string, Addresses>>,
  receivers: Readonly<Record<string, Addresses>> = {},
  scope?: PortScope,
): string =>
  replaceTable(probeTable, [
    ...countChains('input', 'saddr', senders, scope),
    ...(Object.keys(receivers).length === 0 ? [] : countChains('output', 'daddr', receivers, scope)),
  ])

const countChains = (
  hook: 'input' | 'output',
  side: 'saddr' | 'daddr',
  members: Readonly<Record<string, Addresses>>,
  scope: PortScope | undefined,
): readonly string[] =>
  [
    { stage: 'arrived', priority: -310 },
    { stage: 'passed', priority: -290 },
  ].flatMap(({ stage, priority }) => [
    `chain ${hook}_${stage} {`,
    `type filter hook ${hook} priority ${priority}`,
    ...skipOtherPorts(scope),
    ...Object.entries(members).flatMap(([name, addresses]) =>
      groupByFamily([addresses]).map(
        ({ family, addresses: [address] }) =>
          `${family} ${side} ${address} ${scope ? '' : `udp dport ${probePort} `}counter comment "${family} ${name}"`,
      ),
    ),
    ...(scope && hook === 'output' && stage === 'passed' ? [`udp sport ${probePort} drop`] : []),
    '}',
  ])

/**
 * Generates a script that redirects a node's ports, for its peers and for the node's own connections to its address.
 */
export const renderRedirectScript = (redirects: readonly PortRedirect[], { ipv4 }: Addresses): string =>
  replaceTable(
    'schism_ports',
    ['prerouting', 'output'].flatMap((hook) => [
      `chain ${hook} {`,
      `type nat hook ${hook} priority -100`,
      ...redirects.map(({ protocol, from, to }) => `ip daddr ${ipv4} ${protocol} dport ${from} dnat to ${ipv4}:${to}`),
      '}',
    ]),
    'ip',
  )

/** Generates a script that deletes tables. It creates each table first, so a missing table is not an error. */
export const deleteTables = (tables: readonly string[], family: 'inet' | IpFamily = 'inet'): string =>
  tables.map((table) => `table ${family} ${table} {}\ndelete table ${family} ${table}\n`).join('')

/** For one peer and IP family, how many probes reached the drop rules and how many passed them. */
export interface ProbeCounts {
  readonly direction: 'in' | 'out'
  readonly peer: string
  readonly family: IpFamily
  readonly arrived: number
  readonly passed: number
}

export type IpFamily = 'ip' | 'ip6'

/** Reads `nft -j list table inet schism_probe`. */
export const parseProbeCounts = (json: string): readonly ProbeCounts[] => {
  const counts = new Map<string, { arrived: number; passed: number }>()
  for (const { chain, comment, packets } of parseCounters(json)) {
    const [hook, stage = ''] = chain.split('_')
    const key = `${hook === 'input' ? 'in' : 'out'} ${comment}`
    counts.set(key, { ...(counts.get(key) ?? { arrived: 0, passed: 0 }), [stage]: packets })
  }
  return [...counts].map(([key, count]) => {
    const [direction, family, peer = ''] = key.split(' ') as ['in' | 'out', IpFamily, string]
    return { direction, peer, family, ...count }
  })
}

interface Rule {
  readonly table: string
  readonly chain: string
  readonly comment?: string
  readonly expr: readonly { readonly counter?: { readonly packets: number } }[]
}

/** Parses the output of `nft -j list`, and returns the packet count of each rule that has a comment. */
export const parseCounters = (json: string) => {
  const { nftables } = JSON.parse(json) as { nftables: readonly { rule?: Rule }[] }
  return nftables.flatMap(({ rule }) => {
    if (rule?.comment === undefined) return []
    const { table, chain, comment, expr } = rule
    const packets = expr.find(({ counter }) => counter !== undefined)?.counter?.packets ?? 0
    return [{ table, chain, comment, packets }]
  })
}

const groupByFamily = (
  members: readonly Addresses[],
): readonly { family: IpFamily; addresses: readonly string[] }[] => {
  const ipv6 = members.flatMap((member) => (member.ipv6 === undefined ? [] : [member.ipv6]))
  return [
    { family: 'ip' as const, addresses: members.map((member) => member.ipv4) },
    { family: 'ip6' as const, addresses: ipv6 },
  ].filter(({ addresses }) => addresses.length > 0)
}

/** Generates a script that replaces a table's content. Each statement gets its own line, because nft rejects `} }`. */
export const replaceTable = (table: string, lines: readonly string[], family: 'inet' | IpFamily = 'inet'): string =>
  [
    `table ${family} ${table} {}`,
    `flush table ${family} ${table}`,
    `table ${family} ${table} {`,
    ...lines,
    '}',
    '',
  ].join('\n')
