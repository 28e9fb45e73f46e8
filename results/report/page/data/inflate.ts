/** Inflates a block of the report, in the page and in its worker. */

/**
 * Decodes a base64 gzip block. Reading the response fails if the block is corrupt, because gzip ends with a checksum.
 */
export const inflate = (block: string): Response => {
  const bytes = Uint8Array.from(atob(block), (character) => character.charCodeAt(0))
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip')))
}
