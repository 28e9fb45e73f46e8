/**
 * Lets a team's own client reach the services by name, through the global `fetch` or `node:http`. Only requests that a
 * function of a test causes are routed. They keep their own cookies and headers.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { errorMonitor } from 'node:events'
import { Agent, type ClientRequest, type RequestOptions } from 'node:http'
import { isIP } from 'node:net'
import type { Dispatcher } from 'undici'
import { fieldsOf, isRecord } from '../../../checkers/core/js-values.ts'
import type { Endpoint } from '../../plugin/members.ts'
import { createRouter, GLOBAL_DISPATCHER, onAnswer } from './router.ts'
import type { WriteRequest } from './visit/keys.ts'

/** A request that a call has noted. */
export interface NotedRequest {
  /** Resolves when the request may be sent. */
  readonly turn: Promise<void>
  /** May change the request before that. */
  readonly change: ((request: WriteRequest) => void) | undefined
  /** Without a status, it has failed. That may follow a status, if the body breaks off. */
  end(status?: number): void
}

export interface RoutedCall {
  /** Undefined if no service has that name. */
  noteOwnRequest(method: string, url: URL): (NotedRequest & { readonly endpoint: Endpoint }) | undefined
}

const calls = new AsyncLocalStorage<RoutedCall>()

/** Returns the new path and the headers that have changed. */
const changeHead = ({ change }: NotedRequest, url: URL, path: string, given: object) => {
  const before = new Headers(Object.entries(given).map(([name, value]) => [name, String(value)]))
  const request = { url: new URL(url), headers: new Headers(before), body: null }
  change?.(request)
  const names = Object.keys(given).filter((name) => request.headers.get(name) !== before.get(name))
  return {
    path: request.url.search === url.search ? path : path.replace(/\?.*/s, () => request.url.search),
    headers: Object.fromEntries(names.map((name) => [name, request.headers.get(name)!])),
  }
}

/** The length of the body may already be declared, so a change must keep it. */
const changeChunk = ({ change }: NotedRequest, chunk: unknown): unknown => {
  if (change === undefined || !(typeof chunk === 'string' || chunk instanceof Uint8Array)) return chunk
  const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString('latin1')
  const request = { url: new URL('http://body'), headers: new Headers(), body: text }
  change(request)
  if (request.body.length !== text.length) return chunk
  return typeof chunk === 'string' ? request.body : Buffer.from(request.body, 'latin1')
}

async function* changeChunks(noted: NotedRequest, chunks: AsyncIterable<unknown>): AsyncGenerator<unknown> {
  for await (const chunk of chunks) yield changeChunk(noted, chunk)
}

const routeFetch: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
  const url = new URL(new URL(options.origin!).origin + options.path)
  const noted = calls.getStore()?.noteOwnRequest(options.method, url)
  if (noted === undefined) return dispatch(options, handler)
  const given = isRecord(options.headers) ? options.headers : {}
  const { path, headers } = changeHead(noted, url, options.path, given)
  const isStream = noted.change !== undefined && isRecord(options.body) && Symbol.asyncIterator in options.body
  const body = isStream ? changeChunks(noted, options.body as never) : changeChunk(noted, options.body)
  onAnswer(handler, (status) => status >= 200 && noted.end(status))
  const { onResponseError } = handler
  handler.onResponseError = function (controller, error) {
    noted.end()
    onResponseError!.call(this, controller, error)
  }
  const router = createRouter(() => ({ endpoint: noted.endpoint, host: url.host })) as unknown as Dispatcher
  void noted.turn.then(() =>
    router.dispatch({ ...options, path, headers: { ...given, ...headers }, body } as never, handler),
  )
  return true
}

type AddRequest = (this: Agent, request: ClientRequest, options: RequestOptions) => void

/** Each request of `node:http` and `node:https` passes this method, whichever agent its client has made. */
const routeHttp = (addRequest: AddRequest): AddRequest =>
  function (request, options) {
    const address = `${request.protocol}//${options.host}:${options.port}${request.path}`
    const url = URL.parse(address)
    const noted = url && !isIP(options.host!) && calls.getStore()?.noteOwnRequest(request.method, url)
    if (!url || !noted) return addRequest.call(this, request, options)
    if (!request.headersSent) {
      const { path, headers } = changeHead(noted, url, request.path, request.getHeaders())
      request.path = path
      request.setHeaders(new Map(Object.entries(headers)))
    }
    for (const name of ['write', 'end'] as const) {
      const send = request[name] as (...all: unknown[]) => never
      request[name] = (chunk?: unknown, ...rest: unknown[]) => send.call(request, changeChunk(noted, chunk), ...rest)
    }
    request.on(errorMonitor, () => noted.end())
    request.prependOnceListener('response', (response) => {
      noted.end(response.statusCode)
      response.once('close', () => response.complete || noted.end())
      // Node discards an answer for which nobody listens.
      if (request.listenerCount('response') === 0) response.resume()
    })
    const routed = { servername: options.host, ...options, ...noted.endpoint, hostname: noted.endpoint.host }
    void noted.turn.then(() => addRequest.call(this, request, routed))
  }

let isInstalled = false

const install = (): void => {
  isInstalled = true
  // Node creates its dispatcher when it loads `fetch` and its classes.
  void Headers
  const shared: Dispatcher = Reflect.get(globalThis, GLOBAL_DISPATCHER)
  Reflect.set(globalThis, GLOBAL_DISPATCHER, shared.compose(routeFetch))
  Object.assign(Agent.prototype, { addRequest: routeHttp(fieldsOf(Agent.prototype).addRequest as AddRequest) })
}

/** Runs `work`, and lets the call route the requests that it causes. */
export const withOwnClients = <T>(call: RoutedCall, work: () => T): T => {
  if (!isInstalled) install()
  return calls.run(call, work)
}
