/** The client against servers that answer, hang up or hang, on loopback: what it then claims. */

import type { Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { defaultsOf } from '../../../harness/define.ts'
import { DefiniteError, Refused, type RegisterCall } from '../../../harness/index.ts'
import { clusterOf, failureOf, Loopback } from '../../../harness/testing/loopback.ts'
import { type Behaviour, listenScripted, says } from '../testing/scripted-server.ts'
import { openRegister } from './clients.ts'
import { type ServerContext, serverOptions } from './options.ts'

const write: RegisterCall = { f: 'write', key: 1, value: 5 }

describe("Redis' client", () => {
  it('claims nothing about a command in flight when its connection closes, nor repeats it', async () => {
    const { context, commands } = await serve({ set: (socket) => socket.destroy() })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    expect(commands.filter((command) => command === 'set')).toHaveLength(1)
    await client.close()
  })

  it('knows that a command given to a closed connection was not sent', async () => {
    const { context, commands } = await serve({ get: (socket) => socket.destroy() })
    const client = await openRegister(context)
    await failureOf(client, { f: 'read', key: 1, value: null })
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    expect(commands).not.toContain('set')
    await client.close()
  })

  it('claims nothing about a command that is aborted, and lets its connection go', async () => {
    const { context, sockets } = await serve({ set: () => {} })
    const client = await openRegister(context)
    const abort = new AbortController()
    setTimeout(() => abort.abort(), 50)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    await expect.poll(() => [...sockets].filter((socket) => !socket.destroyed)).toHaveLength(0)
  })

  it('sends nothing when it is aborted before', async () => {
    const { context, commands } = await serve({})
    const client = await openRegister(context)
    expect(await failureOf(client, write, AbortSignal.abort())).toBeInstanceOf(DefiniteError)
    expect(commands).not.toContain('set')
    await client.close()
  })

  it('takes a refusal as definite', async () => {
    const { context } = await serve({ set: says("-READONLY You can't write\r\n") })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it.each([
    ['too few replicas acknowledged', ':1\r\n'],
    // The write is done; that the server is a replica by now does not undo it.
    ['the server refuses to wait', '-READONLY You are a replica\r\n'],
  ])('claims nothing about a write when %s', async (_, reply) => {
    const { context } = await serve({ set: says('+OK\r\n'), wait: says(reply) }, { wait: 2 })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('tells what a failed compare-and-set saw', async () => {
    const { context } = await serve({ eval: says('*2\r\n:0\r\n$1\r\n7\r\n') })
    const client = await openRegister(context)
    const error = await failureOf(client, { f: 'cas', key: 1, value: [5, 6] })
    expect(error).toBeInstanceOf(Refused)
    expect((error as Refused).value).toEqual([5, 6, 7])
    await client.close()
  })

  it('does not open when the server that Sentinel names is a replica, or silent', async () => {
    const replica = await serve({ info: says('$12\r\nrole:slave\r\n\r\n') })
    await expect(openRegister(replica.context)).rejects.toThrow()
    await loopback.stop()
    const silent = await serve({ info: () => {} })
    await expect(openRegister(silent.context)).rejects.toThrow('no answer in')
  })
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

interface Served {
  readonly context: ServerContext
  /** The names of the commands that came, in order. */
  readonly commands: readonly string[]
  readonly sockets: ReadonlySet<Socket>
}

/** One server that is Sentinel and primary at once, with a behaviour of its own for some commands. */
const serve = async (
  behaviour: Behaviour,
  options: Partial<ServerContext['options']> = {},
): Promise<Served> => {
  const { port, commands } = await listenScripted(loopback, { ...defaults, ...behaviour })
  const endpoint = (): { host: string; port: number } => ({ host: '127.0.0.1', port })
  const node = { name: 'r1', role: 'server', serves: true, address: '198.18.0.10', endpoint }
  const cluster = clusterOf([node, { ...node, name: 's1', role: 'sentinel', serves: false }])
  const all = { ...defaultsOf(serverOptions), ...options }
  return { context: { cluster, node, options: all }, commands, sockets: loopback.sockets }
}

const defaults: Behaviour = {
  sentinel: says('*2\r\n$11\r\n198.18.0.10\r\n$4\r\n6379\r\n'),
  info: says('$13\r\nrole:master\r\n\r\n'),
}
