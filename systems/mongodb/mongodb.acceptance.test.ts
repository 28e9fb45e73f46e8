/** Tests what the conformance tests leave out: causal sessions, commands, and `--client mongodb`. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { readDeclaredOptions } from '../../harness/base/options.ts'
import type { ClusterNode, Json, Target } from '../../harness/index.ts'
import protocol from '../protocols/mongodb.ts'
import { openCommands } from './commands.ts'
import system from './mongodb/index.ts'

const never = new AbortController().signal
const options = readDeclaredOptions(system, { failpoints: 'yes' })

describe('a MongoDB replica set', () => {
  let cluster: RunningCluster
  let primary: ClusterNode
  let secondary: ClusterNode

  const send = async (node: ClusterNode, command: Json): Promise<unknown> => {
    const client = await openCommands({ cluster, node, options })
    const value = await client.invoke({ f: 'command', value: { send: command } }, never)
    await client.close()
    return value.answer
  }
  const targetOf = (node: ClusterNode, more: Partial<Target> = {}): Target => ({
    cluster,
    node,
    options,
    environment: {},
    command: [],
    argument: '',
    ...more,
  })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `mongodb-${process.pid}`,
      systemName: 'mongodb',
      system,
      nodes: 3,
      options,
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(system.readyMs!, never)
    const [name] = await cluster.primaries()
    primary = cluster.nodes.find((node) => node.name === name)!
    secondary = cluster.nodes.find((node) => node.name !== name)!
  }, 900_000)
  afterAll(() => cluster?.down())

  it('answers a wrong command with its error', async () => {
    const answer = await send(primary, { run: { nonsense: 1 } })
    expect(answer).toMatchObject({ ok: 0, codeName: 'CommandNotFound' })
  })

  it('makes a lagging secondary wait for the write of a causal session, also after the client was reopened', async () => {
    const session = new Map()
    const open = (isCausal: boolean) =>
      protocol.clients.session({
        ...targetOf(secondary),
        session,
        options: { ...options, 'read-preference': 'nearest', 'causal-sessions': isCausal },
      })
    const freezeSnapshot = (mode: string) =>
      send(secondary, { run: { configureFailPoint: 'disableSnapshotting', mode } })
    const [writer, causal, plain] = await Promise.all([open(true), open(true), open(false)])
    const read = { f: 'read', key: 'causal', value: null } as const
    await freezeSnapshot('alwaysOn')
    await writer.invoke({ f: 'write', key: 'causal', value: 1 }, never)
    const waiting = causal.invoke(read, never)
    expect(await plain.invoke(read, never)).toBeNull()
    await freezeSnapshot('off')
    await writer.invoke({ f: 'write', key: 'other', value: 1 }, never)
    expect(await waiting).toBe(1)
    expect([writer.servedBy?.(), causal.servedBy?.()]).toEqual([primary.name, secondary.name])
    await Promise.all([writer.close(), causal.close(), plain.close()])
  })

  it('lets --client mongodb log in, keep its data in a namespace, and remove it', async () => {
    await send(primary, { run: { createUser: 'root', pwd: 'right', roles: ['root'] } })
    const target = targetOf(primary, { argument: 'right', namespace: 'schism_test' })
    await expect(protocol.ready({ ...target, argument: 'wrong' }, never)).rejects.toThrow(protocol.refusal)
    await protocol.ready(target, never)
    const set = await protocol.clients.set(target)
    await set.invoke({ f: 'add', value: 3 }, never)
    await set.close()
    const count = (db: string) => send(primary, { run: { count: 'elements' }, db })
    expect([await count('schism_test'), await count('schism')]).toMatchObject([{ n: 1 }, { n: 0 }])
    await protocol.removeData(target)
    expect(await count('schism_test')).toMatchObject({ n: 0 })
  })
})
