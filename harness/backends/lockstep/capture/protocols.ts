/** Turns the packets of a run into text. The first bytes of a connection show its protocol. */

import { http } from './http.ts'
import { maskPackets } from './masking.ts'
import type { Packet, Protocol } from './packet.ts'
import { postgres } from './postgres.ts'
import { toPrintableText } from './readable.ts'
import { redis } from './redis.ts'

/** The characters of one packet's text, and of all texts. A few bytes can stand for a long prepared statement. */
const MAX_TEXT = { packet: 2000, all: 1e8 }

const PROTOCOLS: readonly Protocol[] = [http, postgres, redis]

const isTls = (bytes: Buffer): boolean =>
  bytes[0]! >= 20 && bytes[0]! <= 23 && bytes[1] === 3 && bytes[2]! <= 4

const describeUnknown = (bytes: Buffer): string =>
  isTls(bytes) ? `${bytes.length} encrypted bytes` : toPrintableText(bytes)

const openConnection = (
  first: Packet,
  hide: (secret: Buffer) => void,
): ((packet: Packet) => string) => {
  const said: string[] = []
  const protocol = PROTOCOLS.find((one) => first.isFromOpener && one.matches(first.bytes))
  let room = 0
  let readers = protocol?.open((text) => {
    if (room > 0) said.push(text.slice(0, room))
    room -= text.length + 1
  }, hide)
  return ({ bytes, isFromOpener }) => {
    if (readers === undefined) return describeUnknown(bytes)
    room = MAX_TEXT.packet
    try {
      readers[isFromOpener ? 'request' : 'answer'](bytes)
      return said.splice(0).join(' ')
    } catch {
      // The connection has switched to another protocol, such as TLS.
      readers = undefined
      return [...said, describeUnknown(bytes)].join(' ')
    }
  }
}

/**
 * Describes each packet that completes a message. A packet without bytes is a reset.
 * @param hide gets each value that its protocol shows to be secret
 */
const describePackets = (
  packets: readonly Packet[],
  hide: (secret: Buffer) => void = () => {},
): readonly { readonly packet: Packet; readonly text: string }[] => {
  const connections = new Map<number, (packet: Packet) => string>()
  const describe = (packet: Packet): string => {
    const { connection, bytes } = packet
    if (connection === 0) return `UDP ${toPrintableText(bytes)}`
    if (bytes.length === 0) return 'resets the connection'
    if (!connections.has(connection)) connections.set(connection, openConnection(packet, hide))
    return connections.get(connection)!(packet)
  }
  let room = MAX_TEXT.all
  return packets.flatMap((packet) => {
    const text = room > 0 ? describe(packet) : ''
    room -= text.length
    return text === '' ? [] : { packet, text }
  })
}

/**
 * Describes packets that `maskPackets` has masked. If a protocol shows a further secret, a second pass also masks it wherever else
 * it travels.
 */
export const decodePackets = (packets: readonly Packet[]) => {
  const secrets = new Set<string>()
  const described = describePackets(packets, (secret) => secrets.add(secret.toString('latin1')))
  if (secrets.size === 0) return { packets, described }
  const masked = maskPackets(packets, [...secrets])
  return { packets: masked, described: describePackets(masked) }
}
