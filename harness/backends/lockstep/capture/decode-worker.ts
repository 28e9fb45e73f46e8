/** The thread that decodes traffic. The parsers come from clients that trust their server, so it may hang or run out of memory. */
import type { Packet } from './packet.ts'
import { formatPcap } from './pcap.ts'
import { decodePackets } from './protocols.ts'

export interface DecodedTraffic {
  readonly described: readonly { readonly packet: Omit<Packet, 'bytes'>; readonly text: string }[]
  readonly pcap: Uint8Array
}

/** A copy for another thread has turned the buffers into plain arrays of bytes. */
const withBuffer = ({ bytes, ...rest }: Packet): Packet => ({
  ...rest,
  bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
})

export default (masked: readonly Packet[]): DecodedTraffic => {
  const { packets, described } = decodePackets(masked.map(withBuffer))
  return {
    described: described.map(({ packet: { bytes: _, ...packet }, text }) => ({ packet, text })),
    pcap: formatPcap(packets),
  }
}
