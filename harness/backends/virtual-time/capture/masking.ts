/** Masks the secrets in captured bytes. Each keeps its length, so that the messages around it can still be parsed. */

import { findTokens, SECRET_FIELD as NAME } from '../../../base/secret-rule.ts'
import { listEncodings } from '../../../base/secret-spellings.ts'
import { isMasked, replaceSecrets, replaceTokens } from '../../../base/secrets.ts'
import { MIN_TEXT_LENGTH, TextSet } from '../../../base/text-set.ts'
import type { Packet } from './packet.ts'
import { unscrambleFrames } from './websocket.ts'

const toStars = (text: string): string => '*'.repeat(text.length)

/** The mask of a variable if it fits, or else its name. */
const fitMask = (secret: string, mask: string): string =>
  [mask, `*${mask.split(/[:}]/)[1] ?? ''}`, '']
    .find(({ length }) => length <= secret.length)!
    .padEnd(secret.length, '*')

/** Removes the stars that fill up the mask of a variable. */
export const trimMasks = (text: string): string => text.replaceAll(/(\{env:[\w:]+\})\*+/g, '$1')

/**
 * Secrets that schism cannot know, such as the token of a login. Group 1 is the text before the secret, and group 2 the
 * secret.
 */
const PLACES = [
  // Headers of HTTP
  String.raw`(\n[\w-]{0,30}(?:${NAME}|token): *)([ -~]+)(?=\r)`,
  // JSON, also inside a string of JSON
  String.raw`(${NAME}" *: *")((?:[ !#-[\]-~\x80-\xff]|\\.){1,8192})`,
  String.raw`(${NAME}\\" *: *\\")([ !#-[\]-~\x80-\xff]+)`,
  '("token" *: *")([!#-~]{16,})',
  // Queries and forms
  String.raw`((?:${NAME}|[?&\n]token)=)([\w%.~+/=!*@-]+)`,
  // SQL
  "((?:password|identified by) *=? *')([ -&(-~]+)",
  // Redis: AUTH USER PASSWORD, also as a part of HELLO; AUTH PASSWORD; and a setting or a field
  String.raw`(\$4\r\nauth\r\n(?:\$\d+\r\n[^\r]{0,256}\r\n)?\$\d+\r\n)([^\r]+)`,
  String.raw`(${NAME}\r\n\$\d+\r\n)([^\r]+)`,
  // PostgreSQL: a password, or its hash
  /((?:^|\0)p\0\0\0.)([ -~]{4,})(?=\0)/gs,
].map((place) => (typeof place === 'string' ? new RegExp(place, 'gi') : place))

/** A random word of a secret, such as the ID of a session within its cookie. */
const TOKEN = /[\w-]{20,}/g

/** @param tokens gets the random words of the masked secrets */
export const maskBytes = (bytes: Buffer, tokens?: Set<string>): Buffer => {
  const mask = (_: string, before: string, secret: string): string => {
    if (/^(Bearer )?\{env:[\w:]+\}\**$/.test(secret)) return before + secret
    for (const word of secret.match(TOKEN) ?? []) if (/\d|[a-z][A-Z]/.test(word)) tokens?.add(word)
    return before + toStars(secret)
  }
  const text = bytes.toString('latin1')
  const found = new TextSet()
  for (const token of findTokens(text).filter((one) => !isMasked(one)))
    for (const [, spelling] of listEncodings(token)) {
      found.add(spelling)
      tokens?.add(spelling)
    }
  const named = replaceSecrets(replaceTokens(found.replace(text, toStars), toStars), fitMask)
  const masked = PLACES.reduce((done, place) => done.replace(place, mask), named)
  return masked === text ? bytes : Buffer.from(masked, 'latin1')
}

/** Masks in place, in O(bytes), however many secrets there are. @param secrets in latin1 */
export const createMasker = (secrets: readonly string[]): ((bytes: Buffer) => Buffer) => {
  const all = new TextSet()
  // A shorter value would also occur by chance, as in the length of a message.
  for (const secret of secrets) if (secret.length >= MIN_TEXT_LENGTH) all.add(secret)
  return (bytes) => {
    if (all.texts.size > 0) bytes.write(all.replace(bytes.toString('latin1'), toStars), 'latin1')
    return bytes
  }
}

/** A shorter text occurs by chance. */
const MIN_VISIBLE = 3

/** Returns a function that copies bytes, and sets all to zero that are not part of one of these texts. */
export const createTextFilter = (visible: readonly string[]): ((bytes: Buffer) => Buffer) => {
  const texts = new Set(visible.map((text) => Buffer.from(text).toString('latin1')))
  const lengthsByStart = new Map<string, Set<number>>()
  for (const text of [...texts].filter(({ length }) => length >= MIN_VISIBLE)) {
    const start = text.slice(0, MIN_VISIBLE)
    lengthsByStart.set(start, (lengthsByStart.get(start) ?? new Set<number>()).add(text.length))
  }
  return (bytes) => {
    const [all, kept] = [bytes.toString('latin1'), Buffer.alloc(bytes.length)]
    for (let at = 0; at < all.length; at++)
      for (const length of lengthsByStart.get(all.slice(at, at + MIN_VISIBLE)) ?? [])
        if (texts.has(all.slice(at, at + length))) bytes.copy(kept, at, at, at + length)
    return kept
  }
}

/**
 * Masks each direction of a connection as a whole, because a secret may lie across two packets.
 * @param secrets the values to mask, in latin1; without them, it looks in the usual places
 * @param tokens as for `maskBytes`
 */
export const maskPackets = (
  packets: readonly Packet[],
  secrets?: readonly string[],
  tokens = new Set<string>(),
): readonly Packet[] => {
  const mask = secrets === undefined ? (bytes: Buffer) => maskBytes(bytes, tokens) : createMasker(secrets)
  const streams = new Map<string | number, number[]>()
  for (const [nth, { connection, isFromOpener }] of packets.entries()) {
    const name = connection === 0 ? nth : `${connection} ${isFromOpener}`
    streams.getOrInsert(name, []).push(nth)
  }
  const wholes = [...streams.values()].map(
    (places) => [places, mask(unscrambleFrames(Buffer.concat(places.map((nth) => packets[nth]!.bytes))))] as const,
  )
  // A token also travels without its name, as in a parameter of SQL.
  const maskTokens = createMasker([...tokens])
  const masked = [...packets]
  for (const [places, whole] of wholes) {
    maskTokens(whole)
    let end = 0
    for (const nth of places) {
      const start = end
      end += packets[nth]!.bytes.length
      masked[nth] = { ...packets[nth]!, bytes: whole.subarray(start, end) }
    }
  }
  return masked
}
