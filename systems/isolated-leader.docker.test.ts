/** Isolates the leader to show the difference between strict and relaxed reads. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../harness/backends/cluster.ts'
import { dockerCluster } from '../harness/backends/docker/docker.ts'
import { collectDefaults } from '../harness/base/define.ts'
import type { Client, ClusterNode, RegisterCall } from '../harness/index.ts'
import consul from './consul/index.ts'
import etcd from './etcd/index.ts'
import { isSelected } from './testing/selection.ts'

const never = new AbortController().signal
const read: RegisterCall = { f: 'read', key: 1, value: null }

const systems = [
  { systemName: 'etcd', system: etcd, relaxedReads: 'serializable' },
  { systemName: 'consul', system: consul, relaxedReads: 'stale' },
].filter(({ systemName }) => isSelected(systemName))

describe.each(systems)('the leader of $systemName', ({ systemName, system, relaxedReads }) => {
  const options = collectDefaults(system.options)
  let cluster: RunningCluster
  let leader: ClusterNode
  let other: ClusterNode
  const open = (node: ClusterNode, reads = options.reads!): Promise<Client<RegisterCall>> =>
    system.clients.register!({ cluster, node, options: { ...options, reads } })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `${systemName}-reads-${process.pid}`,
      systemName,
      system,
      nodes: 3,
      options,
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(120_000, never)
    const [name] = await cluster.primaries()
    leader = cluster.nodes.find((node) => node.name === name)!
    other = cluster.nodes.find((node) => node.name !== name)!
  })
  afterAll(() => cluster?.down())

  it('serves stale data to relaxed reads when isolated, and does not answer strict reads', async () => {
    const strict = await open(leader)
    const relaxed = await open(leader, relaxedReads)
    await strict.invoke({ f: 'write', key: 1, value: 1 }, never)

    const rest = cluster.nodes.filter((node) => node !== leader).map(({ name }) => name)
    const cut = Object.fromEntries(rest.map((name) => [name, [leader.name]]))
    await cluster.network!.setGrudge({ ...cut, [leader.name]: rest })
    await expect.poll(() => cluster.primaries(), { timeout: 30_000 }).not.toEqual([leader.name])
    await expect.poll(() => cluster.primaries(), { timeout: 30_000 }).not.toContain(leader.name)
    // The first requests may still go to the old leader.
    const writeElsewhere = async (): Promise<unknown> => {
      const elsewhere = await open(other)
      return elsewhere
        .invoke({ f: 'write', key: 1, value: 2 }, AbortSignal.timeout(2000))
        .catch((error: unknown) => error)
        .finally(() => elsewhere.close())
    }
    await expect.poll(writeElsewhere, { timeout: 120_000 }).toBe(2)

    expect(await relaxed.invoke(read, never)).toBe(1)
    await expect(strict.invoke(read, AbortSignal.timeout(1000))).rejects.toThrow()

    await cluster.network!.clear()
    await cluster.awaitReady(120_000, never)
    const healed = await open(leader)
    expect(await healed.invoke(read, never)).toBe(2)
    await Promise.all([strict, relaxed, healed].map((client) => client.close()))
  })
})
