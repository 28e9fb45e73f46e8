/** What the parts of the capture share. */
import type { EventFields } from '../protocol.ts'

/** `at` is the time at which it has arrived or was given up, in ns. */
export type Packet = EventFields<'packet'> & { readonly at: number }

/**
 * Reads the next bytes of one direction. It passes on what they complete, and throws if they do not fit the protocol.
 * @param bytes with their secrets masked
 * @param raw the same bytes as they were sent, because a mask can damage a binary format. Whatever a reader takes from
 * them must go through `Output.mask`.
 */
type Reader = (bytes: Buffer, raw: Buffer) => void

/** What the readers of one connection report to. */
export interface Output {
  /**
   * Gets each message, or each part of one.
   * @param stream if the connection carries several dialogues at once
   * @param isHead whether the text should move to the line of its body, if that follows in a later packet
   */
  say(text: string, stream?: number, isHead?: boolean): void
  /** Gets each value that only the protocol shows to be secret, such as that of a column `password`. */
  hide(secret: Buffer): void
  /** Masks the secrets in decoded bytes, in place. */
  mask(decoded: Buffer): Buffer
  /** Like `mask`, for bytes whose secrets schism cannot find. Of an application's bytes, it keeps only its inputs. */
  maskUnknown(decoded: Buffer): Buffer
  /** Counts bytes that decoding has added. Returns whether the capture still has room for them. */
  expand(size: number): boolean
  /** Sets this part of a reader's `bytes` to zero in the file for Wireshark. */
  erase(part: Buffer): void
  /** Adds bytes to the file for Wireshark. From the first call on, the file gets no other bytes of the connection. */
  store(...parts: readonly Buffer[]): void
}

export interface Protocol {
  /** Whether a connection with these first bytes from its opener speaks the protocol. */
  matches(first: Buffer): boolean
  /** The same for a connection on which the server speaks first. */
  matchesGreeting?(first: Buffer): boolean
  /** Returns the readers of one connection. */
  open(output: Output): { readonly request: Reader; readonly answer: Reader }
}

/**
 * Returns a function that cuts a stream into messages, each a copy that may be changed. O(bytes), whatever lengths the
 * headers claim.
 */
export const createSplitter = (
  headerSize: number,
  readLength: (header: Buffer) => number,
  onMessage: (header: Buffer, body: Buffer) => void,
): ((bytes: Buffer) => void) => {
  let parts: Buffer[] = []
  let missing = headerSize
  return (bytes) => {
    parts.push(bytes)
    missing -= bytes.length
    if (missing > 0) return
    let rest = Buffer.concat(parts)
    for (;;) {
      const end = headerSize + (rest.length < headerSize ? 0 : readLength(rest))
      missing = end - rest.length
      if (missing > 0) break
      onMessage(rest.subarray(0, headerSize), rest.subarray(headerSize, end))
      rest = rest.subarray(end)
    }
    parts = [rest]
  }
}
