/** Sends HTTP responses, with headers that forbid caching, framing, content sniffing and referrers. */
import type { ServerResponse } from 'node:http'
import { pageFiles } from '../../../results/report/page-files.ts'
import { renderStaticPage, type StaticPage, tag } from '../../../results/report/render/static-page.ts'

/** An HTTP response. */
export interface HttpResponse {
  readonly status?: number
  readonly type: string
  /** Why the request has failed. */
  readonly error?: string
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

export const errorResponse = (status: number, error: string): HttpResponse => ({
  ...jsonResponse({ error }, status),
  error,
})

export const htmlResponse = (body: string | Buffer, policy: string): HttpResponse => ({
  type: 'text/html; charset=utf-8',
  body,
  headers: { 'Content-Security-Policy': policy },
})

export const pageResponse = ({ html, policy }: StaticPage): HttpResponse =>
  htmlResponse(html, `frame-ancestors 'none'; ${policy}`)

/** Turns an error into a page if a browser has navigated to the address. Programs get JSON. */
export const toReadable = async (answer: HttpResponse, accept = ''): Promise<HttpResponse> => {
  const { error, status } = answer
  if (error === undefined || !accept.includes('text/html')) return answer
  const body = ['<h1>schism cannot show this page</h1>', tag('p', error)]
  return { ...answer, ...pageResponse(renderStaticPage(await pageFiles(), { title: `schism: error ${status}`, body })) }
}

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
