/** Which outcome a call of an action gets, against a real HTTP server. */
import assert from 'node:assert'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { BrokenClient, Refused } from '../../base/errors.ts'
import type { Target } from '../../plugin/protocol.ts'
import { outcomeOfError } from '../../run/outcomes.ts'
import { type App, always, defineTest, type TestDefinition } from './index.ts'
import { run } from './testing/application.ts'

/** Answers `/STATUS` with that status, and with what it has received. */
const server = createServer(async (request, response) => {
  if (request.url === '/reset') return void request.socket.destroy()
  if (request.url === '/id')
    return void response.end('[1234567890123456789, "1234567890123456789", 0.12345678901234567, 12]')
  const { method, headers } = request
  if (request.url!.startsWith('/login/')) {
    const cookie = `${request.url!.slice(7)}=1; Path=/`
    return void response.writeHead(303, { location: '/cookies', 'set-cookie': cookie }).end()
  }
  if (request.url === '/item') return void response.writeHead(method === 'GET' ? 404 : 204).end()
  if (request.url === '/cookies') return void response.end(headers.cookie ?? 'none')
  if (request.url!.startsWith('/to/')) return void response.writeHead(307, { location: request.url!.slice(4) }).end()
  if (request.url === '/echo') {
    const { host, 'content-type': type } = headers
    return void response.end(JSON.stringify({ host, type, body: await text(request) }))
  }
  response.writeHead(Number(request.url!.slice(1)), { location: '/404' })
  response.end(JSON.stringify({ method, body: await text(request), key: headers.key }))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
afterAll(() => void server.close().closeAllConnections())

const { port } = server.address() as AddressInfo
const createNode = (name: string) => ({
  name,
  role: 'server',
  serves: true,
  address: '127.0.0.1',
  endpoint: (port: number) => ({ host: '127.0.0.1', port }),
})
const target = {
  node: createNode('api'),
  setup: { seed: 1, setup: { token: 'abc' } },
  containers: [
    { node: createNode('api'), names: ['api', 'alias'], port },
    { node: createNode('down'), names: ['down'], port: 2 },
    { node: createNode('worker'), names: ['worker'], port: undefined },
  ],
} as unknown as Target

const open = (act: (app: App) => unknown, more: Partial<TestDefinition> = {}) =>
  defineTest({ compose: 'c.yaml', actions: { act }, ...more }).protocol.clients.action!(target)

const call = async (act: (app: App) => unknown) =>
  (await open(act)).invoke({ f: 'act', value: 1 }, new AbortController().signal)

const classify = (act: (app: App) => unknown) =>
  call(act).then(
    () => 'ok',
    (error) => outcomeOfError({ safe: new Set() }, { f: 'act', value: 1 }, error).type,
  )

test('a request has its body as JSON and its own headers, and returns the parsed answer', async () => {
  const sent = await call((app) => app.post('/201', { a: 1 }, { key: Object(app.setup).token }))
  expect(sent).toEqual({ method: 'POST', body: '{"a":1}', key: 'abc' })
  expect(await call((app) => app.get(`http://api:${port}/404`))).toMatchObject({ $answer: null })
  expect(await call((app) => app.fetch('http://api/200', { method: 'PUT' }))).toEqual({
    method: 'PUT',
    body: '',
  })
})

test.each<[string, (app: App) => unknown]>([
  ['api', (app) => app.get('/echo')],
  ['alias', (app) => app.get('http://alias/echo')],
  [`api:${port}`, (app) => app.get(`http://api:${port}/echo`)],
  ['shop.test', (app) => app.get('/echo', { Host: 'shop.test' })],
  ['shop.test', (app) => app.get('/to/http://shop.test/echo', { host: 'shop.test' })],
  ['alias', (app) => app.get('/to/http://alias/echo')],
])('a request arrives with the host name %s', async (host, act) => {
  expect(await call(act)).toMatchObject({ host })
})

test('a request over TLS offers only HTTP/1.1, so that clients do not share a connection', async () => {
  let hello = ''
  const tls = createTcpServer((socket) =>
    socket.once('data', (bytes: Buffer) => {
      hello = bytes.toString('latin1')
      socket.destroy()
    }),
  )
  await once(tls.listen(0, '127.0.0.1'), 'listening')
  await classify((app) => app.get(`https://api:${(tls.address() as AddressInfo).port}/`))
  tls.close()
  // The list of ALPN has nine bytes: one name with its length.
  expect(hello).toContain('\0\x09\x08http/1.1')
})

test('a redirect cannot leave the application', async () => {
  await expect(call((app) => app.get(`/to/http://localhost:${port}/echo`))).rejects.toThrow(
    'unknown service "localhost"',
  )
})

const upload = new FormData()
upload.set('file', new Blob(['abc']), 'a.txt')

test.each<[unknown, Record<string, string>, RegExp, RegExp]>([
  [new URLSearchParams({ a: 'b c' }), {}, /x-www-form-urlencoded/, /^a=b\+c$/],
  [upload, {}, /^multipart\/form-data; boundary=/, /filename="a.txt".*abc/s],
  [new Blob(['abc'], { type: 'image/png' }), {}, /^image\/png$/, /^abc$/],
  [Buffer.from('abc'), { 'content-type': 'a/b' }, /^a\/b$/, /^abc$/],
  ['<a/>', { 'Content-Type': 'text/xml' }, /^text\/xml$/, /^<a\/>$/],
  ['abc', {}, /^application\/json$/, /^"abc"$/],
])('the body %o with the headers %j arrives as written', async (body, headers, type, sent) => {
  expect(await call((app) => app.post('/echo', body, headers))).toMatchObject({
    type: expect.stringMatching(type),
    body: expect.stringMatching(sent),
  })
})

test.each<[string, string, (app: App) => unknown]>([
  ['409', 'fail', (app) => app.post('/409')],
  ['404 for a write', 'fail', (app) => app.delete('/404')],
  ['a read and then 409', 'fail', (app) => app.get('/200').then(() => app.post('/409'))],
  ['a returned response with 409', 'fail', (app) => app.fetch('/409', { method: 'POST' })],
  ['a refused connection', 'fail', (app) => app.post('http://down/200')],
  ['its own refusal', 'fail', (app) => app.refuse('sold out')],
  ['500', 'info', (app) => app.post('/500')],
  ['408', 'info', (app) => app.post('/408')],
  ['a reset', 'info', (app) => app.post('/reset')],
  ['a redirect of a write', 'info', (app) => app.post('/303')],
  ['a followed redirect of a write', 'info', (app) => app.fetch('/303', { method: 'POST' })],
  ['a write and then 409', 'info', (app) => app.post('/200').then(() => app.post('/409'))],
  ['a write and then a read with 403', 'info', (app) => app.post('/200').then(() => app.get('/403'))],
  ['a write and then a refused connection', 'info', (app) => app.post('/200').then(() => app.get('http://down/'))],
  ['a driver and then 409', 'info', (app) => app.client ?? app.post('/409')],
  ['any other error', 'info', () => JSON.parse('<html>')],
])('an action with %s completes as %s', async (_, type, act) => {
  expect(await classify(act)).toBe(type)
})

test.each<[string, (app: App) => unknown]>([
  ['unknown service "apl"', (app) => app.get('http://apl/200')],
  ['unknown service "localhost"', (app) => app.get('http://localhost:3000/')],
  ['expected /PATH or http://SERVICE/PATH', (app) => app.get('orders')],
  ['the service worker declares no port', (app) => app.address('worker')],
  ['expected an await for each', (app) => void app.post('/409')],
  ['return the parsed body', async (app) => (await app.post<Response>('/200')).json()],
  ['expected a result that is JSON', () => globalThis],
])('a mistake in the test ends the run: %s', async (message, act) => {
  await expect(call(act)).rejects.toThrow(message)
  await expect(call(act)).rejects.toBeInstanceOf(BrokenClient)
})

test('a failed assertion becomes the result, and values that JSON lacks stay visible', async () => {
  expect(await call(() => assert.equal(1, 2))).toEqual({ $assertion: 'expected 2, found 1' })
  expect(await call(() => expect(1).toBe(2))).toHaveProperty('$assertion')
  expect(await call(() => [Number.NaN, 2n, new Set([1]), new Map([['a', 1]])])).toEqual(['NaN', '2', [1], { a: 1 }])
})

describe('the error of a query', () => {
  const ask = async (query: (app: App) => unknown, more: Partial<TestDefinition> = {}) => {
    const client = await open(() => {}, { invariants: { holds: always(query) }, ...more })
    return client.invoke({ f: 'holds', value: null }, new AbortController().signal)
  }
  const fail = (): never => {
    throw new Error('oversold')
  }

  test.each<[string, (app: App) => unknown]>([
    ['oversold', (app) => app.get('/200').then(fail)],
    ['Cannot read properties of undefined', async (app) => Object(await app.get('/200')).customer.name],
  ])('is a wrong answer if all its requests have succeeded: %s', async (message, query) => {
    // A `TypeError` may be a mistake in the test, and so only leaves the answer unjudged.
    const field = message.startsWith('Cannot') ? '$mistake' : '$assertion'
    expect(await ask(query)).toEqual({ [field]: expect.stringContaining(message) })
  })

  test('leaves no verdict if the application has refused the query, unless an outage may cause that', async () => {
    expect(await ask((app) => app.get('/409'))).toEqual({
      $mistake: expect.stringContaining('409'),
    })
    await expect(ask((app) => app.get('/429'))).rejects.toBeInstanceOf(Refused)
  })

  test.each<[string, (app: App) => unknown, Partial<TestDefinition>?]>([
    ['a reset', (app) => app.get('/reset').catch(fail)],
    ['a 503', (app) => app.get('/503').catch(fail)],
    ['a response that the query reads itself', (app) => app.fetch('/503').then(fail)],
    [
      'a driver',
      () => Promise.reject(Object.assign(new Error('oversold'), { code: 'ECONNRESET' })),
      { connect: (app) => app.address('api') },
    ],
  ])('is no answer if it may come from %s', async (_, query, more) => {
    await expect(ask(query, more)).rejects.toThrow('oversold')
  })
})

test('a client has its own connections, which may emit errors, and are closed with it', async () => {
  const end = vi.fn()
  const db = Object.assign(new EventEmitter(), { end })
  const client = await open((app) => Object(app.client).db === db, { connect: () => ({ db }) })
  expect(await client.invoke({ f: 'act', value: 1 }, new AbortController().signal)).toBe(true)
  db.emit('error', new Error('the server has gone'))
  await client.close()
  expect(end).toHaveBeenCalledOnce()
})

test('the headers of the test go with every request, unless it has its own', async () => {
  const act = async (app: App) => [await app.get('/200'), await app.get('/200', { key: 'own' })]
  const client = await open(act, { headers: (setup) => ({ key: Object(setup).token }) })
  expect(await client.invoke({ f: 'act', value: 1 }, new AbortController().signal)).toMatchObject([
    { key: 'abc' },
    { key: 'own' },
  ])
})

test('each client keeps its own cookies for each host, and begins with those of the setup', async () => {
  const { protocol } = defineTest({
    compose: 'c.yaml',
    cookies: true,
    setup: (app) => app.get('/login/admin'),
    actions: { get: { run: (app, url) => app.get(url as string) } },
  })
  const { signal } = new AbortController()
  const setup = await protocol.setUp!({ contexts: [target], seed: 1 } as never, signal)
  const getEach = async (...urls: readonly string[]) => {
    const client = await protocol.clients.action!({ ...target, setup: setup!.state! })
    const answers = []
    for (const value of urls) answers.push(await client.invoke({ f: 'get', value }, signal))
    return answers
  }
  expect(await getEach('/login/ann', 'http://alias/cookies')).toEqual(['admin=1; ann=1', 'none'])
  expect(await getEach('/cookies')).toEqual(['admin=1'])
  expect(await call((app) => app.get('/login/ann'))).toBe('none')
})

test('a query or a read that returns nothing has passed, unless it has returned a verdict before', async () => {
  const answers = [undefined, true, undefined]
  const asking = await open(() => {}, { invariants: { holds: always(() => answers.shift()) } })
  const ask = () => asking.invoke({ f: 'holds', value: null }, new AbortController().signal)
  expect([await ask(), await ask(), await ask()]).toMatchObject([{ $answer: true }, true, null])
  const client = await open(() => {}, { actions: { read: { run: () => {}, readOnly: true } } })
  expect(await client.invoke({ f: 'read', value: 1 }, new AbortController().signal)).toMatchObject({
    $answer: null,
    hasNoResult: true,
  })
})

const judgeQuery = async (query: (app: App) => unknown) => {
  const invariant = always(query)
  const client = await open(() => {}, { invariants: { holds: invariant } })
  const answer = await client.invoke({ f: 'holds', value: null }, new AbortController().signal)
  return (await run(invariant, () => ({ act: () => {}, query: () => answer }))).outcome
}

type Echo = { readonly method: string; readonly okk?: boolean }

test.each<[string, (echo: Echo) => unknown, string]>([
  ['asserts', ({ method }) => assert.equal(method, 'GET'), 'valid'],
  ['throws', ({ method }) => (method === '' ? assert.fail(new Error('none')) : undefined), 'valid'],
  ['reads a mistyped field', ({ okk }) => okk, 'unknown'],
  ['lacks its return', ({ method }) => void (method === 'GET'), 'unknown'],
])('a query that returns nothing and %s gives its verdict', async (_, judge, outcome) => {
  expect(await judgeQuery(async (app) => judge(await app.get<Echo>('/200')))).toBe(outcome)
  const fetching = async (app: App) => {
    const response = await app.fetch('/200')
    assert(response.ok)
    return judge((await response.json()) as Echo)
  }
  expect(await judgeQuery(fetching)).toBe(outcome)
})

test.each<[string, (app: App) => unknown, string]>([
  ['asserts a status', async (app) => assert((await app.fetch('/200')).ok), 'valid'],
  ['limits a list', async (app) => assert(!((await app.get<[]>('/id')).length > 5000)), 'valid'],
  ['reads a mistyped field of a driver', (app) => Object(app.client).okk, 'unknown'],
])('a query that returns nothing and %s gives its verdict', async (_, query, outcome) => {
  expect(await judgeQuery(query)).toBe(outcome)
})

test('a 64-bit ID keeps its digits', async () => {
  expect(await call((app) => app.get('/id'))).toEqual([
    '1234567890123456789',
    '1234567890123456789',
    Number('0.12345678901234567'),
    12,
  ])
})

test('the random values of an action depend only on the seed', async () => {
  const draw = () => call(({ random }) => [random.float(), random.float()])
  expect(await draw()).toEqual(await draw())
})

describe('a query that gets 404', () => {
  const judgeQuery = async (query: (app: App) => Promise<unknown>, act: (app: App) => unknown = () => null) => {
    const { invoke } = await open(act, { invariants: { it: always(query, (value) => value !== 'wrong') } })
    const { signal } = new AbortController()
    await invoke({ f: 'act', value: 1 }, signal)
    const answer = await invoke({ f: 'it', value: null }, signal)
    const { outcome, reasons } = await run(
      always(query, (value) => value !== 'wrong'),
      () => ({ act: () => 1, query: () => answer }),
    )
    return [outcome, ...reasons.map(({ message }) => message)].join(': ')
  }
  const list = (path: string) => async (app: App) => (await app.get(path)) ?? []

  test('has tested nothing, even if a write has that route', async () => {
    expect(await judgeQuery(list('/item'), (app) => app.post('/item'))).toMatch(
      /^unknown: .*has only ever got 404, as for GET \/item/,
    )
  })

  test('counts if its URL was deleted, or if another of its requests succeeds', async () => {
    expect(await judgeQuery(list('/item'), (app) => app.delete('/item'))).toBe('valid')
    expect(await judgeQuery(async (app) => [await app.get('/item'), await app.get('/200')])).toBe('valid')
  })
})
