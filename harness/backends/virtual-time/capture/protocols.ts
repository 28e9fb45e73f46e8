/** Turns the packets of a run into text. The first bytes of a connection show its protocol. */

import { http } from './http.ts'
import { createTextFilter, maskPackets } from './masking.ts'
import type { Packet, Protocol } from './packet.ts'
import { postgres } from './postgres.ts'
import { toPrintableText } from './readable.ts'
import { redis } from './redis.ts'

/** The characters of one packet's text, and of all texts. A few bytes can stand for a long prepared statement. */
const MAX_TEXT = { packet: 2000, all: 1e8 }

const PROTOCOLS: readonly Protocol[] = [http, postgres, redis]

const isTls = (bytes: Buffer): boolean => bytes[0]! >= 20 && bytes[0]! <= 23 && bytes[1] === 3 && bytes[2]! <= 4

/** Returns the text of a packet whose protocol schism does not know. */
type DescribeUnknown = (packet: Packet) => string

const openConnection = (
  first: Packet,
  hide: (secret: Buffer) => void,
  describeUnknown: DescribeUnknown,
): ((packet: Packet) => string) => {
  const said: string[] = []
  const protocol = PROTOCOLS.find((one) => first.isFromOpener && one.matches(first.bytes))
  let room = 0
  let readers = protocol?.open((text) => {
    if (room > 0) said.push(text.slice(0, room))
    room -= text.length + 1
  }, hide)
  return (packet) => {
    const { bytes, isFromOpener } = packet
    if (readers === undefined) return describeUnknown(packet)
    room = MAX_TEXT.packet
    try {
      readers[isFromOpener ? 'request' : 'answer'](bytes)
      return said.splice(0).join(' ')
    } catch {
      // The connection has switched to another protocol, such as TLS.
      readers = undefined
      return [...said, describeUnknown(packet)].join(' ')
    }
  }
}

/**
 * Describes each packet that completes a message. A packet without bytes is a reset.
 * @param hide gets each value that its protocol shows to be secret
 */
const describePackets = (
  packets: readonly Packet[],
  hide: (secret: Buffer) => void,
  describeUnknown: DescribeUnknown,
): readonly { readonly packet: Packet; readonly text: string }[] => {
  const connections = new Map<number, (packet: Packet) => string>()
  const describe = (packet: Packet): string => {
    const { connection, bytes } = packet
    if (connection === 0) return `UDP ${describeUnknown(packet)}`
    if (bytes.length === 0) return 'resets the connection'
    if (!connections.has(connection)) connections.set(connection, openConnection(packet, hide, describeUnknown))
    return connections.get(connection)!(packet)
  }
  let room = MAX_TEXT.all
  return packets.flatMap((packet) => {
    // A packet is read even if there is no room for its text, because that finds its secrets.
    const full = describe(packet)
    const text = room > 0 ? full : ''
    room -= text.length
    return text === '' ? [] : { packet, text }
  })
}

/**
 * Describes packets that `maskPackets` has masked. If a protocol shows a further secret, a second pass also masks it
 * wherever else it travels.
 * @param visible if given, a packet of an unknown protocol keeps only these texts, because schism cannot find the
 * secrets in it
 */
export const decodePackets = (packets: readonly Packet[], visible?: readonly string[]) => {
  const keepVisible = visible && createTextFilter(visible)
  const filtered = new Map<Packet, Packet>()
  const describeUnknown: DescribeUnknown = (packet) => {
    if (isTls(packet.bytes)) return `${packet.bytes.length} encrypted bytes`
    const bytes = keepVisible?.(packet.bytes) ?? packet.bytes
    filtered.set(packet, { ...packet, bytes })
    return toPrintableText(bytes)
  }
  const secrets = new Set<string>()
  const first = describePackets(packets, (secret) => secrets.add(secret.toString('latin1')), describeUnknown)
  const masked = secrets.size === 0 ? packets : maskPackets(packets, [...secrets])
  const described = secrets.size === 0 ? first : describePackets(masked, () => {}, describeUnknown)
  return { packets: masked.map((packet) => filtered.get(packet) ?? packet), described }
}
