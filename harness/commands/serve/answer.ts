/** Sends HTTP responses, with headers that forbid caching, framing, content sniffing and referrers. */
import type { ServerResponse } from 'node:http'

/** An HTTP response. */
export interface HttpResponse {
  readonly status?: number
  readonly type: string
  readonly headers?: Readonly<Record<string, string>>
  /** The body, or a function that streams it and ends the response. */
  readonly body: string | Buffer | ((response: ServerResponse) => void)
}

/** Default headers for every response. HTML pages override the content security policy. */
const always: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
}

export const jsonResponse = (body: object, status = 200): HttpResponse => ({
  status,
  type: 'application/json; charset=utf-8',
  body: `${JSON.stringify({ version: 1, ...body })}\n`,
})

export const errorResponse = (status: number, error: string): HttpResponse => jsonResponse({ error }, status)

/** Sends a response, omitting the body for HEAD. */
export const respond = (
  response: ServerResponse,
  method: string,
  { status = 200, type, headers, body }: HttpResponse,
): void => {
  for (const [name, value] of Object.entries({ ...always, 'Content-Type': type, ...headers }))
    response.setHeader(name, value)
  response.statusCode = status
  if (method === 'HEAD') response.end()
  else if (typeof body === 'function') body(response)
  else response.end(body)
}
