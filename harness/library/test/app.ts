/** The `app` that a test's functions get: it finds services by name, and decides which HTTP answers are refusals. */

import type { CookieJar } from 'tough-cookie'
import { codeOf, fieldsOf } from '../../../checkers/core/js-values.ts'
import { formatHttpError } from '../../../checkers/core/operation-errors.ts'
import { BrokenClient, codedMessageOf, DefiniteError, Refused } from '../../base/errors.ts'
import { quoteUnsafeIntegers } from '../../base/long-integers.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { Endpoint } from '../../plugin/members.ts'
import type { Target } from '../../plugin/protocol.ts'
import type { Random } from '../../plugin/random.ts'
import type { OutsideHosts } from './outside.ts'
import type { NotedRequest, RoutedCall } from './own-client.ts'
import { createRouter, type Route } from './router.ts'
import { INDEFINITE_STATUS, isRefusal, isSafe } from './statuses.ts'
import type { App, RequestHeaders } from './types.ts'
import type { WriteRequest } from './visit/keys.ts'
import type { StepWrites } from './visit/writes.ts'

export interface CallContext extends Pick<App, 'signal' | 'setup' | 'client'> {
  readonly target: Target
  /** Chooses among the containers of a service. */
  readonly clientNumber: number
  readonly random: Random
  readonly headers: RequestHeaders
  /** Absent unless the test keeps cookies. */
  readonly findJar?: ((user: string) => CookieJar) | undefined
  readonly outside?: Pick<OutsideHosts, 'listReceived'>
  /** In a visit, a redirect after a write is an answer like any other, because the references show what it means. */
  readonly isVisit?: boolean
  /** The URLs that a GET or a DELETE has found in this run. A later 404 for one of them says something. */
  readonly foundUrls?: Set<string>
  /** May change a request that writes, before it is sent. */
  readonly onWrite?: (request: WriteRequest) => void
  /** In a step, a write waits for its turn. */
  readonly writes?: StepWrites
  /** Called when the test asks for an address, which only a driver needs. */
  onAddress(): void
}

/** An outage may cause these refusals too: a session or a route is gone, or a limit is reached. */
const OUTAGE_STATUS = [401, 403, 404, 429]
const MAX_QUOTE = 200

const parseBody = (text: string, type: string | null): unknown => {
  if (text === '') return null
  try {
    return JSON.parse(quoteUnsafeIntegers(text))
  } catch (error) {
    if (type?.includes('json')) throw error
    return text
  }
}

/**
 * Forms, files and bytes are sent as they are, and so is a text with a type of its own. All else becomes JSON, and gets
 * that type.
 */
const encodeBody = (body: unknown, headers: Headers): NonNullable<RequestInit['body']> | null => {
  if (body === undefined) return null
  const type = headers.get('content-type')
  const isRaw =
    [FormData, URLSearchParams, Blob, ArrayBuffer].some((kind) => body instanceof kind) ||
    ArrayBuffer.isView(body) ||
    (typeof body === 'string' && type !== null && !type.includes('json'))
  if (isRaw) return body as string
  if (type === null) headers.set('content-type', 'application/json')
  return JSON.stringify(body) ?? null
}

/** One call of an action, a query or a hook. */
export class AppCall implements RoutedCall {
  readonly app: App
  /** The steps so far that may have changed something. A refusal is certain only if there was no other. */
  private writes = 0
  httpWrites = 0
  /** The status of its last write, or else of its last request. */
  status: number | undefined
  /** The requests that have not ended. */
  pending = 0
  /** Whether a request has failed, or has got an error of the server. */
  mayHaveFailed = false
  /** The last refusal that is the application's own answer, and no error of transport. */
  objection: Refused | undefined
  private requests = 0
  private readonly unknownUrls: string[] = []
  private readonly methods = new WeakMap<Response, string>()
  /** The method of the last request of the team's own client. */
  private ownMethod: string | undefined

  constructor(private readonly context: CallContext) {
    this.app = this.createApp('')
  }

  /** One of its requests, if it has done nothing but get 404 for URLs that may not exist at all. */
  get notFound(): string | undefined {
    return this.writes === 0 && this.unknownUrls.length === this.requests ? this.unknownUrls[0] : undefined
  }

