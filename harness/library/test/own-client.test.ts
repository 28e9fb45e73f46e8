/** A team's own client in the steps of a visit, against a real HTTP server. */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import type { StepInput } from '../../../checkers/data-types/invariants/visits/orders.ts'
import type { Target } from '../../plugin/protocol.ts'
import { atomic, defineTest, type Step } from './index.ts'

const received: string[] = []
beforeEach(() => void received.splice(0))

/** Answers `/STATUS` with that status. */
const server = createServer(async (incoming, response) => {
  const { method, url = '', headers } = incoming
  const body = await text(incoming)
  received.push([method, headers.host + url, headers['idempotency-key'], body].filter(Boolean).join(' '))
  if (url === '/reset') incoming.socket.destroy()
  else response.writeHead(Number.parseInt(url.slice(1), 10), { 'set-cookie': 'a=1' }).end(headers.cookie ?? 'fine')
})
await once(server.listen(0, '127.0.0.1'), 'listening')
afterAll(() => void server.close().closeAllConnections())

const { port } = server.address() as AddressInfo
const node = {
  name: 'api',
  serves: true,
  endpoint: (given: number) => ({ host: '127.0.0.1', port: given === 3000 ? port : 2 }),
}
const target = { node, containers: [{ node, names: ['api'], port: 3000 }] } as unknown as Target

/** Returns a function that calls the step, and gives its answer or its error. */
const open = async (step: Step) => {
  const invariants = { atomic: atomic() }
  const { protocol } = defineTest({ compose: 'c.yaml', visit: { step }, reads: { none: () => 1 }, invariants })
  const { signal } = new AbortController()
  const { state } = (await protocol.setUp!({ contexts: [target], seed: 1 } as never, signal))!
  const client = await protocol.clients.action!({ ...target, setup: state! })
  return (value: StepInput = null) =>
    client.invoke({ f: 'step', value }, signal).catch((error) => (error.value ? { refused: error.value } : `${error}`))
}

type Send = (url: string, method?: string, key?: string) => Promise<{ status: number; body: string }>

const describeKey = (key?: string) => ({
  headers: key ? { 'idempotency-key': key } : {},
  ...(key && { body: `{"idempotencyKey":"${key}"}` }),
})

/** A client may keep `fetch` when it is loaded, and may have an agent of its own. */
const [keptFetch, agent] = [fetch, new Agent({ keepAlive: true })]
afterAll(() => agent.destroy())

const clients: Record<string, Send> = {
  async fetch(url, method = 'POST', key) {
    const response = await keptFetch(url, { method, ...describeKey(key) })
    return { status: response.status, body: await response.text() }
  },
  async 'node:http'(url, method = 'POST', key) {
    const { headers, body } = describeKey(key)
    const [response] = await once(request(url, { method, headers, agent }).end(body), 'response')
    return { status: response.statusCode, body: await text(response) }
  },
}

describe.each(Object.entries(clients))('a client that uses %s', (_, send) => {
  const call = async (path: string, method?: string, key?: string): Promise<string> => {
    const { status, body } = await send(`http://api:3000/${path}`, method, key)
    if (status >= 400) throw new Error('failed')
    return body
  }
  const callEach = (...paths: readonly string[]) =>
    open(async () => {
      for (const path of paths) await call(path)
    })

  test('reaches a service by its name, and gets no cookies from schism', async () => {
    const invoke = await open(async () => [await call('201'), await call('200', 'GET')])
    expect(await invoke()).toEqual({ status: 201, body: ['fine', 'fine'] })
    expect(received).toEqual(['POST api:3000/201', 'GET api:3000/200'])
  })

  test('still reaches an address, also outside a step', async () => {
    const direct = () => send(`http://127.0.0.1:${port}/200`)
    expect([await direct(), await (await open(direct))()]).toMatchObject([{ status: 200 }, { body: { status: 200 } }])
  })

  test.each([
    [['409'], { refused: { status: 409, body: 'failed' } }],
    [['500'], 'Error: 500 (failed)'],
    [['201', '200'], { status: 200, body: null, $earlierWrites: 1 }],
    [['201', '409'], { refused: { status: 409, body: 'failed', $earlierWrites: 1 } }],
    [['201', '201', '503'], 'Error: 503 to write 3 (failed)'],
    [['201', 'reset'], expect.stringMatching(/^Error: no answer to write 2 \(/)],
  ])('has after the answers %j the outcome %j', async (paths, outcome) =>
    expect(await (await callEach(...paths))()).toEqual(outcome),
  )

  test('has an unknown outcome if its retry is refused', async () =>
    expect(await (await open(() => call('503').catch(() => call('409'))))()).toBe('Error: 409 (failed)'))

  test('is held before its second write while another call acts, even if it sends both at once', async () => {
    let calls = 0
    const invoke = await open(() => Promise.all([call(`201?${++calls}`), call(`202?${calls}`)]))
    expect(await invoke({ part: { id: 0, until: 1 } })).toEqual({})
    await invoke()
    expect(await invoke({ part: { id: 0 } })).toMatchObject({ status: 202, body: ['fine', 'fine'] })
    expect(received.map((line) => line.slice(-5))).toEqual(['201?1', '201?2', '202?2', '202?1'])
  })

  test('sends the key that schism has chosen, also in its own retry', async () => {
    let calls = 0
    const invoke = await open(async () => {
      const key = `k${++calls}`
      await call('503', 'POST', key).catch(() => call(`201?idempotency_key=${key}`, 'POST', key))
    })
    expect(await invoke()).toMatchObject({ $hasIdempotencyKey: true })
    await invoke({ key: 'same' })
    await invoke({ key: 'new' })
    expect(received.map((line) => line.match(/\b[a-z]\d\b/g)!.join())).toEqual(
      ['k1', 'k1', 'l4'].flatMap((key) => [`${key},${key}`, `${key},${key},${key}`]),
    )
  })

  test('is told if it forgets to wait for an answer', async () => {
    const sent: Promise<string>[] = []
    expect(await (await open(() => void sent.push(call('201'))))()).toContain('expected an await')
    await sent[0]
  })
})
