/** Lets `fetch` keep a URL as it was written, while its connection goes to a container. */
import type { CookieJar } from 'tough-cookie'
import type { Dispatcher } from 'undici'
import type { Endpoint } from '../../plugin/members.ts'

export interface Route {
  readonly endpoint: Endpoint
  /** The `Host` header, which `fetch` itself does not let a caller set. It is also the name that TLS checks. */
  readonly host: string
}

/**
 * Node's own undici keeps its connections here. The package would be a second copy, and takes long to load on virtual
 * time.
 */
export const GLOBAL_DISPATCHER = Symbol.for('undici.globalDispatcher.2')

/** Calls `see` with the status and the `Set-Cookie` headers of the answer that a handler gets. */
export const onAnswer = (
  handler: Dispatcher.DispatchHandler,
  see: (status: number, cookies: readonly string[]) => unknown,
): void => {
  const { onResponseStart } = handler
  handler.onResponseStart = function (controller, status, headers, statusText) {
    see(status, [headers['set-cookie'] ?? []].flat())
    onResponseStart!.call(this, controller, status, headers, statusText)
  }
}

/**
 * Returns a `dispatcher` for `fetch`.
 * @param findRoute is asked for the request and for each redirect. If it throws, the request fails
 * @param jar gives the cookies of each request, and gets those of each answer, also of a redirect
 */
export const createRouter = (
  findRoute: (origin: URL) => Route,
  jar?: CookieJar,
): NonNullable<RequestInit['dispatcher']> => {
  const dispatch: Dispatcher['dispatch'] = (options, handler) => {
    const origin = new URL(options.origin!)
    const { endpoint, host } = findRoute(new URL(origin))
    origin.hostname = endpoint.host
    origin.port = String(endpoint.port)
    const headers: Record<string, string> = { ...(options.headers as Record<string, string>), host }
    if (jar !== undefined) {
      const url = `${origin.protocol}//${host}${options.path}`
      const cookie = [headers.cookie, jar.getCookieStringSync(url)].filter(Boolean).join('; ')
      if (cookie !== '') headers.cookie = cookie
      onAnswer(handler, (_, cookies) => cookies.map((text) => jar.setCookieSync(text, url, { ignoreError: true })))
    }
    const shared: Dispatcher = Reflect.get(globalThis, GLOBAL_DISPATCHER)
    // With HTTP/2, all clients would share one connection, and an answer that is cut off could look complete.
    const routed = { ...options, origin: origin.origin, headers, allowH2: false }
    return shared.dispatch(routed, handler)
  }
  return { dispatch } as never
}
