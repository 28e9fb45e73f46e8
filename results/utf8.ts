/**
 * Decodes the files that users give. A lenient decoder would turn "Möller" and "Müller" of another encoding into one
 * value.
 */

export const NOT_UTF8 = 'found bytes that are not UTF-8; expected uncompressed text, saved as UTF-8'

/** Returns a decoder that drops a byte order mark, and throws for text that is not UTF-8. */
export const createDecoder = (): InstanceType<typeof TextDecoder> => new TextDecoder('utf-8', { fatal: true })

/** @throws Error that says the cause, without naming the file */
export const decodeText = (bytes: Uint8Array): string => {
  try {
    return createDecoder().decode(bytes)
  } catch (error) {
    throw error instanceof TypeError ? new Error(NOT_UTF8, { cause: error }) : error
  }
}
