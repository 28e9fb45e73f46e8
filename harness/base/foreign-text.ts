/** Makes text from a tested system or a received file safe to store and to show: no secrets, no terminal escapes. */
import { addTokensIn, maskCutSecrets, maskOutput } from './secrets.ts'

/**
 * What may follow ESC: CSI sequences (colours, cursor movements), control strings (titles, links), and short sequences.
 */
const SEQUENCES = String.raw`\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\x07\x1b\n]{0,4096}(?:\x07|\x1b\\)|[ -/]*[0-~]`

/** All other control characters of ASCII, except tabs and ends of lines. */
const CONTROLS = String.raw`[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]|\r(?!\n)`

/**
 * Matches terminal escapes and control characters. Node's `stripVTControlCharacters` is not enough: it keeps bells,
 * backspaces and some control strings, and it damages text that was read as raw bytes.
 */
const ESCAPES = new RegExp(String.raw`\x1b(?:${SEQUENCES})|${CONTROLS}`, 'g')

/**
 * Masks secrets both before and after it strips the escapes. Stripping can join a secret that a colour code had split.
 * It can also remove a secret's first letter as part of a broken escape sequence.
 */
const clean = (text: string, upperControls: RegExp, mask: (text: string) => string): string => {
  const masked = mask(text)
  const stripped = masked.replace(ESCAPES, '').replace(upperControls, '?')
  return stripped === masked ? masked : mask(stripped)
}

const maskWithOwnTokens = (text: string): string => {
  addTokensIn(text)
  return maskOutput(text)
}

/** Masks secrets and removes terminal escapes. */
export const sanitizeText = (text: string): string => sanitizeWith(maskWithOwnTokens, text)

export const sanitizeWith = (mask: (text: string) => string, text: string): string =>
  maskCutSecrets(clean(text, /[\x80-\x9f]/g, mask))

/** Like `sanitizeText`, for bytes that were read as Latin-1 and may be UTF-8. It masks only the known tokens. */
export const sanitizeBytes = (bytes: string): string => clean(bytes, /\xc2[\x80-\x9f]/g, maskOutput)

/** `mapStrings` leaves more deeply nested data unchanged, to avoid a stack overflow. */
const MAX_DEPTH = 200

/** Applies `change` to every string in plain data, keys included. Unchanged parts are not copied. */
export const mapStrings = <T>(data: T, change: (text: string) => string, depth = 0): T => {
  if (typeof data === 'string') return change(data) as T
  if (typeof data !== 'object' || data === null || depth > MAX_DEPTH) return data
  if (Array.isArray(data)) {
    if (data.every((item) => typeof item === 'number')) return data
    const items = data.map((item) => mapStrings(item, change, depth + 1))
    return items.every((item, at) => Object.is(item, data[at])) ? data : (items as T)
  }
  const before = Object.entries(data)
  const after = mapStrings(before, change, depth)
  return after === before ? data : (Object.fromEntries(after) as T)
}
