/** Turns the packets of a run into text, and masks their secrets. The first bytes of a connection show its protocol. */

import { http } from './http.ts'
import { http2 } from './http2.ts'
import { createMasker, createTextFilter, maskBytes, maskPackets } from './masking.ts'
import { mysql } from './mysql.ts'
import type { Output, Packet, Protocol } from './packet.ts'
import { postgres } from './postgres.ts'
import { toPrintableText } from './readable.ts'
import { redis } from './redis.ts'

/** The characters of one line, and of all lines. A few bytes can stand for a long prepared statement. */
const MAX_TEXT = { line: 2000, all: 1e8 }
/** The bytes that decompression may produce in a whole capture. */
const MAX_EXPANSION = 2 ** 28

const PROTOCOLS: readonly Protocol[] = [http, http2, postgres, mysql, redis]

const isTls = (bytes: Buffer): boolean => bytes[0]! >= 20 && bytes[0]! <= 23 && bytes[1] === 3 && bytes[2]! <= 4

/** The first message of a connection may come in slices. This much of it must show the protocol. */
const MAX_FIRST = { packets: 1000, bytes: 8192 }

const findProtocol = (packets: readonly Packet[]): Protocol | undefined => {
  const { isFromOpener } = packets[0]!
  let start = Buffer.alloc(0)
  for (const packet of packets.slice(0, MAX_FIRST.packets)) {
    if (packet.isFromOpener !== isFromOpener || start.length > MAX_FIRST.bytes) break
    start = Buffer.concat([start, packet.bytes])
    const found = PROTOCOLS.find((one) => one[isFromOpener ? 'matches' : 'matchesGreeting']?.(start))
    if (found) return found
  }
  return undefined
}

interface Line {
  /** A stream has a connection number of its own here, so that the report pairs each answer with its request. */
  readonly packet: Packet
  text: string
}

/** One pass over all packets. */
class Decoding {
  readonly lines: Line[] = []
  /** The bytes for Wireshark, where they differ from those of the packet. */
  readonly stored = new Map<Packet, Buffer[]>()
  readonly erased: Buffer[] = []
  private readonly room = { text: MAX_TEXT.all, expansion: MAX_EXPANSION }
  private readonly masks: Pick<Output, 'hide' | 'mask' | 'maskUnknown' | 'expand' | 'erase'>
  private lastNumber: number

  /** @param secrets are masked in decoded bytes. The pass adds those that it finds. */
  constructor(
    captured: readonly Packet[],
    masked: readonly Packet[],
    secrets: Set<string>,
    private readonly keepVisible: (bytes: Buffer) => Buffer,
  ) {
    const maskFound = createMasker([...secrets])
    const mask = (bytes: Buffer): Buffer => maskFound(overwrite(bytes, maskBytes(bytes, secrets)))
    this.masks = {
      hide: (secret) => secrets.add(secret.toString('latin1')),
      mask,
      maskUnknown: (bytes) => overwrite(bytes, keepVisible(mask(bytes))),
      expand: (size) => {
        this.room.expansion -= size
        return this.room.expansion > 0
      },
      erase: (part) => this.erased.push(part),
    }
    this.lastNumber = masked.reduce((max, { connection }) => Math.max(max, connection), 0)
    const connections = new Map<number, (packet: Packet, raw: Buffer) => void>()
    const packetsOf = Map.groupBy(masked, ({ connection }) => connection)
    const open = (number: number) => this.openConnection(packetsOf.get(number)!)
    for (const [nth, packet] of masked.entries()) {
      const { connection, bytes } = packet
      if (connection === 0) this.append(this.addLine(packet), `UDP ${this.describeUnknown(packet)}`)
      else if (bytes.length === 0) this.append(this.addLine(packet), 'resets the connection')
      else connections.getOrInsertComputed(connection, open)(packet, captured[nth]!.bytes)
    }
  }

  private addLine(packet: Packet): Line {
    this.lines.push({ packet, text: '' })
    return this.lines.at(-1)!
  }

  /** A packet is read even if there is no room for its text, because that finds its secrets. */
  private append(line: Line, text: string): void {
    const room = Math.min(this.room.text, MAX_TEXT.line - line.text.length)
    const added = room > 0 ? `${line.text && ' '}${text.slice(0, room)}`.slice(0, room) : ''
    line.text += added
    this.room.text -= added.length
  }

  /** @param isCoded whether the bytes may have secrets in a form that the masks do not find */
  private describeUnknown(packet: Packet, isCoded = false): string {
    if (isTls(packet.bytes) && !isCoded) return `${packet.bytes.length} encrypted bytes`
    const bytes = isCoded ? Buffer.alloc(packet.bytes.length) : this.keepVisible(packet.bytes)
    this.stored.set(packet, [bytes])
    return isTls(packet.bytes) ? `${bytes.length} encrypted bytes` : toPrintableText(bytes)
  }

  private openConnection(packets: readonly Packet[]): (packet: Packet, raw: Buffer) => void {
    let packet = packets[0]!
    let isCoded = false
    const lastLines = new Map<number, { line: Line; source: Packet; isHead: boolean }>()
    const say: Output['say'] = (text, stream = 0, isHead = false) => {
      if (text === '') return
      const last = lastLines.get(stream)
      const connection = stream === 0 ? packet.connection : (last?.line.packet.connection ?? ++this.lastNumber)
      const line = last?.source === packet ? last.line : this.addLine({ ...packet, connection })
      if (last?.isHead && last.line !== line && last.source.isFromOpener === packet.isFromOpener)
        [line.text, last.line.text] = [last.line.text, '']
      this.append(line, text)
      lastLines.set(stream, { line, source: packet, isHead })
    }
    const store: Output['store'] = (...parts) => {
      isCoded = true
      this.stored.getOrInsert(packet, []).push(...parts)
    }
    let readers = findProtocol(packets)?.open({ ...this.masks, say, store })
    return (next, raw) => {
      packet = next
      if (isCoded) store()
      try {
        readers?.[packet.isFromOpener ? 'request' : 'answer'](packet.bytes, raw)
      } catch {
        // The connection has switched to another protocol, such as TLS.
        readers = undefined
      }
      if (readers === undefined) say(this.describeUnknown(packet, isCoded))
    }
  }
}

const overwrite = (bytes: Buffer, content: Buffer): Buffer => {
  if (content !== bytes) content.copy(bytes)
  return bytes
}

/**
 * Returns the masked packets for Wireshark, and a text for each packet or stream that completes a message. If decoding
 * shows a further secret, a second pass also masks it wherever else it travels.
 * @param visible if given, bytes of an unknown format keep only these texts, because schism cannot find the secrets in
 * them
 */
export const decodePackets = (captured: readonly Packet[], visible?: readonly string[]) => {
  const keepVisible = visible ? createTextFilter(visible) : (bytes: Buffer) => bytes
  const secrets = new Set<string>()
  let masked = maskPackets(captured, undefined, secrets)
  const { size } = secrets
  let decoding = new Decoding(captured, masked, secrets, keepVisible)
  if (secrets.size > size) {
    masked = maskPackets(masked, [...secrets])
    decoding = new Decoding(captured, masked, secrets, keepVisible)
  }
  for (const part of decoding.erased) part.fill(0)
  const packets = masked.flatMap((packet) => {
    const parts = decoding.stored.get(packet)
    const bytes = parts && Buffer.concat(parts)
    // A packet without bytes would be a reset.
    return bytes === undefined ? packet : bytes.length === 0 ? [] : { ...packet, bytes }
  })
  return { packets, described: decoding.lines.filter(({ text }) => text !== ''), secrets }
}
