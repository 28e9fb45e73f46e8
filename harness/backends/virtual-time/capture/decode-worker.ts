/**
 * The thread that decodes traffic. The parsers come from clients that trust their server, so it may hang or run out of
 * memory.
 */
import { addSecret } from '../../../base/secrets.ts'
import type { Packet } from './packet.ts'
import { formatPcap } from './pcap.ts'
import { decodePackets } from './protocols.ts'

export interface DecodingTask {
  readonly captured: readonly Packet[]
  /** The secrets that schism knows. A new thread knows only those of the environment. */
  readonly secrets: readonly string[]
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

export default ({ captured, secrets, startS, visible }: DecodingTask): DecodedTraffic => {
  for (const secret of secrets) addSecret(secret)
  const { packets, described } = decodePackets(captured.map(withBuffer), visible)
  return {
    described: described.map(({ packet: { bytes: _, ...packet }, text }) => ({ packet, text })),
    pcap: formatPcap(packets, startS),
  }
}
