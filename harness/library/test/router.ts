/** Lets `fetch` keep a URL as it was written, while its connection goes to a container. */
import type { Dispatcher } from 'undici'
import type { Endpoint } from '../../plugin/members.ts'

export interface Route {
  readonly endpoint: Endpoint
  /** The `Host` header, which `fetch` itself does not let a caller set. It is also the name that TLS checks. */
  readonly host: string
}

/** Node's own undici keeps its connections here. The package would be a second copy, and takes long to load on virtual time. */
const GLOBAL_DISPATCHER = Symbol.for('undici.globalDispatcher.1')

/**
 * Returns a `dispatcher` for `fetch`.
 * @param findRoute is asked for the request and for each redirect. If it throws, the request fails
 */
export const createRouter = (
  findRoute: (origin: URL) => Route,
): NonNullable<RequestInit['dispatcher']> => {
  const dispatch: Dispatcher['dispatch'] = (options, handler) => {
    const origin = new URL(options.origin!)
    const { endpoint, host } = findRoute(new URL(origin))
    origin.hostname = endpoint.host
    origin.port = String(endpoint.port)
    const headers = { ...(options.headers as Record<string, string>), host }
    const shared: Dispatcher = Object(globalThis)[GLOBAL_DISPATCHER]
    return shared.dispatch({ ...options, origin: origin.origin, headers }, handler)
  }
  return { dispatch } as never
}
