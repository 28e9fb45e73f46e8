/** Checks which outcome the client reports when a fake server responds, disconnects or hangs. */

import { createServer, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { type ClientContext, DefiniteError, type RegisterCall } from '../../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../../harness/testing/loopback.ts'
import { Connection } from './connection.ts'
import { clients } from './index.ts'

const write: RegisterCall = { f: 'write', key: 1, value: 5 }

describe("PostgreSQL's client", () => {
  it('reports a statement as indefinite when the connection breaks, and does not retry it', async () => {
    const { context, statements } = await serve((socket) => socket.destroy())
    const client = await clients.register(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    expect(statements).toHaveLength(1)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    expect(statements).toHaveLength(1)
    await client.close()
  })

  it('reports a statement that is aborted in flight as indefinite', async () => {
    const abort = new AbortController()
    const { context, statements } = await serve(() => abort.abort())
    const client = await clients.register(context)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    expect(statements).toHaveLength(1)
    await client.close()
  })

  it('sends nothing if the signal is already aborted', async () => {
    const { context, statements } = await serve(() => {})
    const client = await clients.register(context)
    expect(await failureOf(client, write, AbortSignal.abort())).toBeInstanceOf(DefiniteError)
    expect(statements).toHaveLength(0)
    await client.close()
  })

  it('reports a rejected statement as a definite failure', async () => {
    const refusal = ['SERROR', 'VERROR', 'C53100', 'MNo space left on device', '']
    const { context } = await serve((socket) =>
      socket.write(Buffer.concat([message('E', `${refusal.join('\0')}\0`), idle])),
    )
    const client = await clients.register(context)
    expect(await failureOf(client, write)).toEqual(new DefiniteError('53100: No space left on device'))
    await client.close()
  })

  it('reports a commit that may not have been replicated as indefinite', async () => {
    const warning = ['SWARNING', 'VWARNING', 'C01000', 'Mcanceling wait', `D${UNREPLICATED}`, '']
    const done = Buffer.concat([
      message('1', ''),
      message('2', ''),
      message('n', ''),
      message('N', `${warning.join('\0')}\0`),
      message('C', 'INSERT 0 1\0'),
      idle,
    ])
    const { context } = await serve((socket) => socket.write(done))
    const client = await clients.register(context)
    const failure = await failureOf(client, write)
    expect(failure).toEqual(new Error(UNREPLICATED))
    expect(failure).not.toBeInstanceOf(DefiniteError)
    await client.close()
    const careless = await Connection.open(context.node, { warnings: 'ignored' })
    await careless.run({ name: 'any', text: 'INSERT' })
    careless.close()
  })

  it('reports a definite failure when the server answers COMMIT with ROLLBACK', async () => {
    const { context } = await serve((socket) => socket.write(Buffer.concat([message('C', 'ROLLBACK\0'), idle])))
    const connection = await Connection.open(context.node)
    await expect(connection.commit()).rejects.toBeInstanceOf(DefiniteError)
    connection.close()
  })

  it('fails to open when the server hangs or the connection is refused', async () => {
    const { context } = await serve(() => {}, 'silent')
    await expect(clients.register(context)).rejects.toThrow('timeout expired')
    await loopback.stop()
    await expect(clients.register(context)).rejects.toThrow('ECONNREFUSED')
  })
})

/** The detail of PostgreSQL's warning, syncrep.c. */
const UNREPLICATED = 'The transaction has already committed locally, but might not have been replicated to the standby.'

const loopback = new Loopback()
afterEach(() => loopback.stop())

/** A message of PostgreSQL's protocol: type, length, body. */
const message = (type: string, body: string): Buffer => {
  const head = Buffer.alloc(5)
  head.write(type)
  head.writeInt32BE(body.length + 4, 1)
  return Buffer.concat([head, Buffer.from(body)])
}
const authenticated = message('R', '\0\0\0\0')
const idle = message('Z', 'I')

/** Starts a fake server that calls `behaviour` for every statement. A `silent` server never completes the handshake. */
const serve = async (
  behaviour: (socket: Socket) => void,
  greeting: 'welcome' | 'silent' = 'welcome',
): Promise<{ readonly context: ClientContext; readonly statements: readonly Buffer[] }> => {
  const statements: Buffer[] = []
  const server = createServer((socket) => {
    socket.once('data', () => {
      if (greeting === 'welcome') socket.write(Buffer.concat([authenticated, idle]))
      socket.on('data', (data: Buffer) => {
        if (data[0] === 'X'.charCodeAt(0)) return
        statements.push(data)
        behaviour(socket)
      })
    })
  })
  const port = await loopback.listen(server)
  return { context: createLoopbackContext(port), statements }
}
