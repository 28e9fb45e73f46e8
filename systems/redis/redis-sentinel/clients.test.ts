/** Checks which outcome the client reports when a fake server responds, disconnects or hangs. */

import { getEventListeners } from 'node:events'
import type { Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { collectDefaults } from '../../../harness/base/define.ts'
import { DefiniteError, Refused, type RegisterCall } from '../../../harness/index.ts'
import { failureOf, Loopback, makeStubCluster } from '../../../harness/testing/loopback.ts'
import { type CommandHandlers, replyWith, startScriptedServer } from '../testing/scripted-server.ts'
import { openRegister } from './clients.ts'
import { type RedisClientContext, serverOptions } from './options.ts'

const write: RegisterCall = { f: 'write', key: 1, value: 5 }

describe("Redis' client", () => {
  it('reports a command as indefinite when the connection breaks, and does not retry it', async () => {
    const { context, commands } = await serve({ set: (socket) => socket.destroy() })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    expect(commands.filter((command) => command === 'set')).toHaveLength(1)
    await client.close()
  })

  it('reports a command on a closed connection as a definite failure', async () => {
    const { context, commands } = await serve({ get: (socket) => socket.destroy() })
    const client = await openRegister(context)
    await failureOf(client, { f: 'read', key: 1, value: null })
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    expect(commands).not.toContain('set')
    await client.close()
  })

  it('reports an aborted command as indefinite, and closes its connection', async () => {
    const abort = new AbortController()
    const { context, sockets } = await serve({ set: () => abort.abort() })
    const client = await openRegister(context)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    await expect.poll(() => [...sockets].filter((socket) => !socket.destroyed)).toHaveLength(0)
  })

  it('leaves no listener on a signal when it closes', async () => {
    const { context } = await serve({ set: replyWith('+OK\r\n') })
    const client = await openRegister(context)
    const signals = [new AbortController().signal, new AbortController().signal]
    for (const signal of signals) await client.invoke(write, signal)
    await client.close()
    expect(signals.flatMap((signal) => getEventListeners(signal, 'abort'))).toEqual([])
  })

  it('sends nothing if the signal is already aborted', async () => {
    const { context, commands } = await serve({})
    const client = await openRegister(context)
    expect(await failureOf(client, write, AbortSignal.abort())).toBeInstanceOf(DefiniteError)
    expect(commands).not.toContain('set')
    await client.close()
  })

  it('reports a rejected command as a definite failure', async () => {
    const { context } = await serve({ set: replyWith("-READONLY You can't write\r\n") })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it.each([
    ['too few replicas acknowledged', ':1\r\n'],
    // The write was executed, even though the server has since become a replica.
    ['the server refuses to wait', '-READONLY You are a replica\r\n'],
  ])('reports a write as indefinite when %s', async (_, reply) => {
    const { context } = await serve({ set: replyWith('+OK\r\n'), wait: replyWith(reply) }, { wait: 2 })
    const client = await openRegister(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('reports the actual value when a compare-and-set fails', async () => {
    const { context } = await serve({ eval: replyWith('*2\r\n:0\r\n$1\r\n7\r\n') })
    const client = await openRegister(context)
    const error = await failureOf(client, { f: 'cas', key: 1, value: [5, 6] })
    expect(error).toBeInstanceOf(Refused)
    expect((error as Refused).value).toEqual([5, 6, 7])
    await client.close()
  })

  it('names the primary for a write and the replica for a read, and no node for an unsent call', async () => {
    const { context } = await serve(
      { get: replyWith('$1\r\n5\r\n'), role: replyWith('*1\r\n$5\r\nslave\r\n') },
      { reads: 'replica' },
    )
    // The client belongs to r2, and the Sentinel announces the address of r1.
    const node = { ...context.node, name: 'r2', address: '198.18.0.11' }
    const cluster = makeStubCluster([...context.cluster.nodes, node])
    const client = await openRegister({ ...context, cluster, node })
    const { signal } = new AbortController()
    await client.invoke(write, signal)
    expect(client.servedBy?.()).toBe('r1')
    await client.invoke({ f: 'read', key: 1, value: null }, signal)
    expect(client.servedBy?.()).toBe('r2')
    await failureOf(client, write, AbortSignal.abort())
    expect(client.servedBy?.()).toBeUndefined()
    await client.close()
  })

  it('fails to open when the primary that Sentinel reports is a replica or does not respond', async () => {
    const replica = await serve({ info: replyWith('$12\r\nrole:slave\r\n\r\n') })
    await expect(openRegister(replica.context)).rejects.toThrow()
    await loopback.stop()
    const silent = await serve({ info: () => {} })
    await expect(openRegister(silent.context)).rejects.toThrow('no answer in')
  })
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

interface Served {
  readonly context: RedisClientContext
  /** The names of the commands received, in order. */
  readonly commands: readonly string[]
  readonly sockets: ReadonlySet<Socket>
}

/** Starts one fake server that acts as both Sentinel and primary. `behaviour` overrides individual commands. */
const serve = async (
  behaviour: CommandHandlers,
  options: Partial<RedisClientContext['options']> = {},
): Promise<Served> => {
  const { port, commands } = await startScriptedServer(loopback, { ...defaults, ...behaviour })
  const endpoint = (): { host: string; port: number } => ({ host: '127.0.0.1', port })
  const node = { name: 'r1', role: 'server', serves: true, address: '198.18.0.10', endpoint }
  const cluster = makeStubCluster([node, { ...node, name: 's1', role: 'sentinel', serves: false }])
  const all = { ...collectDefaults(serverOptions), ...options }
  return { context: { cluster, node, options: all }, commands, sockets: loopback.sockets }
}

const defaults: CommandHandlers = {
  sentinel: replyWith('*2\r\n$11\r\n198.18.0.10\r\n$4\r\n6379\r\n'),
  info: replyWith('$13\r\nrole:master\r\n\r\n'),
}
