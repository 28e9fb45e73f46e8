/** Checks which outcome the client reports when a fake server responds, disconnects or hangs. */
import { createServer, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { type ClientContext, DefiniteError, Refused, type RegisterCall } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import { clients } from './clients.ts'
import { FrameSplitter, JuteReader, JuteWriter, opcodes } from './protocol.ts'

const never = new AbortController().signal
const read: RegisterCall = { f: 'read', key: 1, value: null }
const write: RegisterCall = { f: 'write', key: 1, value: 5 }
const compareAndSet: RegisterCall = { f: 'cas', key: 1, value: [5, 6] }
const { create, getData, setData, sync } = opcodes

describe("ZooKeeper's client", () => {
  it('reports a request as indefinite when the connection breaks, and does not retry it', async () => {
    const { context, requests } = await serve((_, socket) => socket.destroy())
    const client = await clients.register(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    expect(requests).toEqual([setData])
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    expect(requests).toHaveLength(1)
    await client.close()
  })

  it('reports a request that is aborted in flight as indefinite', async () => {
    const abort = new AbortController()
    const { context, requests } = await serve(() => abort.abort())
    const client = await clients.register(context)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    expect(requests).toHaveLength(1)
    await client.close()
  })

  it('tries to create a missing register, and writes again if another client created it first', async () => {
    const { context, requests } = await serve(answering(-101, -110, stat(1)))
    const client = await clients.register(context)
    expect(await client.invoke(write, never)).toBe(5)
    expect(requests).toEqual([setData, create, setData])
    await client.close()
  })

  it('syncs before a read, unless reads are plain', async () => {
    const { context, requests } = await serve(answering(0, -101, -101))
    const synced = await clients.register(context)
    expect(await synced.invoke(read, never)).toBeNull()
    expect(requests).toEqual([sync, getData])
    await synced.close()
    const plain = await clients.register({ ...context, options: { reads: 'plain' } })
    expect(await plain.invoke(read, never)).toBeNull()
    expect(requests.slice(2)).toEqual([opcodes.closeSession, getData])
    await plain.close()
  })

  it('reports the actual value when a compare-and-set fails, and writes nothing', async () => {
    const { context, requests } = await serve(answering(0, znode('7', 3)))
    const client = await clients.register(context)
    const error = await failureOf(client, compareAndSet)
    expect(error).toBeInstanceOf(Refused)
    expect((error as Refused).value).toEqual([5, 6, 7])
    expect(requests).toEqual([sync, getData])
    await client.close()
  })

  it('reports a definite failure when a compare-and-set loses a race', async () => {
    const { context } = await serve(answering(0, znode('5', 3), -103))
    const client = await clients.register(context)
    expect(await failureOf(client, compareAndSet)).toEqual(new DefiniteError('bad version'))
    await client.close()
  })

  it('reports an indefinite error when responses arrive out of order', async () => {
    const { context } = await serve(({ xid }, socket) => socket.write(answer(xid + 1, 0)))
    const client = await clients.register(context)
    const error = await failureOf(client, write)
    expect(error).not.toBeInstanceOf(DefiniteError)
    expect(String(error)).toContain('out of turn')
    await client.close()
  })

  it('fails definitely when the server hangs in the handshake or the connection is refused', async () => {
    const { context } = await serve(() => {}, 'silent')
    const fail = async () => String(await failureOf(await clients.register(context), write))
    expect(await fail()).toBe('DefiniteError: no session in 1000 ms')
    await loopback.stop()
    expect(await fail()).toMatch(/^DefiniteError: .*ECONNREFUSED/)
  })
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

interface Request {
  readonly xid: number
  readonly operation: number
}

const answer = (xid: number, code: number, body = new JuteWriter()): Buffer => {
  const head = new JuteWriter().int(xid).long(0n).int(code).frame().subarray(4)
  const all = Buffer.concat([head, body.frame().subarray(4)])
  return new JuteWriter().bytes(all).frame().subarray(4)
}

/** A znode's stat, as setData returns it. */
const stat = (version: number, before = new JuteWriter()): JuteWriter =>
  before.long(1n).long(1n).long(1n).long(1n).int(version)

/** A znode's data and stat, as getData returns them. */
const znode = (text: string, version: number): JuteWriter => stat(version, new JuteWriter().text(text))

/** Answers requests in order. A number is a result code (0 for success), and a Writer is the body of a success. */
const answering = (...answers: readonly (number | JuteWriter)[]) => {
  const left = [...answers]
  return ({ xid, operation }: Request, socket: Socket): void => {
    if (operation === opcodes.closeSession) return
    const next = left.shift()!
    socket.write(typeof next === 'number' ? answer(xid, next) : answer(xid, 0, next))
  }
}

/** Starts a fake server that passes every request to `behaviour`. A `silent` server never grants a session. */
const serve = async (
  behaviour: (request: Request, socket: Socket) => void,
  greeting: 'welcome' | 'silent' = 'welcome',
): Promise<{ readonly context: ClientContext; readonly requests: readonly number[] }> => {
  const requests: number[] = []
  const server = createServer((socket) => {
    const frames = new FrameSplitter()
    let greeted = false
    socket.on('data', (chunk: Buffer) => {
      for (const message of frames.take(chunk)) {
        if (!greeted) {
          greeted = true
          const session = new JuteWriter().int(0).int(10_000).long(1n).bytes(Buffer.alloc(16))
          if (greeting === 'welcome') socket.write(session.bool(false).frame())
          continue
        }
        const fields = new JuteReader(message)
        const request = { xid: fields.int(), operation: fields.int() }
        requests.push(request.operation)
        behaviour(request, socket)
      }
    })
  })
  const port = await loopback.listen(server)
  return { context: createLoopbackContext(port, { reads: 'sync' }), requests }
}
