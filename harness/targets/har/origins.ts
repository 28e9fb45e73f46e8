/** Finds the earlier answer from which a client has taken an ID or a token. */
import { isIdentifier, quote } from './code.ts'
import { type Exchange, isWrite } from './read.ts'

export interface Origin {
  readonly exchange: Exchange
  /** The code that picks the value from the answer, such as `.team.id`. */
  readonly access: string
  readonly type: string
}

/** Where a request has a value. */
export interface Place {
  /** The name of its field, or else the part of the path before it. */
  readonly name: string
  /** For a part of the path: all that comes before it. */
  readonly prefix?: string
  readonly isHeader?: true
}

const CONTEXT_LENGTHS = [24, 48, 96]
/** A small number is in nearly every answer, so only the latest ones that have it are searched. */
const MAX_ANSWERS = 200

/** Such a text is not equal to another by chance. */
export const isDistinctive = (text: string): boolean =>
  /^(?=.*\d)\S{8,}$|^(?=.*[a-z][A-Z].*[a-z][A-Z])\S{16,}$/.test(text)

const isIdName = (name: string): boolean => /(^|[_.[-])(ids?|pk|number|index|slug)\W*$|(Id|ID)s?$/.test(name)

/** The outer values come first, because an answer is mostly about them. */
export const listLeaves = (answer: unknown): readonly { readonly access: string; readonly value: unknown }[] => {
  const all = [{ access: '', value: answer }]
  for (const { access, value } of all)
    for (const [name, part] of typeof value === 'object' ? Object.entries(value ?? {}) : []) {
      // The newest item of a list is often its last, and a visit has a shorter list than a whole suite.
      const item = Array.isArray(value) && (name !== '0' && Number(name) === value.length - 1 ? '.at(-1)' : `[${name}]`)
      const step = item ? item : isIdentifier(name) ? `.${name}` : `[${quote(name)}]`
      all.push({ access: access + step, value: part })
    }
  return all.filter(({ value }) => typeof value !== 'object')
}

/** Other IDs and tokens near the value vary too, and must stay out of the code. */
const toPattern = (context: string): string =>
  context
    .replaceAll(/[$()*+.?[\\\]^{|}/]/g, '\\$&')
    .replaceAll(/[\w-]+/g, (word) => (/\d/.test(word) || isDistinctive(word) ? '[\\w-]+' : word))
    .replaceAll(/\s+/g, '\\s+')

/** Returns the code of an expression that finds this value. */
const findInText = (text: string, value: string, { name, prefix }: Place): string | undefined => {
  const at = text.indexOf(value)
  if (at < 0 || !(isDistinctive(value) || /^\d+$/.test(value))) return undefined
  const rest = /^[\w-]+$/.test(value) ? '([\\w-]+)' : `([^"'<&\\s]+)`
  const contexts = CONTEXT_LENGTHS.map((length) => text.slice(Math.max(0, at - length), at).replace(/^[\w-]*/, ''))
  const patterns = [
    prefix === undefined
      ? `name="${toPattern(name)}"[^>]*value="([^"]*)`
      : toPattern(prefix) + (/^\d+$/.test(value) ? '(\\d+)' : rest),
    ...(isDistinctive(value) ? contexts.map((context) => toPattern(context) + rest) : []),
  ]
  const pattern = patterns.find((one) => new RegExp(one).exec(text)?.[1] === value)
  if (pattern || prefix === undefined) return pattern && `.match(/${pattern}/)[1]`
  // A list links to several things, and the one that the user has just made has the highest number.
  const links = `(?<=${toPattern(prefix)})\\d+`
  const highest = Math.max(...(text.match(new RegExp(links, 'g')) ?? []).map(Number))
  return `${highest}` === value ? `.match(/${links}/g).sort((a, b) => b - a)[0]` : undefined
}

const answerTexts = new WeakMap<Exchange, string>()
const sentTexts = new WeakMap<Exchange, string>()
const answerLeaves = new WeakMap<Exchange, ReturnType<typeof listLeaves>>()

/** The answer as JSON. */
export const readAnswerText = (exchange: Exchange): string =>
  answerTexts.getOrInsertComputed(exchange, ({ answer }) => JSON.stringify(answer))

const readSentText = (exchange: Exchange): string =>
  sentTexts.getOrInsertComputed(exchange, ({ body, url }) => JSON.stringify([body, url]))

const findInAnswer = (exchange: Exchange, value: string, place: Place): Origin | undefined => {
  const leaves = answerLeaves.getOrInsertComputed(exchange, ({ answer }) => listLeaves(answer))
  const whole = leaves.find((leaf) => `${leaf.value}` === value && (isDistinctive(value) || isIdName(leaf.access)))
  const [inside] = leaves.flatMap((leaf) => {
    const match = typeof leaf.value === 'string' && findInText(leaf.value, value, place)
    return match ? { exchange, access: leaf.access + match, type: 'string' } : []
  })
  // A thing may have two equal numbers, as an issue has `id` and `number`. Its link shows which one a path needs.
  const isAmbiguous = !isDistinctive(value) && leaves.filter((leaf) => `${leaf.value}` === value).length > 1
  return whole && !(isAmbiguous && inside) ? { exchange, access: whole.access, type: typeof whole.value } : inside
}

/** @param earlier the exchanges before the request. Undefined if the value stays as it is */
export const findOrigin = (value: string, place: Place, earlier: readonly Exchange[]): Origin | undefined => {
  const isId = /^[\w-]+$/.test(value) && (place.prefix !== undefined || isIdName(place.name))
  if (!isId && !isDistinctive(value)) return undefined
  const inJson = JSON.stringify(value).slice(1, -1)
  const having = earlier.filter((exchange) => readAnswerText(exchange).includes(inJson))
  const searched = having.filter(
    (exchange, nth) => nth >= having.length - MAX_ANSWERS || isWrite(exchange) || isDistinctive(value),
  )
  const found = searched.toReversed().flatMap((exchange) => findInAnswer(exchange, value, place) ?? [])
  // An answer may only repeat what the user has typed.
  const sent = earlier.slice(0, earlier.indexOf(found.at(-1)?.exchange as Exchange) + 1)
  if (!/^\d{1,7}$/.test(value) && sent.some((exchange) => readSentText(exchange).includes(inJson))) return undefined
  // Small numbers are often equal by chance, so the names must agree too: `teamId` comes from `/teams`.
  const noun = place.name.replace(/.*\[|[_-]?ids?\W*$|(ie)?s$/gi, '').toLowerCase()
  const isNamed = ({ exchange, access }: Origin) =>
    access.includes('.match(') ||
    `${exchange.url.pathname.match(/[a-z][^/]*(?=[^a-z]*$)/i)} ${access}`.toLowerCase().includes(noun)
  const named = found.filter((origin) => isDistinctive(value) || isNamed(origin))
  // Tests that reset the data use the same small IDs again, so the latest creation counts.
  const isCreation = ({ exchange: { method, url } }: Origin): boolean =>
    method === 'POST' && noun !== '' && url.pathname.split('/').findLast(Boolean)?.toLowerCase().includes(noun) === true
  const created = isDistinctive(value) ? undefined : named.find(isCreation)
  return created ?? named.findLast(({ exchange }) => isWrite(exchange)) ?? named[0]
}
