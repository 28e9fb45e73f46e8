import { createServer } from 'node:http'
import { afterEach, describe, expect, test } from 'vitest'
import { collectDefaults } from '../../../harness/base/define.ts'
import { DefiniteError, MalformedAnswer, type ObjectCall, Refused } from '../../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../../harness/testing/loopback.ts'
import { createClients } from './clients.ts'
import { formatContent, parseContent } from './content.ts'
import { type S3Options, s3Options } from './options.ts'

const never = new AbortController().signal
const loopback = new Loopback()
afterEach(() => loopback.stop())

type Answer = readonly [status: number, body: string, etag?: string]
const failure = (status: number, code: string): Answer => [
  status,
  `<?xml version="1.0"?><Error><Code>${code}</Code><Message>no</Message></Error>`,
]
const ok: Answer = [200, '']
const holding = (value: number, ...etag: [] | [string]): Answer => [
  200,
  formatContent('objects/1.txt', value, 100),
  ...etag,
]

/** Starts a server that gives these answers in turn. An answer without an ETag gets its number. */
const serve = async (answers: readonly Answer[], given: Partial<S3Options> = {}) => {
  const requests: string[] = []
  const server = createServer((request, response) => {
    const { method, url, headers } = request
    const [status, body, etag = String(requests.length + 1)] = answers[requests.length]!
    requests.push(`${method} ${url} ${headers['if-match'] ?? headers['if-none-match'] ?? ''}`.trim())
    request.resume().on('end', () => response.writeHead(status, { etag }).end(body))
  })
  const { node } = createLoopbackContext(await loopback.listen(server))
  const context = { node, options: { ...collectDefaults(s3Options), ...given } }
  const { object, set } = createClients(() => ({ port: 0, bucket: 'schism' }))
  return { requests, object: await object(context), set: await set(context) }
}

const read: ObjectCall = { f: 'read', key: 1, value: null }
const write: ObjectCall = { f: 'write', key: 1, value: 5 }
const cas = (from: number | null, to: number | null): ObjectCall => ({
  f: 'cas',
  key: 1,
  value: [from, to],
})

test.each([
  [403, 'SignatureDoesNotMatch', true],
  [403, 'RequestTimeTooSkewed', true],
  [501, 'NotImplemented', true],
  [404, 'NoSuchKey', false],
  [500, 'InternalError', false],
  [503, 'SlowDownWrite', false],
])('a write that gets %i %s is definite: %s', async (status, code, isDefinite) => {
  const { object, requests } = await serve([failure(status, code)])
  expect((await failureOf(object, write)) instanceof DefiniteError).toBe(isDefinite)
  expect(requests).toHaveLength(1)
})

test('only NoSuchKey means that an object is missing', async () => {
  const answers = [failure(404, 'NoSuchKey'), failure(404, 'NoSuchBucket'), [404, 'gone'] as const]
  const { object } = await serve(answers)
  expect(await object.invoke(read, never)).toBeNull()
  expect(await failureOf(object, read)).toMatchObject({ s3Code: 'NoSuchBucket' })
  expect(await failureOf(object, read)).toMatchObject({ s3Code: 'HTTP 404' })
})

test('one ETag for two values is malformed', async () => {
  const { object } = await serve([holding(5, 'same'), holding(6, 'same')])
  expect(await object.invoke(read, never)).toBe(5)
  expect(await failureOf(object, read)).toBeInstanceOf(MalformedAnswer)
})

test('content with blocks that are swapped, cut off or from another write is malformed', () => {
  const content = formatContent('a', 7, 10_000)
  expect(parseContent('a', content, 10_000)).toBe(7)
  const [first, second, rest] = [content.slice(0, 4096), content.slice(4096, 8192), content.slice(8192)]
  const mixed = formatContent('a', 8, 10_000).slice(0, 4096) + second + rest
  for (const wrong of [second + first + rest, mixed, content.slice(0, -1), first, ''])
    expect(() => parseContent('a', wrong, 10_000)).toThrow(MalformedAnswer)
})

