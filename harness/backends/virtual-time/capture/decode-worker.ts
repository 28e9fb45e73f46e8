/**
 * The thread that decodes traffic. The parsers come from clients that trust their server, so it may hang or run out of
 * memory.
 */
import type { Packet } from './packet.ts'
import { formatPcap } from './pcap.ts'
import { decodePackets } from './protocols.ts'

export interface DecodingTask {
  readonly masked: readonly Packet[]
  /** The date at which the run began, in seconds since 1970. */
  readonly startS: number
  /** As for `decodePackets`. */
  readonly visible: readonly string[] | undefined
}

export interface DecodedTraffic {
  readonly described: readonly { readonly packet: Omit<Packet, 'bytes'>; readonly text: string }[]
  readonly pcap: Uint8Array
}

/** A copy for another thread has turned the buffers into plain arrays of bytes. */
const withBuffer = ({ bytes, ...rest }: Packet): Packet => ({
  ...rest,
  bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
})

export default ({ masked, startS, visible }: DecodingTask): DecodedTraffic => {
  const { packets, described } = decodePackets(masked.map(withBuffer), visible)
  return {
    described: described.map(({ packet: { bytes: _, ...packet }, text }) => ({ packet, text })),
    pcap: formatPcap(packets, startS),
  }
}
