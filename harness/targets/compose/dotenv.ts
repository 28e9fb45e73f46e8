/**
 * Parses env files (`.env`, `env_file`) as docker compose does: `NAME=value`, `NAME: value` and `export NAME=value`. A
 * bare name inherits its value from the environment. An unquoted value ends before ` #`. Except in single quotes,
 * variables are interpolated from the environment, then the lines above, then earlier files. A `$` that starts no
 * variable is kept.
 */
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { messageOf } from '../../base/errors.ts'
import { interpolate } from './interpolate.ts'

export type EnvValues = Readonly<Record<string, string>>
/** Returns the value of an environment variable; undefined if it is not set. */
type LookUp = (name: string) => string | undefined

/** Parses an env file. `earlier` has the variables of earlier files. @throws Error that begins with the line number */
export const readVariables = (text: string, lookUp: LookUp, earlier: EnvValues = {}): EnvValues => {
  const found = new Map<string, string>()
  const value = (name: string): string | undefined => lookUp(name) ?? found.get(name) ?? getOwnValue(earlier, name)
  const fill = (raw: string): string => interpolate(raw, { value, unset: () => {} })
  let rest = text
  const lineOf = (end: string): number => text.split('\n').length - end.split('\n').length + 1
  for (;;) {
    rest = rest.replace(/^(\s+|#[^\n]*)+/, '')
    if (rest === '') return Object.fromEntries(found)
    const start = rest
    try {
      const [head, name, sign] =
        /^(?:export[^\S\n]+)?([\p{L}\p{N}_.[\]-]+)[^\S\n]*(?:([=:])[^\S\n]*|(?=\n|$))/u.exec(rest) ?? []
      if (name === undefined) throw new Error(`expected NAME=value, found ${quoteWithoutValue(rest)}`)
      rest = rest.slice(head!.length)
      if (sign === undefined) {
        const inherited = value(name)
        if (inherited !== undefined) found.set(name, inherited)
        continue
      }
      const [length, written] = readValue(rest, fill)
      rest = rest.slice(length)
      found.set(name, written)
    } catch (error) {
      throw new Error(`line ${lineOf(start)}: ${messageOf(error)}`)
    }
  }
}

/** Reads a file whose values are taken literally (`format: raw`). */
export const readRawVariables = (text: string, lookUp: LookUp, earlier: EnvValues = {}): EnvValues =>
  Object.fromEntries(
    text.split(/\r?\n/).flatMap((indented, number) => {
      const line = indented.trimStart()
      if (line === '' || line.startsWith('#')) return []
      if (!/^[^\s=]+(=|$)/.test(line))
        throw new Error(`line ${number + 1}: expected NAME=value, found ${quoteWithoutValue(line)}`)
      const at = line.indexOf('=')
      const [name, value] =
        at < 0 ? [line, lookUp(line) ?? getOwnValue(earlier, line)] : [line.slice(0, at), line.slice(at + 1)]
      return value === undefined ? [] : [[name, value] as const]
    }),
  )

/** Reads the value at the beginning of a text. */
const readValue = (text: string, fill: (raw: string) => string): readonly [length: number, value: string] => {
  const quote = text[0]
  if (quote !== '"' && quote !== "'") {
    const [line = ''] = text.split('\n', 1)
    return [line.length, fill(line.split(' #', 1)[0]!.trimEnd())]
  }
  const [whole, inner] = (quote === '"' ? doubleQuoted : singleQuoted).exec(text) ?? []
  if (whole === undefined) throw new Error('the quote is not closed')
  return [whole.length, quote === '"' ? fill(unescaped(inner!)) : inner!.replaceAll(`\\'`, `'`)]
}

const doubleQuoted = /^"((?:[^"\\]|\\[\s\S])*)"/
const singleQuoted = /^'((?:[^'\\]|\\[\s\S])*)'/

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  // `\$` becomes `$$`, which interpolation then turns into a literal dollar.
  '"': '"',
  '\\': '\\',
  $: '$$',
}

const unescaped = (text: string): string =>
  text.replaceAll(/\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2})?)/g, (_, letter?: string, octal?: string) => {
    if (letter !== undefined) return escapes[letter]!
    // docker compose drops the 0 of any other number.
    return octal === undefined ? '\\' : String.fromCharCode(Number.parseInt(octal, 8))
  })

/** Quotes a line for an error message. Omits the value, which may be secret. */
const quoteWithoutValue = (text: string): string => JSON.stringify(text.split('\n', 1)[0]!.replace(/([=:]).+/, '$1…'))
