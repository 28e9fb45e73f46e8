/**
 * The thread that decodes traffic. The parsers come from clients that trust their server, so it may hang or run out of
 * memory.
 */
import { isRandom } from '../../../base/secret-rule.ts'
import { type SecretList, setSecrets } from '../../../base/secrets.ts'
import type { Packet } from './packet.ts'
import { formatPcap } from './pcap.ts'
import { decodePackets } from './protocols.ts'

export interface DecodingTask {
  readonly captured: readonly Packet[]
  /** The secrets that schism knows. A new thread knows only those of the environment. */
  readonly secrets: SecretList
  /** The date at which the run began, in seconds since 1970. */
  readonly startS: number
  /** As for `decodePackets`. */
  readonly visible: readonly string[] | undefined
}

export interface DecodedTraffic {
  readonly described: readonly { readonly packet: Omit<Packet, 'bytes'>; readonly text: string }[]
  readonly pcap: Uint8Array
  /** The tokens in the traffic. The logs of the nodes may have them too. */
  readonly tokens: readonly string[]
}

/** A copy for another thread has turned the buffers into plain arrays of bytes. */
const withBuffer = ({ bytes, ...rest }: Packet): Packet => ({
  ...rest,
  bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
})

export default ({ captured, secrets, startS, visible }: DecodingTask): DecodedTraffic => {
  setSecrets(secrets)
  const { packets, described, secrets: found } = decodePackets(captured.map(withBuffer), visible)
  return {
    described: described.map(({ packet: { bytes: _, ...packet }, text }) => ({ packet, text })),
    pcap: formatPcap(packets, startS),
    tokens: [...found].filter(isRandom),
  }
}
