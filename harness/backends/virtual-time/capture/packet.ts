/** What the parts of the capture share. */
import type { EventFields } from '../protocol.ts'

/** `at` is the time at which it has arrived or was given up, in ns. */
export type Packet = EventFields<'packet'> & { readonly at: number }

/**
 * Reads the next bytes of one direction. It passes on what they complete, and throws if they do not fit the protocol.
 */
type Reader = (bytes: Buffer) => void

export interface Protocol {
  /** Whether a connection with these first bytes from its opener speaks the protocol. */
  matches(first: Buffer): boolean
  /**
   * Returns the readers of one connection.
   * @param say gets each message, or each part of one
   * @param hide gets each value that only the protocol shows to be secret, such as that of a column `password`
   */
  open(
    say: (text: string) => void,
    hide: (secret: Buffer) => void,
  ): { readonly request: Reader; readonly answer: Reader }
}
