/** Checks which outcome the cluster client reports when fake servers redirect, disconnect or are down. */

import type { Socket } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { collectDefaults } from '../../../harness/base/define.ts'
import { type ClusterNode, DefiniteError, type RegisterCall } from '../../../harness/index.ts'
import { failureOf, Loopback, makeStubCluster } from '../../../harness/testing/loopback.ts'
import { SERVER_PORT } from '../../shared/redis.ts'
import { type RedisClientContext, serverOptions } from '../redis-sentinel/options.ts'
import { replyWith, startScriptedServer } from '../testing/scripted-server.ts'
import { openRegister } from './clients.ts'

const write: RegisterCall = { f: 'write', key: 1, value: 5 }
const never = new AbortController().signal

const loopbacks = [new Loopback(), new Loopback()] as const
afterEach(() => Promise.all(loopbacks.map((loopback) => loopback.stop())))

const HOST = '127.0.0.1'

/** Starts two servers. The client knows only the first, which claims all slots but redirects writes to the second. */
const serve = async (
  write: (socket: Socket) => void,
): Promise<{
  readonly context: RedisClientContext
  readonly commands: readonly (readonly string[])[]
  readonly ownerPort: number
}> => {
  const owner = await startScriptedServer(loopbacks[1], { cluster: () => {}, set: write })
  const other = await startScriptedServer(loopbacks[0], {
    cluster: (socket) => replyWith(`*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n$9\r\n${HOST}\r\n:${other.port}\r\n`)(socket),
    set: replyWith(`-MOVED 1 ${HOST}:${owner.port}\r\n`),
  })
  const node: ClusterNode = {
    name: 'r1',
    role: 'server',
    serves: true,
    address: HOST,
    endpoint: (port) => ({ host: HOST, port: port === SERVER_PORT ? other.port : port }),
  }
  return {
    context: { cluster: makeStubCluster([node]), node, options: collectDefaults(serverOptions) },
    commands: [other.commands, owner.commands],
    ownerPort: owner.port,
  }
}
const writesTo = (commands: readonly string[]): number => commands.filter((name) => name === 'set').length

test('a client follows a redirect to the server that owns the key', async () => {
  const { context, commands } = await serve(replyWith('+OK\r\n'))
  const client = await openRegister(context)
  expect(await client.invoke(write, never)).toBe(5)
  expect(commands.map(writesTo)).toEqual([1, 1])
  await client.close()
})

test('a client names the server that a redirect led to', async () => {
  const { context, ownerPort } = await serve(replyWith('+OK\r\n'))
  const endpoint = () => ({ host: HOST, port: ownerPort })
  const owner = { ...context.node, name: 'r2', address: '198.18.0.11', endpoint }
  const client = await openRegister({ ...context, cluster: makeStubCluster([context.node, owner]) })
  await client.invoke(write, never)
  expect(client.servedBy?.()).toBe('r2')
  await client.close()
})

test('a write whose connection closes is indefinite, and is not retried', async () => {
  const { context, commands } = await serve((socket) => socket.destroy())
  const client = await openRegister(context)
  expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
  expect(commands.map(writesTo)).toEqual([1, 1])
  await client.close()
})

test('a write fails definitely if the server that owns the key is down', async () => {
  const { context } = await serve(replyWith('+OK\r\n'))
  const client = await openRegister(context)
  await loopbacks[1].stop()
  expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
  await client.close()
})
