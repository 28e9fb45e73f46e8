/**
 * Masks the secrets in the inputs and answers of one run. Two texts are equal after masking if and only if they were
 * before, so checkers can still compare them.
 */
import { mapStrings } from './foreign-text.ts'
import { findTokens, isToken } from './secret-rule.ts'
import { addToken, hasNumericSecret, isMasked, MASK, replaceSecrets } from './secrets.ts'
import { MIN_TEXT_LENGTH, TextSet } from './text-set.ts'

const MAX_DEPTH = 20

/** Lists the tokens in an input or an answer. @param known texts that need no second look */
export const listTokens = (value: unknown, known?: ReadonlyMap<string, string>): readonly string[] => {
  const tokens: string[] = []
  const visit = (part: unknown, field: string, depth: number): void => {
    if (depth > MAX_DEPTH) return
    if (Array.isArray(part)) {
      for (const item of part) if (typeof item !== 'number') visit(item, field, depth + 1)
    } else if (typeof part === 'object' && part !== null)
      for (const [name, inner] of Object.entries(part)) visit(inner, name, depth + 1)
    else if (typeof part === 'string' && part.length >= MIN_TEXT_LENGTH && !known?.has(part))
      for (const token of isToken(field, part) ? [part] : findTokens(part)) tokens.push(token)
  }
  visit(value, '', 0)
  return tokens
}

const spellSecretNumbers = <T>(value: T): T =>
  JSON.parse(JSON.stringify({ value }), (_, part: unknown) =>
    typeof part === 'number' && isMasked(String(part)) ? String(part) : part,
  ).value

export class ValueMasker {
  /** By the secret. */
  readonly masks = new Map<string, string>()
  /** How many secrets have wanted each mask. */
  private readonly counts = new Map<string, number>()
  /** The texts so far. A text stays as it was first stored, or it would no longer equal itself. */
  private readonly texts = new Map<string, string>()
  private readonly tokens = new TextSet()

  /** Returns the value itself if it has no secret. */
  mask<T>(value: T): T {
    for (const token of listTokens(value, this.texts)) this.addToken(token)
    return mapStrings(hasNumericSecret() ? spellSecretNumbers(value) : value, this.maskText)
  }

  /** Masks the known secrets, and the tokens so far. */
  readonly maskText = (text: string): string => {
    if (text.length < MIN_TEXT_LENGTH) return text
    const stored = this.texts.get(text)
    if (stored !== undefined) return stored
    for (const token of findTokens(text)) this.addToken(token)
    const withoutTokens = this.tokens.replace(text, (token) => this.findMask(token, MASK))
    const masked = replaceSecrets(withoutTokens, this.findMask)
    this.texts.set(text, masked)
    return masked
  }

  /**
   * Secrets without a name become `***1***`, `***2***` and so on, because applications write a plain `***` themselves.
   * Two files may give one variable different values, and the second then gets a number too.
   */
  private readonly findMask = (secret: string, wanted: string): string =>
    this.masks.getOrInsertComputed(secret, () => {
      const nth = (this.counts.get(wanted) ?? 0) + 1
      this.counts.set(wanted, nth)
      if (wanted === MASK) return `${MASK}${nth}${MASK}`
      return nth === 1 ? wanted : `${wanted}${MASK}${nth}${MASK}`
    })

  private addToken(token: string): void {
    if (this.tokens.texts.has(token)) return
    addToken(token)
    // A token that has occurred in the open must stay so within longer texts too.
    if (!isMasked(token) && !this.texts.has(token)) this.tokens.add(token)
  }
}
