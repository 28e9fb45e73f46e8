/** Guesses the route of each recorded request, such as `POST /teams/:id/members`. */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { containsSecret, isSecretField } from '../../base/secret-rule.ts'
import { isDistinctive, listLeaves } from '../har/origins.ts'
import { decode, type Exchange, isGraphQl, isWrite } from '../har/read.ts'

export type Routed = Exchange & { readonly route: string }

export const PARAMETER = ':id'

/** A field that may identify a thing. */
export const isKeyName = (name: string): boolean => /(id|name|mail|login|user|slug|key|code|sku|handle)\W*$/i.test(name)

/** What comes before the names of an API's resources. */
const PREFIX = /^(|api|rest|v\d+(\.\d+)*((alpha|beta)\d*)?)$/
/** With this many last parts, the same PUT names things, and no actions. */
const MIN_SIBLINGS = 3

export const splitPath = ({ url }: Pick<Exchange, 'url'>): readonly string[] =>
  url.pathname.replace(/(?<=.)\/$/, '').split('/')

/** The fields of a request's body. */
export const listSent = ({ body }: Exchange): readonly (readonly [name: string, value: string])[] => {
  if (body === undefined || 'type' in body) return []
  return 'form' in body ? body.form : listLeaves(body.json).map(({ access, value }) => [access, `${value}`])
}

/** The texts that identify things: in the fields of writes and their answers, and at the end of similar PUTs. */
const listKeys = (writes: readonly Exchange[]): ReadonlySet<string> => {
  const fields = writes.flatMap((one) => [
    ...listSent(one),
    ...listLeaves(one.answer).map(({ access, value }) => [access, `${value}`] as const),
  ])
  const puts = Map.groupBy(
    writes.filter(
      (one) => one.method === 'PUT' && !PREFIX.test(splitPath(one).at(-2)!) && !/\d/.test(splitPath(one).at(-2)!),
    ),
    (one) => JSON.stringify([splitPath(one).slice(0, -1), listSent(one).map(([name]) => name)]),
  )
  const siblings = [...puts.values()].map((all) => [...new Set(all.map((one) => decode(splitPath(one).at(-1)!)))])
  return new Set([
    ...fields.flatMap(([name, value]) => (isKeyName(name) || isSecretField(name) ? value : [])),
    ...siblings.filter(({ length }) => length >= MIN_SIBLINGS).flat(),
  ])
}

/** All requests of GraphQL have one path, so their first field tells them apart. */
const nameOperation = (exchange: Exchange): string => {
  const query = isGraphQl(exchange) ? `${fieldsOf(fieldsOf(exchange.body).json).query}` : ''
  const [, field] = /^[^{(]*(?:\([^)]*\))?\s*\{\s*(?:\w+\s*:\s*)?(\w+)/.exec(query) ?? []
  return field ? ` ${field}` : ''
}

const fits = (route: string, pattern: string): boolean => {
  const [parts, wanted] = [route.split('/'), pattern.split('/')]
  return parts.length === wanted.length && wanted.every((part, nth) => part === PARAMETER || part === parts[nth])
}

/** @param site the origin whose routes have no host */
export const addRoutes = (exchanges: readonly Exchange[], site: string): readonly Routed[] => {
  const keys = listKeys(exchanges.filter((one) => isWrite(one) && one.status < 400))
  const isParameter = (part: string, before: string): boolean => {
    if (PREFIX.test(part)) return false
    if (/^\d+$|[%@]/.test(part) || containsSecret(part)) return true
    // The name of a resource may equal that of a user, and may have a digit, as "oauth2" has.
    return PREFIX.test(before)
      ? isDistinctive(part) && !/^[a-z-]+\d$/.test(part)
      : /\d/.test(part) || isDistinctive(part) || keys.has(part)
  }
  const routed = exchanges.map((exchange) => {
    const path = splitPath(exchange).map((part, nth, all) => (isParameter(part, all[nth - 1] ?? '') ? PARAMETER : part))
    const host = exchange.url.origin === site ? '' : exchange.url.host
    return { ...exchange, route: `${exchange.method} ${host}${path.join('/')}${nameOperation(exchange)}` }
  })
  // A test of a refusal may name a thing that does not exist, and only the routes that have worked show that.
  const working = new Set(routed.flatMap(({ status, route }) => (status < 400 ? route : [])))
  return routed.map((one) =>
    working.has(one.route)
      ? one
      : { ...one, route: working.values().find((route) => fits(one.route, route)) ?? one.route },
  )
}

/** It gives a token or a session to a user who already exists. */
export const isLogin = (exchange: Routed): boolean =>
  exchange.method === 'POST' &&
  /[/ ](log[-_]?in|sign[-_]?in|sessions?|(access[-_])?token|auth(enticate|-with-password)?)(\.\w+)?$/i.test(
    exchange.route,
  )

/** A login, or a sign-up. */
export const isAboutCredentials = (exchange: Routed): boolean =>
  isLogin(exchange) ||
  (exchange.method === 'POST' && listSent(exchange).some(([name]) => /pass(word|phrase)?\W*$/i.test(name)))
