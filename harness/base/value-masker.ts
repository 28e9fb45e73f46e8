/**
 * Masks the secrets in the inputs and answers of one run. Equal secrets get equal masks, so checkers can still compare
 * them.
 */
import { mapStrings } from './foreign-text.ts'
import { MASK, replaceSecrets, SECRET_FIELD } from './secrets.ts'

const SECRET_NAME = new RegExp(`${SECRET_FIELD}$|^token$`, 'i')

/** A shorter value may be a name or a number that also occurs inside other values. */
const MIN_LENGTH = 16
const MAX_DEPTH = 20

export class ValueMasker {
  private readonly masks = new Map<string, string>()
  /** The values of fields such as `access_token`, by their first characters. */
  private readonly learned = new Map<string, string[]>()
  /** The long texts so far. One that has occurred in the open stays so, or it would no longer equal itself. */
  private readonly seen = new Set<string>()

  /** Returns the value itself if it has no secret. */
  mask<T>(value: T): T {
    this.learn(value, '', 0)
    return mapStrings(value, this.maskText)
  }

  /** Masks the known secrets, and those of the values so far. */
  readonly maskText = (text: string): string => {
    let masked = replaceSecrets(text, this.findMask)
    for (let at = 0; this.learned.size > 0 && at + MIN_LENGTH <= masked.length; at++)
      for (const secret of this.learned.get(masked.slice(at, at + MIN_LENGTH)) ?? [])
        if (masked.startsWith(secret, at)) masked = masked.replaceAll(secret, this.findMask(secret))
    return masked
  }

  /** The first secret becomes `***`, the second `***2***`, and so on. */
  private readonly findMask = (secret: string): string => {
    const { masks } = this
    if (!masks.has(secret)) masks.set(secret, masks.size === 0 ? MASK : `${MASK}${masks.size + 1}${MASK}`)
    return masks.get(secret)!
  }

  private learn(value: unknown, field: string, depth: number): void {
    if (depth > MAX_DEPTH) return
    if (Array.isArray(value)) {
      for (const item of value) if (typeof item !== 'number') this.learn(item, field, depth + 1)
    } else if (typeof value === 'object' && value !== null)
      for (const [name, part] of Object.entries(value)) this.learn(part, name, depth + 1)
    else if (typeof value === 'string' && value.length >= MIN_LENGTH && !this.seen.has(value)) {
      this.seen.add(value)
      const start = value.slice(0, MIN_LENGTH)
      if (SECRET_NAME.test(field)) this.learned.set(start, [value, ...(this.learned.get(start) ?? [])])
    }
  }
}
