/** The rules of nftables with which `deaths.ts` silences a node, and takes its names away. */
import type { Addresses } from '../shared/agent/addresses.ts'
import { probePort, replaceTable } from '../shared/agent/nft.ts'

export const POWER_TABLE = 'schism_power'

/** Drops a node's TCP and UDP, except that of the clients and the probes with which other faults check their links. */
export const renderPowerScript = ({ ipv4, ipv6 }: Addresses): string =>
  replaceTable(
    POWER_TABLE,
    [
      ['input', 'iif', 'saddr'],
      ['output', 'oif', 'daddr'],
    ].flatMap(([hook, device, side]) => [
      `chain ${hook} {`,
      `type filter hook ${hook} priority -280`,
      `${device} "lo" accept`,
      `ip ${side} ${ipv4} accept`,
      ...(ipv6 === undefined ? [] : [`ip6 ${side} ${ipv6} accept`]),
      'meta l4proto tcp drop',
      `udp dport != ${probePort} drop`,
      '}',
    ]),
  )

interface NamedHost {
  readonly hostNames: readonly string[]
  readonly addresses: Addresses
  readonly isDown: boolean
}

/** Offsets in a UDP datagram with a message of DNS (RFC 1035), and sizes of its parts; bytes. */
const AT = { flags: 10, answerCount: 14, question: 20 }
const SIZE = { questionFields: 4, answerFields: 10, pointer: 2, address: 4, comparison: 16 }
/** What Docker answers for a name that it does not know, if it cannot ask another server. */
const SERVER_FAILURE = Buffer.from([0x81, 0x82])

const locate = (offset: number, { length }: Buffer): string => `@th,${8 * offset},${8 * length}`
const match = (offset: number, bytes: Buffer): string => `${locate(offset, bytes)} 0x${bytes.toString('hex')}`
const write = (offset: number, bytes: Buffer): string => `${locate(offset, bytes)} set 0x${bytes.toString('hex')}`

const encodeName = (name: string): Buffer =>
  Buffer.concat([...name.split('.'), ''].flatMap((label) => [Buffer.of(Buffer.byteLength(label)), Buffer.from(label)]))

const encodeAddress = ({ addresses }: NamedHost): Buffer => Buffer.from(addresses.ipv4.split('.').map(Number))

const renderName = (name: string, hosts: readonly NamedHost[]): readonly string[] => {
  const encoded = encodeName(name)
  const question = Array.from({ length: Math.ceil(encoded.length / SIZE.comparison) }, (_, nth) =>
    match(AT.question + nth * SIZE.comparison, encoded.subarray(nth * SIZE.comparison, (nth + 1) * SIZE.comparison)),
  ).join(' ')
  const running = hosts.filter(({ isDown }) => !isDown)
  if (running.length === 0)
    return [`${question} ${write(AT.flags, SERVER_FAILURE)} ${write(AT.answerCount, Buffer.alloc(2))}`]
  // A rule cannot remove one of several answers, so it repeats the address of a running replica. Each answer begins
  // with the name or with a pointer to it, depending on the version of Docker.
  const first = AT.question + encoded.length + SIZE.questionFields
  const offsets = [SIZE.pointer, encoded.length].flatMap((nameSize) =>
    hosts.map((_, nth) => first + (nth + 1) * (nameSize + SIZE.answerFields + SIZE.address) - SIZE.address),
  )
  return hosts
    .filter(({ isDown }) => isDown)
    .flatMap((host, nth) => {
      const [old, replacement] = [encodeAddress(host), encodeAddress(running[nth % running.length]!)]
      return offsets.map((offset) => `${question} ${match(offset, old)} ${write(offset, replacement)}`)
    })
}

/** Changes the replies of Docker's name server to what they would be without the containers that are down. */
export const renderNamesScript = (hosts: readonly NamedHost[]): string => {
  const names = new Set(hosts.flatMap(({ hostNames, isDown }) => (isDown ? hostNames : [])))
  const listOwners = (name: string) => hosts.filter(({ hostNames }) => hostNames.includes(name))
  return replaceTable('schism_names', [
    'chain replies {',
    'type filter hook input priority -280',
    'meta nfproto != ipv4 accept',
    'ip saddr != 127.0.0.11 accept',
    'meta l4proto != udp accept',
    ...[...names].flatMap((name) => renderName(name, listOwners(name))),
    '}',
  ])
}
