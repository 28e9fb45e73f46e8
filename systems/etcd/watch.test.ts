/** Tests the watch client against a fake gateway that streams scripted messages. */
import { createServer, type ServerResponse } from 'node:http'
import { afterEach, describe, expect, it } from 'vitest'
import type { Client, WatchCall } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import { toBase64 } from './gateway.ts'
import { openWatch } from './watch.ts'

const never = new AbortController().signal
const loopback = new Loopback()
afterEach(() => loopback.stop())

const header = (revision: number) => ({ header: { revision: String(revision) } })
const event = (revision: number, name: string, value?: number) => ({
  ...(value === undefined ? { type: 'DELETE' } : {}),
  kv: {
    key: toBase64(`watch/${name}`),
    mod_revision: String(revision),
    ...(value === undefined ? {} : { value: toBase64(String(value)) }),
  },
})

/** Returns a client, the bodies of its requests, and the server's open response streams. */
const serve = async (
  ...messages: readonly object[]
): Promise<{
  readonly client: Client<WatchCall>
  readonly requests: readonly string[]
  readonly answers: readonly ServerResponse[]
}> => {
  const requests: string[] = []
  const answers: ServerResponse[] = []
  const server = createServer((request, response) => {
    answers.push(response)
    request.on('data', (chunk: Buffer) => requests.push(chunk.toString()))
    request.on('end', () => {
      for (const result of messages) response.write(`${JSON.stringify({ result })}\n`)
    })
  })
  const client = await openWatch(createLoopbackContext(await loopback.listen(server)))
  return { client, requests, answers }
}

const open = (from: number | null): WatchCall => ({ f: 'watch', value: { from, forMs: 50 } })
const follow: WatchCall = { f: 'watch', value: { forMs: 50 } }

describe('a watch of etcd', () => {
  it('groups the events of each message by revision, and starts after the revision of its creation', async () => {
    const { client, requests } = await serve(
      { ...header(6), watch_id: '-1' },
      { ...header(6), created: true },
      { ...header(8), events: [event(7, 'a', 1), event(7, 'b'), event(8, 'a', 2)] },
      { ...header(8), events: [event(8, 'b', 3)] },
      header(9),
    )
    expect(await client.invoke(open(null), never)).toEqual({
      start: 7,
      from: 7,
      forMs: 50,
      notices: [
        [
          7,
          [
            ['a', 1],
            ['b', null],
          ],
        ],
        [8, [['a', 2]]],
        [8, [['b', 3]]],
        [9],
      ],
    })
    expect(await client.invoke(follow, never)).toEqual({
      start: 7,
      from: 10,
      forMs: 50,
      notices: [],
    })
    expect(JSON.parse(requests[0]!)).not.toHaveProperty('create_request.start_revision')
    await client.close()
  })

  it('ends when etcd has compacted its start revision', async () => {
    const compacted = { ...header(9), canceled: true, compact_revision: '5' }
    const { client, requests } = await serve({ ...header(9), created: true }, compacted)
    const value = await client.invoke(open(3), never)
    expect(value).toEqual({ start: 3, from: 3, forMs: 50, notices: [], compacted: 5 })
    expect(JSON.parse(requests[0]!)).toMatchObject({ create_request: { start_revision: '3' } })
    await client.close()
  })

  it('returns the events that arrived before the connection broke, and then fails', async () => {
    const { client, answers } = await serve(
      { ...header(1), created: true },
      { ...header(2), events: [event(2, 'a', 1)] },
    )
    expect(await client.invoke(open(2), never)).toMatchObject({ notices: [[2, [['a', 1]]]] })
    answers[0]!.destroy()
    expect(await failureOf(client, follow)).toBeInstanceOf(Error)
    await client.close()
  })

  it('asks etcd 3.3 at the path of its beta API', async () => {
    const server = createServer(({ url }, response) =>
      response.write(url === '/v3beta/watch' ? '{"result":{"created":true}}\n' : '404 page not found\n'),
    )
    const context = createLoopbackContext(await loopback.listen(server))
    const client = await openWatch({ ...context, node: { ...context.node, version: '3.3.25' } })
    expect(await client.invoke(open(2), never)).toMatchObject({ start: 2 })
    await client.close()
  })

  it('fails if the client polls it before opening it', async () => {
    const { client } = await serve()
    expect(String(await failureOf(client, follow))).toContain('no watch is open')
    await client.close()
  })
})
