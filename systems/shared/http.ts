/** An HTTP connection that never retries a request. */
import { Client, type Dispatcher } from 'undici'
import type { ClusterNode, WallTime } from '../../harness/index.ts'

type Endpoint = ReturnType<ClusterNode['endpoint']>

/**
 * The connect timeout. It is shorter than the operation timeout, so that a failed connect is reported as `fail`, not
 * `info`.
 */
const CONNECT_LIMIT_MS = 500
/** The keep-alive timeout. It is long so that the connection stays open between operations. */
const KEEP_ALIVE_MS = 600_000

export interface HttpAnswer {
  readonly status: number
  readonly body: string
  readonly headers: Dispatcher.ResponseData['headers']
}

export class HttpConnection {
  private readonly http: Client

  constructor({ host, port }: Endpoint) {
    this.http = new Client(`http://${host}:${port}`, {
      pipelining: 1,
      connect: { timeout: CONNECT_LIMIT_MS },
      keepAliveTimeout: KEEP_ALIVE_MS,
      // Disable the driver's timeouts, because the caller's abort signal enforces the operation timeout.
      headersTimeout: 0,
      bodyTimeout: 0,
      // Limit the size, because a faulty server may send an endless response.
      maxResponseSize: 256 * 2 ** 20,
    })
  }

  /** Sends one request, with a body of JSON if there is one. @throws whatever the connection throws */
  request(method: 'GET' | 'PUT' | 'POST', path: string, content: unknown, signal: AbortSignal): Promise<HttpAnswer> {
    return this.send({
      method,
      path,
      signal,
      ...(content === undefined
        ? {}
        : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(content) }),
    })
  }

  /** Sends one request with any headers and body. @throws whatever the connection throws */
  async send(request: Dispatcher.RequestOptions): Promise<HttpAnswer> {
    const { statusCode, body, headers } = await this.http.request(request)
    return { status: statusCode, body: await body.text(), headers }
  }

  /** Sends one request and yields the lines of its answer as they arrive. @throws whatever the connection throws */
  async *lines(path: string, body: string): AsyncGenerator<string> {
    const answer = await this.http.request({ method: 'POST', path, body })
    let rest = ''
    for await (const text of answer.body.setEncoding('utf8')) {
      const lines = `${rest}${text}`.split('\n')
      rest = lines.pop()!
      yield* lines
    }
  }

  /** Closes the connection without waiting for answers. */
  close(): Promise<void> {
    return this.http.destroy()
  }
}

/** Whether an error proves that the request was not sent: there was no connection. */
export const isConnectFailure = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false
  const { code, syscall } = error as NodeJS.ErrnoException
  return syscall === 'connect' || code === 'UND_ERR_CONNECT_TIMEOUT'
}

/** Reads the server's clock from the HTTP `Date` header, which has a resolution of one second. */
export const readHttpDate = async (
  { host, port }: Endpoint,
  path: string,
  signal: AbortSignal,
): Promise<WallTime | undefined> => {
  const answer = await fetch(`http://${host}:${port}${path}`, { signal })
  await answer.body?.cancel()
  const secondMs = Date.parse(answer.headers.get('date') ?? '')
  return Number.isNaN(secondMs) ? undefined : { ms: secondMs + 500, withinMs: 500 }
}
