/**
 * Decides which requests `schism serve` accepts. Other sites open in the same browser can send requests to this server,
 * and can point their own host name at this machine (DNS rebinding). So the Host header must name the server's address,
 * and every request needs the token: first in the URL, then in an HttpOnly, SameSite cookie. A POST must also have the
 * server's own Origin.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { isIP } from 'node:net'

export interface ServerIdentity {
  readonly token: string
  readonly port: number
  /** The address that the server listens on. */
  readonly host: string
}

/** The request fields that `authorizeRequest` checks. */
export interface RequestFields {
  readonly method: string
  readonly url: string
  readonly host: string | undefined
  readonly origin: string | undefined
  readonly cookie: string | undefined
}

export type AccessDecision =
  | { readonly kind: 'admitted'; readonly path: string; readonly query: URLSearchParams }
  /** The URL had the right token: set the cookie and redirect to the same URL without the token. */
  | { readonly kind: 'welcome'; readonly location: string; readonly cookie: string }
  | { readonly kind: 'refused'; readonly status: 400 | 401 | 403 | 405; readonly says: string }

const methods = ['GET', 'HEAD', 'POST']

export const authorizeRequest = (asking: RequestFields, gate: ServerIdentity): AccessDecision => {
  const { method, url, host } = asking
  if (host === undefined || !isOwnHost(host, gate))
    return refused(403, 'unrecognized Host header: open the address that "schism serve" printed')
  if (!methods.includes(method)) return refused(405, `method not allowed: expected ${methods.join(', ')}`)
  const address = URL.parse(url, 'http://here')
  if (address === null || !url.startsWith('/')) return refused(400, 'invalid address: expected a path')
  const { pathname, searchParams } = address
  const given = searchParams.get('token')
  if (given !== null) {
    if (!isToken(given, gate)) return refused(401, wrongToken)
    searchParams.delete('token')
    const query = searchParams.size === 0 ? '' : `?${searchParams}`
    const cookie = `${cookieName(gate)}=${gate.token}; Path=/; HttpOnly; SameSite=Strict`
    // Collapse leading slashes, because a path that starts with `//` would redirect to another host.
    const location = `/${pathname.replace(/^\/+/, '')}${query}`
    return { kind: 'welcome', location, cookie }
  }
  if (!isToken(cookieOf(asking.cookie, gate), gate)) return refused(401, wrongToken)
  if (method === 'POST' && asking.origin !== `http://${host}`)
    return refused(403, 'changes are only accepted from the server’s own page')
  return { kind: 'admitted', path: pathname, query: searchParams }
}

const refused = (status: 400 | 401 | 403 | 405, says: string): AccessDecision => ({
  kind: 'refused',
  status,
  says,
})

const wrongToken = 'the token is missing or wrong: open the address that "schism serve" printed'

/** The cookie's name includes the port, because browsers share cookies among all ports of a host. */
const cookieName = ({ port }: ServerIdentity): string => `schism-${port}`

const cookieOf = (header: string | undefined, gate: ServerIdentity): string => {
  const name = `${cookieName(gate)}=`
  const pairs = (header ?? '').split(';').map((pair) => pair.trim())
  return pairs.find((pair) => pair.startsWith(name))?.slice(name.length) ?? ''
}

/** Compares in constant time, so that timing reveals nothing about the token. */
const isToken = (given: string, { token }: ServerIdentity): boolean => timingSafeEqual(digest(given), digest(token))

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

/** Whether a Host header names this server, and no other site could have made that name resolve to it. */
const isOwnHost = (header: string, { host, port }: ServerIdentity): boolean => {
  const [, name, given] = /^(\[[\da-f:.]+\]|[^:/?#@\s]+)(?::(\d+))?$/i.exec(header) ?? []
  if (name === undefined || Number(given ?? 80) !== port) return false
  const plain = name.replace(/^\[|\]$/g, '').toLowerCase()
  if (plain === host.toLowerCase()) return true
  if (isLoopback(host)) return isLoopback(plain)
  // Accept any IP address: DNS rebinding works only with host names.
  return isLoopback(plain) || isIP(plain) !== 0
}

/** Whether only this machine can connect to the address. */
export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'))
