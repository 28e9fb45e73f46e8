/**
 * Generates `tc -batch -` scripts for rate limits and, if the kernel has netem, for delay, reordering and corruption.
 * Links are shaped at the sender, because only outgoing packets can be queued; packets from clients are redirected
 * through an intermediate device (ifb) for that. Each link has its own htb class, so other links are not affected.
 * Below the class are a token bucket for the rate and a netem for all other kinds.
 *
 * The tests in this folder also run on kernels without netem. There they only check that `tc` parses its arguments.
 */
import type { Shaping } from '../../../../plugin/capabilities/traffic.ts'
import { listIpAddresses, type ShapingPoint } from './places.ts'

/** The shaping to apply to one link. */
export interface LinkShape {
  readonly rateKbitS?: number
  readonly delay?: Extract<Shaping, { kind: 'delay' }>
  readonly reorder?: Extract<Shaping, { kind: 'reorder' }>
  readonly corrupt?: Extract<Shaping, { kind: 'corrupt' }>
}

export interface ShapedLink {
  readonly place: ShapingPoint
  readonly shape: LinkShape
}

/** The device through which packets from clients reach a node. */
export const clientsDevice = 'schism0'
const nodeDevice = 'eth0'

/** The token bucket drops a packet that would wait longer than this. */
const RATE_LATENCY_MS = 400
const RATE_BURST_BYTES = 8192
/** netem's default limit of 1000 packets would cause drops on a fast link. */
const NETEM_LIMIT = 50_000

/** A shell command that removes all shaping. It hides the errors that occur if there is nothing to remove. */
export const clearShapingScript = [
  `tc qdisc del dev ${nodeDevice} root`,
  `tc qdisc del dev ${nodeDevice} clsact`,
  `ip link del ${clientsDevice}`,
]
  .map((command) => `${command} 2>/dev/null`)
  .join('; ')

/** Creates a node's qdisc tree, in a namespace that has none. Empty if nothing is shaped. */
export const renderShapeScript = (links: readonly ShapedLink[]): string => {
  const leaving = links.filter(({ place }) => place.direction === 'out')
  const arriving = links.filter(({ place }) => place.direction === 'in')
  return [
    ...tree(nodeDevice, leaving, 'dst'),
    ...(arriving.length === 0 ? [] : [`qdisc add dev ${nodeDevice} clsact`]),
    ...arriving.flatMap(({ place }) => redirects(place)),
    ...tree(clientsDevice, arriving, 'src'),
    '',
  ].join('\n')
}

/** Whether these links need the ifb device for packets from clients. The caller must create it, because `tc` cannot. */
export const needsClientsDevice = (links: readonly ShapedLink[]): boolean =>
  links.some(({ place }) => place.direction === 'in')

const tree = (device: string, links: readonly ShapedLink[], side: 'src' | 'dst') =>
  links.length === 0
    ? []
    : [
        // Packets that match no filter pass unshaped.
        `qdisc add dev ${device} root handle 1: htb default 0`,
        ...links.flatMap(({ place, shape }, number) =>
          branch(device, `${(number + 16).toString(16)}`, place, shape, side),
        ),
      ]

/** One link's class, its filters and its child qdiscs. */
const branch = (
  device: string,
  id: string,
  { addresses }: ShapingPoint,
  shape: LinkShape,
  side: 'src' | 'dst',
): readonly string[] => {
  const netem = formatNetemArguments(shape)
  const rate = shape.rateKbitS
  return [
    `class add dev ${device} parent 1: classid 1:${id} htb rate 100gbit quantum 60000`,
    ...listIpAddresses(addresses).map((address) =>
      match(`filter add dev ${device} parent 1:`, address, side, `flowid 1:${id}`),
    ),
    ...(rate === undefined
      ? []
      : [
          `qdisc add dev ${device} parent 1:${id} handle ${id}: tbf ` +
            `rate ${rate}kbit burst ${RATE_BURST_BYTES} latency ${RATE_LATENCY_MS}ms`,
        ]),
    ...(netem === ''
      ? []
      : [
          `qdisc add dev ${device} parent ${rate === undefined ? `1:${id}` : `${id}:1`} ` +
            `handle ${id}0: netem limit ${NETEM_LIMIT} ${netem}`,
        ]),
  ]
}

const redirects = ({ addresses }: ShapingPoint): readonly string[] =>
  listIpAddresses(addresses).map((address) =>
    match(`filter add dev ${nodeDevice} ingress`, address, 'src', `action mirred egress redirect dev ${clientsDevice}`),
  )

/** Generates a filter that matches one address. It uses the u32 classifier, because some kernels lack flower. */
const match = (filter: string, address: string, side: 'src' | 'dst', then: string): string =>
  address.includes(':')
    ? `${filter} protocol ipv6 pref 2 u32 match ip6 ${side} ${address}/128 ${then}`
    : `${filter} protocol ip pref 1 u32 match ip ${side} ${address}/32 ${then}`

/**
 * netem's `reorder` is the percentage of packets that skip the delay. So to hold back p % of packets, we let the other
 * 100 − p % skip it. If the link also has a delay, the p % skip that delay instead, and overtake the rest.
 */
export const formatNetemArguments = ({ delay, reorder, corrupt }: LinkShape): string =>
  [
    ...(delay === undefined ? [] : [delayArguments(delay)]),
    ...(reorder === undefined
      ? []
      : delay === undefined
        ? [`delay ${reorder.gapMs}ms reorder ${100 - reorder.percent}%`]
        : [`reorder ${reorder.percent}%`]),
    ...(corrupt === undefined ? [] : [`corrupt ${corrupt.percent}%`]),
  ].join(' ')

/** Formats netem's delay arguments. A uniform distribution is omitted, because it is netem's default. */
const delayArguments = ({ ms, jitterMs, distribution }: NonNullable<LinkShape['delay']>): string =>
  [
    `delay ${ms}ms`,
    ...(jitterMs > 0 ? [`${jitterMs}ms`] : []),
    ...(jitterMs > 0 && distribution !== 'uniform' ? [`distribution ${distribution}`] : []),
  ].join(' ')
