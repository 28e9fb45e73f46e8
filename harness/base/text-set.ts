/** Finds any of many texts in a long one. Unlike a regular expression, it stays fast with thousands of them. */

/** A shorter text is never found. */
export const MIN_TEXT_LENGTH = 6

const hashStart = (text: string, at: number): number =>
  (text.charCodeAt(at) * 1369 + text.charCodeAt(at + 2) * 37 + text.charCodeAt(at + 4)) & 0xffff

export class TextSet {
  readonly texts = new Set<string>()
  /** The lengths of the texts that begin alike, the longest first. */
  private readonly lengths = new Map<string, readonly number[]>()
  /** Tells without a copy that no text begins at a place. */
  private starts: Uint8Array | undefined

  add(text: string): void {
    const start = text.slice(0, MIN_TEXT_LENGTH)
    const lengths = new Set(this.lengths.get(start)).add(text.length)
    this.texts.add(text)
    this.lengths.set(
      start,
      [...lengths].toSorted((a, b) => b - a),
    )
    this.starts ??= new Uint8Array(2 ** 16)
    this.starts[hashStart(text, 0)] = 1
  }

  /** Replaces the beginnings of texts that the end or an ellipsis cuts off. `change` also gets the whole text. */
  replaceBeginnings(text: string, change: (found: string, whole: string) => string): string {
    const { starts } = this
    if (starts === undefined) return text
    let [changed, done] = ['', 0]
    for (let at = 0; at + MIN_TEXT_LENGTH <= text.length; at++) {
      const start = starts[hashStart(text, at)] === 1 && text.slice(at, at + MIN_TEXT_LENGTH)
      if (!start || !this.lengths.has(start)) continue
      const end = at + text.slice(at).search(/…|$/)
      const found = text.slice(at, end)
      const whole = this.texts.values().find((one) => one.startsWith(found))
      if (whole === undefined) continue
      changed += text.slice(done, at) + change(found, whole)
      done = end
      at = end - 1
    }
    return changed + text.slice(done)
  }

  /** Replaces each occurrence. Of several that begin at one place, the longest counts. */
  replace(text: string, change: (found: string) => string): string {
    const { starts } = this
    if (starts === undefined) return text
    let [changed, done] = ['', 0]
    for (let at = 0; at + MIN_TEXT_LENGTH <= text.length; at++) {
      if (starts[hashStart(text, at)] === 0) continue
      const lengths = this.lengths.get(text.slice(at, at + MIN_TEXT_LENGTH))
      const length = lengths?.find((one) => at + one <= text.length && this.texts.has(text.slice(at, at + one)))
      if (length === undefined) continue
      changed += text.slice(done, at) + change(text.slice(at, at + length))
      done = at + length
      at = done - 1
    }
    return changed + text.slice(done)
  }
}