  private createApp(user: string): App {
    const { context } = this
    const { random, signal, setup, client } = context
    const send =
      (method: string) =>
      <T>(url: string, body?: unknown, headers?: RequestHeaders) =>
        this.track(this.request(user, method, url, body, headers)) as Promise<T>
    const useClient = (): unknown => {
      this.writes++
      return client
    }
    return {
      as: (other) => {
        if (context.findJar === undefined) throw new BrokenClient('app.as needs a visit, or cookies: true')
        return this.createApp(other)
      },
      cookie: (name) => {
        const { cookies = [] } = context.findJar?.(user).serializeSync() ?? {}
        return decodeURIComponent(cookies.findLast(({ key }) => key === name)?.value ?? '')
      },
      received: (host) => {
        this.requests++
        return context.outside!.listReceived(host)
      },
      get: (url, headers) => send('GET')(url, undefined, headers),
      post: send('POST'),
      put: send('PUT'),
      patch: send('PATCH'),
      delete: send('DELETE'),
      fetch: (url, init) => this.track(this.fetch(user, String(url), init)),
      address: (service, port) => {
        // A driver may change anything.
        this.writes++
        context.onAddress()
        return this.findEndpoint(service, port)
      },
      refuse: (reason = 'refused') => {
        throw new Refused(reason instanceof Error ? reason.message : reason)
      },
      random,
      signal,
      setup,
      get client() {
        return useClient()
      },
    }
  }

  /** Returns the body of a successful response. @throws Refused if the whole call certainly had no effect */
  async readResponse(response: Response): Promise<unknown> {
    const { status, ok, url, redirected, headers } = response
    const method = this.methods.get(response) ?? this.ownMethod
    const text = await response.text()
    const isOnlyPlace = ok ? status === 201 && text === '' && headers.has('location') : status < 400
    if (this.context.isVisit && isOnlyPlace) return { location: headers.get('location') }
    if (ok) return parseBody(text, headers.get('content-type'))
    if (status === 404 && method === 'GET') return null
    const request = `${method ?? 'the request for'} ${url && new URL(url).pathname}`
    const answer = formatHttpError(request, status, text.slice(0, MAX_QUOTE).replaceAll(/\s+/g, ' '))
    if (!isRefusal(status) || redirected || !this.isOnlyWrite(method)) throw new Error(answer)
    const refusal = new Refused(answer)
    if (!OUTAGE_STATUS.includes(status)) this.objection = refusal
    throw refusal
  }

  noteOwnRequest(method: string, url: URL): ReturnType<RoutedCall['noteOwnRequest']> {
    if (this.findContainers(url.hostname).length === 0) return undefined
    const endpoint = this.findEndpoint(url.hostname, Number(url.port) || (url.protocol === 'https:' ? 443 : 80))
    const { end, ...noted } = this.noteRequest(method, url)
    let hasEnded = false
    this.ownMethod = method
    this.pending++
    return {
      ...noted,
      endpoint,
      end: (status) => {
        this.mayHaveFailed ||= status === undefined
        if (hasEnded) return
        hasEnded = true
        this.pending--
        end(status)
      },
    }
  }

  private noteRequest(method: string, { hostname, pathname }: URL): NotedRequest {
    const { foundUrls, onWrite, writes } = this.context
    const isWrite = !isSafe(method)
    const setsStatus = isWrite || this.httpWrites === 0
    const answered = Promise.withResolvers<number | undefined>()
    this.requests++
    this.writes += Number(isWrite)
    this.httpWrites += Number(isWrite)
    const turn = Promise.resolve(isWrite ? writes?.awaitTurn(answered.promise) : undefined).then(() => {
      if (setsStatus) this.status = undefined
    })
    const end = (status?: number): void => {
      answered.resolve(status)
      if (status === undefined) return
      if (setsStatus && (isWrite || this.httpWrites === 0)) this.status = status
      if (status < 300 && /^(GET|HEAD|DELETE)$/.test(method)) foundUrls?.add(hostname + pathname)
      if (status === 404 && !foundUrls?.has(hostname + pathname)) this.unknownUrls.push(`${method} ${pathname}`)
      this.mayHaveFailed ||= status >= 500 || INDEFINITE_STATUS.includes(status)
    }
    return { turn, change: isWrite ? onWrite : undefined, end }
  }

