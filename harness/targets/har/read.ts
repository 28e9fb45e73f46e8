/** Reads recorded requests: the entries of an HTTP Archive (HAR 1.2), from a browser's file or from a suite. */

import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { decodeText } from '../../../results/utf8.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { quoteUnsafeIntegers } from '../../base/long-integers.ts'

const pairs = z.array(z.object({ name: z.string(), value: z.string().default('') })).default([])
const text = z.string().default('')

const entry = z.object({
  request: z.object({
    method: z.string().regex(/^[A-Z]+$/),
    url: z.string(),
    headers: pairs,
    postData: z.object({ mimeType: text, text, params: pairs }).optional(),
  }),
  response: z.object({
    status: z.number(),
    headers: pairs,
    content: z.object({ mimeType: text, text, encoding: text }),
  }),
})
const archive = z.object({ log: z.object({ entries: z.array(entry) }) })

export type Entry = z.infer<typeof entry>

/** A file of a form. Its contents stay out of the code. */
interface Upload {
  readonly field: string
  readonly name: string
  readonly type: string
}

export type Fields = readonly (readonly [name: string, value: string])[]

export interface Exchange {
  readonly method: string
  readonly url: URL
  /** Their names are in lower case. */
  readonly headers: Fields
  readonly body:
    | { json: unknown }
    | { form: Fields; isMultipart: boolean; files?: readonly Upload[] }
    | { type: string }
    | undefined
  /** What `app` returns for it: JSON, a text, or the place of a redirect. */
  readonly answer: unknown
  readonly status: number
  readonly newCookies: Fields
  readonly isPage: boolean
  /** Whether the answer is a script, a style, a picture or the like. */
  readonly isAsset: boolean
  /** Such as `POST /teams/:id/members`, if the other requests of a suite have shown it. */
  readonly route?: string
}

export const decode = (text: string): string =>
  new URLSearchParams(`x=${text.replaceAll(/[+&]/g, encodeURIComponent)}`).get('x')!

const splitCookie = (text: string): Fields[number] => {
  const [name = '', value = ''] = text.split(/=(.*)/s)
  return [name.trim(), value]
}

/** The cookies that a request has sent. */
export const listCookies = ({ headers }: Exchange): Fields =>
  headers.flatMap(([name, value]) => (name === 'cookie' ? value.split(';').map(splitCookie) : []))

export const isGraphQl = ({ body }: Exchange): boolean => {
  const { query } = fieldsOf(fieldsOf(body).json)
  return typeof query === 'string' && /^\s*((query|mutation)\b[^{]*)?\{/.test(query)
}

/** A query of GraphQL is a read. */
export const isWrite = ({ method, body }: Pick<Exchange, 'method'> & Partial<Pick<Exchange, 'body'>>): boolean =>
  /^(POST|PUT|PATCH|DELETE)$/.test(method) && !/^\s*(query\b|\{)/.test(`${fieldsOf(fieldsOf(body).json).query}`)

export const parseJson = (json: string): unknown => tryOr(undefined, () => JSON.parse(quoteUnsafeIntegers(json)))

const readBody = ({ postData }: Entry['request']): Exchange['body'] => {
  if (!postData?.text && !postData?.params.length) return undefined
  const { mimeType, text, params } = postData
  const isMultipart = mimeType.includes('multipart')
  if ((!isMultipart && !mimeType.includes('urlencoded')) || /^[[{]/.test(text))
    return parseJson(text) === undefined ? { type: mimeType } : { json: parseJson(text) }
  if (text === '') return { form: params.map(({ name, value }) => [name, value]), isMultipart }
  // An archive lacks the contents of files.
  const parts = [...text.matchAll(/; name="([^"]*)"\r\n\r\n(.*?)\r\n--/gs)].map(
    ([, name, value]) => [name!, value!] as const,
  )
  const files = [...text.matchAll(/; name="([^"]*)"; filename="([^"]+)"\r\n(?:content-type: *(.*))?/gi)].map(
    ([, field, name, type = '']) => ({ field: field!, name: name!, type }),
  )
  return { form: isMultipart ? parts : [...new URLSearchParams(text)], isMultipart, files }
}

export const toExchange = ({ request, response: { status, headers, content } }: Entry): Exchange => {
  const answer = content.encoding === 'base64' ? Buffer.from(content.text, 'base64').toString() : content.text
  const listValues = (wanted: string) =>
    headers.flatMap(({ name, value }) => (name.toLowerCase() === wanted ? value : []))
  const [location] = listValues('location')
  return {
    method: request.method,
    url: new URL(request.url),
    headers: request.headers.map(({ name, value }) => [name.toLowerCase(), value]),
    body: readBody(request),
    answer:
      location && (status >= 300 || (status === 201 && answer === '')) ? { location } : (parseJson(answer) ?? answer),
    status,
    newCookies: listValues('set-cookie').map((text) => splitCookie(text.split(';')[0]!)),
    isPage: content.mimeType.includes('html'),
    isAsset: /script|css|image|font|audio|video|wasm|event-stream/.test(content.mimeType),
  }
}

const load = (file: string) => {
  let json: string
  try {
    json = decodeText(readFileSync(file))
  } catch (error) {
    throw new UsageError(`--har: ${messageOf(error)}; expected a file that a browser has exported`)
  }
  const { data, error } = archive.safeParse(parseJson(json))
  if (data) return data.log.entries
  throw new UsageError(`${file}: found no valid ${error.issues[0]!.path.join('.') || 'JSON'}; expected a HAR file`)
}

/**
 * Returns the writes, pages and JSON that have succeeded. The site is the one with the most writes, on the host of the
 * first page if that gets any.
 * @throws UsageError if the file is no archive, or has no write
 */
export const readArchive = (file: string): readonly Exchange[] => {
  const exchanges = load(file)
    .filter(({ request, response: { status, content } }) => {
      const isRead = request.method === 'GET' && /html|json/.test(content.mimeType) && (status < 300 || status === 304)
      return (
        /^https?:/.test(request.url) &&
        URL.canParse(request.url) &&
        status >= 200 &&
        status < 400 &&
        (isRead || isWrite(request))
      )
    })
    .map(toExchange)
  const origins = exchanges.filter(isWrite).map(({ url }) => url.origin)
  if (origins.length === 0)
    throw new UsageError(`${file}: found no successful write; expected a POST, PUT, PATCH or DELETE`)
  const isHome = (origin: string) => new URL(origin).hostname === exchanges[0]!.url.hostname
  const weigh = (origin: string) =>
    origins.filter((one) => one === origin).length + (isHome(origin) ? origins.length : 0)
  const [site] = origins.toSorted((a, b) => weigh(b) - weigh(a))
  return exchanges.filter(({ url }) => url.origin === site)
}
