/** The forms in which programs print or send a secret. Each has a name of its own, so that their masks differ. */
import { tryOr } from '../../checkers/core/try-or.ts'
import { isOrdinary, listRandomWords } from './secret-rule.ts'

/** @param form such as `path:base64`; empty for the secret as it is */
export type Spelling = readonly [form: string, text: string]

export const joinForms = (...forms: readonly string[]): string => forms.filter((form) => form !== '').join(':')

const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1)
const toUnicodeEscape = (letter: string): string => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`

export const listEncodings = (text: string): readonly Spelling[] => {
  const bytes = Buffer.from(text)
  const [json, url] = [escapeJson(text), encodeURIComponent(bytes.toString())]
  const ascii = json.replaceAll(/[^ -~]/g, toUnicodeEscape)
  return [
    ['', text],
    ['json', json],
    // As Python, PHP and Go write it, and inside a string of JSON.
    ['json2', ascii],
    ['json3', ascii.replaceAll('/', '\\/')],
    ['json4', json.replaceAll(/[<>&]/g, toUnicodeEscape)],
    ['json5', escapeJson(json)],
    ['url', url],
    ['url2', url.replaceAll('%2F', '/')],
    ['url3', url.replaceAll(/%../g, (code) => code.toLowerCase())],
    ['form', new URLSearchParams({ '': text }).toString().slice(1)],
    ['decoded', tryOr(text, () => decodeURIComponent(text))],
    ['base64', bytes.toString('base64')],
    // The UTF-8 bytes read as Latin-1, which is how the secret looks when logs are cleaned.
    ['bytes', bytes.toString('latin1')],
  ]
}

/** A shorter part of a secret gives little away, and may occur by chance. */
const MIN_PART_LENGTH = 10

/** A request has only the path of its URL, and a random word stays the same in any encoding. */
const listPartsOfLine = (line: string): readonly Spelling[] => {
  const [, target, path = ''] = /^\w+:\/\/[^/\s]+((\/[^\s?#]*)[^\s#]*)/.exec(line) ?? []
  const segments = target?.split(/[/?&=]/) ?? []
  const parts: readonly Spelling[] = [
    ['path', path],
    ['target', target ?? ''],
    ...[...segments, ...listRandomWords(line)].map((part, nth): Spelling => [`part${nth + 1}`, part]),
  ]
  return parts.filter(([, part]) => part.length >= MIN_PART_LENGTH && !isOrdinary(part))
}

/** The secret and its parts. Each line of a key is one, because logs put a timestamp before every line. */
export const listParts = (value: string): readonly Spelling[] => {
  const lines = value.trim().split('\n')
  const parts = lines.flatMap((line, nth) => {
    const own: readonly Spelling[] = [['', line.trim()], ...listPartsOfLine(line.trim())]
    return own.map(([form, text]): Spelling => [joinForms(lines.length > 1 ? `line${nth + 1}` : '', form), text])
  })
  return lines.length > 1 ? [['', value], ...parts] : parts
}