describe('a compare-and-set', () => {
  test('sends a known ETag without a read, and reports the value after a rejection', async () => {
    const { object, requests } = await serve([ok, failure(412, 'PreconditionFailed'), holding(9)])
    await object.invoke(write, never)
    expect(await failureOf(object, cas(5, null))).toMatchObject({ value: [5, null, 9] })
    expect(requests[1]).toBe('DELETE /schism/objects/1.txt 1')
  })

  test('reports no value if the object still has the expected one', async () => {
    const { object } = await serve([holding(5), failure(409, 'ConditionalRequestConflict'), holding(5)])
    const error = await failureOf(object, cas(5, 6))
    expect([error instanceof DefiniteError, error instanceof Refused]).toEqual([true, false])
  })

  test('is refused, for the checker to judge, if the store calls a true condition false', async () => {
    const { object } = await serve([holding(5), failure(412, 'PreconditionFailed'), holding(5, '1')])
    expect(await failureOf(object, cas(5, 6))).toBeInstanceOf(Refused)
  })

  test('from null creates the object only if there is none', async () => {
    const { object, requests } = await serve([ok])
    await object.invoke(cas(null, 6), never)
    expect(requests).toEqual(['PUT /schism/objects/1.txt *'])
  })
})

describe('a multipart upload', () => {
  const started: Answer = [
    200,
    '<InitiateMultipartUploadResult><UploadId>a&amp;&#34;</UploadId></InitiateMultipartUploadResult>',
  ]
  const multipart = { writes: 'multipart' } as const

  test('fails definitely before its completion', async () => {
    const { object } = await serve([started, failure(500, 'InternalError')], multipart)
    expect(await failureOf(object, write)).toBeInstanceOf(DefiniteError)
  })

  test('is indefinite if its completion has an error after the status 200', async () => {
    const answers = [started, ok, ok, failure(200, 'InternalError')]
    const { object, requests } = await serve(answers, { ...multipart, bytes: 5 * 2 ** 20 })
    expect(await failureOf(object, write)).toMatchObject({ s3Code: 'InternalError' })
    expect(requests[2]).toBe('PUT /schism/objects/1.txt?uploadId=a%26%22&partNumber=2')
  })
})

describe('a listing', () => {
  const page = (element: number, more = ''): Answer => [
    200,
    `<ListBucketResult xmlns="x"><Contents><Key>elements/${element}</Key><Size>1</Size></Contents>${more}</ListBucketResult>`,
  ]
  const truncated = '<IsTruncated>true</IsTruncated>'

  test('follows all pages', async () => {
    const token = '<NextContinuationToken>next</NextContinuationToken>'
    const { set, requests } = await serve([page(3, truncated + token), page(14)])
    expect(await set.invoke({ f: 'read', value: null }, never)).toEqual([3, 14])
    expect(requests[1]).toContain('continuation-token=next')
  })

  test.each([
    ['its token', page(4, `${truncated}<NextContinuationToken>a</NextContinuationToken>`)],
    ['its entries', page(3, `${truncated}<NextContinuationToken>b</NextContinuationToken>`)],
  ])('is malformed, not endless, if it repeats %s', async (_, second) => {
    const first = page(3, `${truncated}<NextContinuationToken>a</NextContinuationToken>`)
    const { set } = await serve([first, second])
    expect(await failureOf(set, { f: 'read', value: null })).toBeInstanceOf(MalformedAnswer)
  })

  test('may have a full page of entries with entities', async () => {
    const entry = '<Contents><Key>elements/1</Key><ETag>&#34;a&quot;</ETag><Size>1</Size></Contents>'
    const { set } = await serve([page(3, entry.repeat(999))])
    expect(await set.invoke({ f: 'read', value: null }, never)).toHaveLength(1000)
  })

  test.each<readonly [number, string]>([
    [200, ''],
    [200, '<html>hello</html>'] as const,
    [200, page(3)[1].slice(0, -19)] as const,
    [200, page(3, truncated)[1]],
  ])('is malformed, not short, if the answer is %i %s', async (status, body) => {
    const { set } = await serve([[status, body]])
    expect(await failureOf(set, { f: 'read', value: null })).toBeInstanceOf(MalformedAnswer)
  })

  test('of versions shows the one that is marked as the latest', async () => {
    const mark = (isLatest: boolean) => `<Key>objects/1.txt</Key><IsLatest>${isLatest}</IsLatest>`
    const listing = (marker: boolean, version: boolean): Answer => [
      200,
      `<ListVersionsResult><DeleteMarker>${mark(marker)}</DeleteMarker>` +
        `<Version>${mark(version)}<Size>105</Size></Version></ListVersionsResult>`,
    ]
    const answers = [listing(true, false), listing(false, true), ...Array(3).fill(listing(false, false))]
    const { object } = await serve(answers, { reads: 'versions' })
    expect([await object.invoke(read, never), await object.invoke(read, never)]).toEqual([null, 5])
    expect(await failureOf(object, read)).toBeInstanceOf(MalformedAnswer)
  })
})

test('a write is not acknowledged if a bucket that should keep versions gives it none', async () => {
  const { object } = await serve([ok], { versioning: 'on' })
  expect(String(await failureOf(object, write))).toContain('no version id')
})