  /** Also handles the request's error, which would end the process if the action forgot to wait for it. */
  private track<T>(request: Promise<T>): Promise<T> {
    const end = (): void => void this.pending--
    this.pending++
    request.then(end, () => {
      this.mayHaveFailed = true
      end()
    })
    return request
  }

  /** @param method undefined for a response of the global `fetch`, whose URL has come from `address` */
  private isOnlyWrite(method: string | undefined): boolean {
    return this.writes <= (method === undefined || !isSafe(method) ? 1 : 0)
  }

  private async request(user: string, method: string, url: string, body: unknown, given: RequestHeaders = {}) {
    const headers = new Headers()
    for (const [name, value] of Object.entries(given)) headers.set(name, String(value))
    const response = await this.fetch(user, url, {
      method,
      headers,
      body: encodeBody(body, headers),
      // A redirect does not say whether a write took place, and an error after it says nothing about the write.
      redirect: isSafe(method) ? 'follow' : 'manual',
    }).catch((error: unknown) => {
      const { cause } = fieldsOf(error)
      if (codeOf(cause) !== 'ECONNREFUSED' || !this.isOnlyWrite(method)) throw error
      throw new DefiniteError(`${method} ${url}: ${codedMessageOf(cause)}`)
    })
    return this.readResponse(response)
  }

  private async fetch(user: string, url: string, init: RequestInit = {}): Promise<Response> {
    const method = (init.method ?? 'GET').toUpperCase()
    const { parsed, endpoint } = this.resolve(url)
    const signal = AbortSignal.any([this.context.signal, ...(init.signal ? [init.signal] : [])])
    const headers = new Headers(init.headers)
    for (const [name, value] of Object.entries(this.context.headers))
      if (!headers.has(name)) headers.set(name, String(value))
    const request = { url: parsed, headers, body: init.body }
    const { turn, change, end } = this.noteRequest(method, parsed)
    change?.(request)
    const host = headers.get('host') ?? parsed.host
    const findRoute = (origin: URL): Route =>
      origin.origin === parsed.origin || origin.host === host
        ? { endpoint, host }
        : {
            endpoint: this.findEndpoint(origin.hostname, Number(origin.port) || undefined),
            host: origin.host,
          }
    const dispatcher = createRouter(findRoute, this.context.findJar?.(user))
    const redirect = this.context.isVisit && !isSafe(method) ? 'manual' : 'follow'
    await turn
    let response: Response | undefined
    try {
      response = await fetch(parsed, { redirect, ...init, body: request.body ?? null, headers, signal, dispatcher })
      this.methods.set(response, method)
      return response
    } finally {
      end(response?.status)
    }
  }

  private resolve(given: string): { readonly parsed: URL; readonly endpoint: Endpoint } {
    const { name, service = name } = this.context.target.node
    const base = `http://${service}`
    const isValid = /^(\/|https?:\/\/)/.test(given) && URL.canParse(given, base)
    if (!isValid) throw new BrokenClient(`${given}: expected /PATH or http://SERVICE/PATH`)
    const parsed = new URL(given, base)
    // The URL parser drops a port that is the scheme's default.
    const [, written] = /^https?:\/\/[^/?#]*:(\d+)(?:[/?#]|$)/.exec(given) ?? []
    const port = written === undefined ? undefined : Number(written)
    return {
      parsed,
      endpoint: this.findEndpoint(given.startsWith('/') ? name : parsed.hostname, port),
    }
  }

  private findContainers(service: string): NonNullable<Target['containers']> {
    const { containers = [] } = this.context.target
    return containers.filter(({ names }) => names.some((one) => one.toLowerCase() === service.toLowerCase()))
  }

  private findEndpoint(service: string, port: number | undefined): Endpoint {
    const { target, clientNumber } = this.context
    const { containers = [] } = target
    const found = this.findContainers(service)
    const own = found.find(({ node }) => node.name === target.node.name)
    const chosen = own ?? found[clientNumber % found.length]
    if (chosen === undefined) {
      const known = new Set(containers.map(({ node }) => node.service ?? node.name))
      throw new BrokenClient(`unknown service "${service}"${formatDidYouMean(service, [...known])}`)
    }
    const number = port ?? chosen.port
    if (number !== undefined) return chosen.node.endpoint(number)
    throw new BrokenClient(
      `the service ${service} declares no port: give it "expose" in the compose file, or call http://${service}:PORT/…`,
    )
  }
}
