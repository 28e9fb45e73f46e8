/** Inflates a block of the report, in the page and in its worker. */

/**
 * Decodes a base64 gzip block. Reading the response fails if the block is corrupt, because gzip ends with a checksum.
 */
export const inflate = (block: string): Response => {
  const text = atob(block)
  // `Uint8Array.from` iterates over the string, which takes seconds for a large report.
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = text.charCodeAt(at)
  return new Response(new Response(bytes).body!.pipeThrough(new DecompressionStream('gzip')))
}
