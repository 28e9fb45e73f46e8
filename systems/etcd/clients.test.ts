/** Checks which outcome the client reports when a fake server responds, disconnects or hangs. */
import { createServer, type RequestListener } from 'node:http'
import { afterEach, describe, expect, it } from 'vitest'
import { type ClientContext, DefiniteError, Refused, type RegisterCall } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import { openRegister, openSet } from './clients.ts'
import { openCommands } from './commands.ts'
import { toBase64 } from './gateway.ts'

const never = new AbortController().signal
const write: RegisterCall = { f: 'write', key: 1, value: 5 }

describe("etcd's client", () => {
  it('reports a request as indefinite when the connection breaks, and does not retry it', async () => {
    const { context, requests } = await serve((_, response) => response.destroy())
    const client = await openRegister(context)
    const error = await failureOf(client, write)
    expect(error).not.toBeInstanceOf(DefiniteError)
    expect(requests).toHaveLength(1)
    await client.close()
  })

  it('reports a request that is aborted in flight as indefinite', async () => {
    const abort = new AbortController()
    const { context, requests } = await serve(() => abort.abort())
    const client = await openRegister(context)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    expect(requests).toHaveLength(1)
    await client.close()
  })

  it('reports a definite failure when the connection is refused', async () => {
    const { context } = await serve(() => {})
    await loopback.stop()
    const client = await openRegister(context)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('reports a rejection before the Raft proposal as definite', async () => {
    const { context } = await serve(answer({ error: 'etcdserver: too many requests' }, 429))
    const client = await openRegister(context)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('treats a missing succeeded field as a failed compare-and-set, and reports the actual value', async () => {
    const kvs = [{ key: toBase64('register/1'), value: toBase64('7') }]
    const { context } = await serve(answer({ header: {}, responses: [{ response_range: { header: {}, kvs } }] }))
    const client = await openRegister(context)
    const error = await failureOf(client, { f: 'cas', key: 1, value: [5, 6] })
    expect(error).toBeInstanceOf(Refused)
    expect((error as Refused).value).toEqual([5, 6, 7])
    await client.close()
  })

  it.each([
    ['linearizable', false],
    ['serializable', true],
  ])('asks for %s reads', async (reads, serializable) => {
    const { context, requests } = await serve(answer({ header: {} }))
    const client = await openSet({ ...context, options: { reads } })
    expect(await client.invoke({ f: 'read', value: null }, never)).toEqual([])
    expect(JSON.parse(requests[0]!)).toMatchObject({ serializable, keys_only: true })
    await client.close()
  })
})

describe('a raw etcd request from a plan file', () => {
  it('has keys and values as plain text, and can be sent several times', async () => {
    const { context, requests } = await serve(
      answer({ kvs: [{ key: toBase64('a'), value: toBase64('1'), lease: '7' }] }),
    )
    const client = await openCommands(context)
    const send = { to: 'kv/range', body: { key: 'a' }, times: 2 }
    expect(await client.invoke({ f: 'command', value: { send } }, never)).toEqual({
      send,
      answer: { kvs: [{ key: 'a', value: '1', lease: '7' }] },
    })
    expect(requests).toEqual(Array(2).fill(JSON.stringify({ key: toBase64('a') })))
    await client.close()
  })
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

/** Starts a fake server that records the request bodies. */
const serve = async (
  listener: RequestListener,
): Promise<{ readonly context: ClientContext; readonly requests: readonly string[] }> => {
  const requests: string[] = []
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      requests.push(Buffer.concat(chunks).toString())
      listener(request, response)
    })
  })
  const port = await loopback.listen(server)
  return { context: createLoopbackContext(port), requests }
}

const answer =
  (body: object, status = 200): RequestListener =>
  (_, response) =>
    response.writeHead(status).end(JSON.stringify(body))
