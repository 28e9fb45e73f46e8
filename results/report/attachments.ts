/**
 * Embeds a report's bulk data as gzip blocks, which the page inflates on demand. Each piece is compressed separately,
 * so only one is in memory at a time and the first pieces of a truncated report are still readable.
 */
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

/** Maps each attachment's name (lower-case letters and dashes) to its pieces of data. */
export type Attachments = Readonly<Record<string, Iterable<string | Uint8Array, unknown, number | undefined>>>

/**
 * The gzip options. Level 4 takes half the time of the default for a few percent more bytes. A low `memLevel` makes
 * gzip rebuild its Huffman codes more often, which helps when one block holds different kinds of data.
 */
const OPTIONS = { level: 4, memLevel: 7 }

const compress = promisify(gzip)

/** Yields one `<script>` element per piece. Passes each piece's encoded size back to its iterator through `next`. */
export async function* encodeAttachments(attachments: Attachments): AsyncGenerator<string> {
  for (const [name, pieces] of Object.entries(attachments)) {
    const iterator = pieces[Symbol.iterator]()
    let piece = iterator.next()
    while (!piece.done) {
      const data = (await compress(piece.value, OPTIONS)).toString('base64')
      yield `<script type="application/gzip" data-name="${name}">${data}</script>`
      piece = iterator.next(data.length)
    }
  }
}
