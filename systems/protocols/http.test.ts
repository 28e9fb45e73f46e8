/** Tests the REST client against fake servers that follow the protocol, reject requests, or send garbage. */
import { createServer, type RequestListener } from 'node:http'
import { afterEach, describe, expect, test } from 'vitest'
import { type Call, DefiniteError, MalformedAnswer, Refused, type Target } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import http from './http.ts'

const loopback = new Loopback()
afterEach(() => loopback.stop())
const never = new AbortController().signal

const targetOf = async (answer: RequestListener, argument = ''): Promise<Target> => {
  const port = await loopback.listen(createServer(answer))
  return { ...createLoopbackContext(port), environment: {}, command: [], argument }
}

/** A server that implements the REST protocol under a path prefix. */
const fakeRestServer = (prefix: string): RequestListener => {
  const registers = new Map<string, number>()
  const elements = new Set<number>()
  return async (request, response) => {
    const path = request.url!.slice(prefix.length)
    const chunks = await request.toArray()
    const body = Buffer.concat(chunks).toString()
    const answer = (status: number, value?: unknown): void => {
      response.writeHead(status).end(value === undefined ? '' : JSON.stringify(value))
    }
    if (!request.url!.startsWith(prefix)) return answer(400)
    if (path === '/set') return answer(200, [...elements])
    if (path.startsWith('/set/')) {
      elements.add(Number(path.slice(5)))
      return answer(204)
    }
    const held = registers.get(path)
    switch (request.method) {
      case 'GET':
        return held === undefined ? answer(404) : answer(200, held)
      case 'PUT':
        registers.set(path, JSON.parse(body))
        return answer(204)
      default: {
        const { from, to } = JSON.parse(body)
        if (held !== from) return answer(409, held ?? null)
        registers.set(path, to)
        return answer(200)
      }
    }
  }
}

describe('the REST client', () => {
  test('supports registers and sets under a prefix, and reports the actual value of a failed compare-and-set', async () => {
    const target = await targetOf(fakeRestServer('/api/v1'), '/api/v1/')
    await http.ready(target, never)
    const register = await http.clients.register(target)
    const invoke = (call: Call) => register.invoke(call as never, never)
    expect(await invoke({ f: 'read', key: 1, value: null })).toBeNull()
    expect(await invoke({ f: 'write', key: 1, value: 5 })).toBe(5)
    expect(await invoke({ f: 'cas', key: 1, value: [5, 6] })).toEqual([5, 6])
    const refusal = await failureOf(register, { f: 'cas', key: 1, value: [5, 7] })
    expect((refusal as Refused).value).toEqual([5, 7, 6])
    expect(await invoke({ f: 'read', key: 1, value: null })).toBe(6)
    const set = await http.clients.set(target)
    for (const value of [3, 14]) await set.invoke({ f: 'add', value }, never)
    expect(await set.invoke({ f: 'read', value: null }, never)).toEqual([3, 14])
    await Promise.all([register.close(), set.close()])
  })

  test.each([
    [400, 'fail'],
    [404, 'fail'],
    [429, 'fail'],
    [408, 'info'],
    [500, 'info'],
    [503, 'info'],
    [302, 'info'],
  ])('reports a write with status %i as %s', async (status, outcome) => {
    const target = await targetOf((_, response) => void response.writeHead(status).end('no'))
    const client = await http.clients.register(target)
    const error = await failureOf(client, { f: 'write', key: 1, value: 5 })
    expect(error instanceof DefiniteError).toBe(outcome === 'fail')
    await client.close()
  })

  test('reports a write as indefinite if the connection breaks, and as failed if it never connects', async () => {
    const target = await targetOf((request) => request.socket.destroy())
    const client = await http.clients.register(target)
    expect(await failureOf(client, { f: 'write', key: 1, value: 5 })).not.toBeInstanceOf(DefiniteError)
    await client.close()
    await loopback.stop()
    const closed = await http.clients.register(target)
    expect(await failureOf(closed, { f: 'write', key: 1, value: 5 })).toBeInstanceOf(DefiniteError)
    await closed.close()
  })

  test.each(['not JSON', '"5"', '1.5', '{"value": 5}'])('the body %j is a malformed answer', async (body) => {
    const target = await targetOf((_, response) => void response.end(body))
    const client = await http.clients.register(target)
    const error = await failureOf(client, { f: 'read', key: 1, value: null })
    expect(error).toBeInstanceOf(MalformedAnswer)
    await client.close()
  })

  test.each([
    ['an error status', 'HTTP/1.1 500 Oops\r\ncontent-length: 7\r\n\r\nrubbish', false],
    ['a body that is shorter than its length', 'HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n[1,', false],
    ['a cut body without a length', 'HTTP/1.0 200 OK\r\n\r\n[1,', false],
    ['a cut header', 'HTTP/1.1 200 OK\r\ncontent-le', false],
    ['text without a length', 'HTTP/1.0 200 OK\r\n\r\nrubbish', true],
    ['something other than HTTP', 'rubbish\r\n', true],
  ])('reports only complete, invalid responses as malformed: %s', async (_, bytes, isMalformed) => {
    const client = await http.clients.set(await targetOf(({ socket }) => void socket.end(bytes)))
    const error = await failureOf(client, { f: 'read', value: null })
    expect(error).toBeInstanceOf(Error)
    expect(error instanceof MalformedAnswer).toBe(isMalformed)
    await client.close()
  })

  test('reports a 409 without a value as a definite failure', async () => {
    const target = await targetOf((_, response) => void response.writeHead(409).end('conflict'))
    const client = await http.clients.register(target)
    const error = await failureOf(client, { f: 'cas', key: 1, value: [1, 2] })
    expect(error).toBeInstanceOf(DefiniteError)
    expect(error).not.toBeInstanceOf(Refused)
    await client.close()
  })
})

test('the next client of a session sends the token of the last answer', async () => {
  const tokens: unknown[] = []
  const target = await targetOf((request, response) => {
    tokens.push(request.headers['session-token'])
    response.writeHead(404, { 'Session-Token': `n1=${tokens.length}` }).end()
  })
  const session = new Map()
  for (const own of [session, session, new Map(), session]) {
    const client = await http.clients.register({ ...target, session: own })
    await client.invoke({ f: 'read', key: 1, value: null }, never)
    await client.close()
  }
  expect(tokens).toEqual([undefined, 'n1=1', undefined, 'n1=2'])
})
