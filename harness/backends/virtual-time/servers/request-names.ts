/** Names a request as its author would: `POST /charges`, `INSERT INTO orders`. Plans find a request by its words. */
import { isPartOfSecret } from '../../../base/secrets.ts'

/** The name of a request in an unknown protocol has this many of its words. */
const MAX_WORDS = 6
const MAX_LENGTH = 80

/** A segment of a path that its author has written. Any other is an ID or a token, which must stay out of reports. */
const FIXED_SEGMENT = /^(v\d+(\.\d+)?|[a-z_.:@~-]{0,32}|[A-Za-z_.]{1,15})$/

const nameHttpRequest = (text: string): string | undefined => {
  const [, method, path] = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (\/[^ ?#]*)/.exec(text) ?? []
  const segments = path?.split('/').map((one) => (FIXED_SEGMENT.test(one) ? one : ':id'))
  return segments && `${method} ${segments.join('/')}`
}

const NAME = String.raw`["\x60]?[a-z_][\w$]*["\x60]?`
const TABLE = String.raw`\s+(${NAME}(?:\.${NAME})?)`
const WRITE = new RegExp(`^(insert(?: ignore)? into|replace into|merge into|update|delete from)${TABLE}`, 'i')
const READ = new RegExp(String.raw`^select\b.*?\bfrom${TABLE}`, 'is')
/** What may come before the verb of a statement: comments, and the first part of a query with `WITH`. */
const PREFIX = /^(\s+|\/\*.*?\*\/|--.*?\n|with\b.*?\bas\s*\()*/is

const nameStatement = (sql: string): string | undefined => {
  // A text in quotes may contain anything, also the word FROM.
  const statement = sql.replace(PREFIX, '').replaceAll(/'[^']*('|$)/g, "''")
  const [, verb = 'SELECT … FROM', table = READ.exec(statement)?.[1]] = WRITE.exec(statement) ?? []
  return table && `${verb.toUpperCase()} ${table.replaceAll(/["`]/g, '')}`
}

/** Finds the text of a query, or of a statement that is being prepared, for PostgreSQL or MySQL. */
const findStatement = (start: Buffer): string => {
  const text = start.toString('latin1')
  const [, postgres] = /^(?:Q\0...|P\0...[^\0]*\0)([^\0]*)/s.exec(text) ?? []
  // A query for MySQL 8 may begin with two bytes that count its attributes.
  const isMysql = start[3] === 0 && [3, 22].includes(start[4]!)
  return postgres ?? (isMysql ? text.slice(start[5] === 0 ? 7 : 5) : '')
}

/** PostgreSQL sends a notification unasked, so it counts as a request. */
const nameNotification = (text: string): string | undefined =>
  /^A\0\0.{6}[a-z_][\w$]*(?=\0)/is.exec(text)?.[0].replace(/^.{9}/s, 'NOTIFY ')

const nameWords = (words: string): string => {
  const [own = '', previous] = words.replace(/ #[\da-f]{4}\b/g, '').split(' after ', 2)
  const name = nameStatement(own) ?? own.split(' ').slice(0, MAX_WORDS).join(' ')
  // Before a commit, the words of anything but a statement are those of its parameters.
  const before = /^(commit|rollback|begin)$/i.test(own)
    ? nameStatement(previous ?? '')
    : previous && nameWords(previous)
  return before ? `${name} after ${before}` : name
}

/**
 * @param start the first bytes of the request
 * @param words its words, without secrets (`SentRequest.words`)
 */
export const nameRequest = (start: Buffer, words: string, protocol?: string): string => {
  if (protocol === 'https') return `HTTPS to an outside host, ${words.replace(/ after .*/, '')}`
  const text = start.toString('latin1', 0, 500)
  const name = nameHttpRequest(text) ?? nameNotification(text) ?? nameStatement(findStatement(start))
  const isSafe = name !== undefined && !name.split(/[^\w-]+/).some((word) => word !== '' && isPartOfSecret(word))
  return (isSafe ? name : nameWords(words)).slice(0, MAX_LENGTH)
}
