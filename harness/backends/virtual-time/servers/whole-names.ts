/**
 * The supervisor takes the words of a request from its first packet. A sender that writes the head and the body one
 * after the other mostly gets both into that packet, and sometimes only the head. Both must be one kind of request.
 */

export class WholeNames {
  /** By the link and the head without its numbers: the words of the requests that have come with their body. */
  private readonly known = new Map<string, Set<string>>()

  /** Returns the words of the earlier requests with this head, if this one lacks its body and they all agree. */
  complete(link: string, start: Buffer, words: string): string {
    const end = start.indexOf('\r\n\r\n')
    const head = end < 0 ? '' : start.toString('latin1', 0, end)
    if (!/^content-length: *[1-9]/im.test(head)) return words
    const names = this.known.getOrInsertComputed(`${link} ${head.replaceAll(/[\w-]*\d[\w-]*/g, '')}`, () => new Set())
    if (start.length > end + 4) names.add(words)
    else if (names.size === 1) return [...names][0]!
    return words
  }
}
