/**
 * Reproduces a known result for Sentinel and for Redis Cluster: an isolated primary acknowledges writes that are then
 * lost.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { type Client, DefiniteError, type OptionValues, type SetCall } from '../../harness/index.ts'
import { isSelected } from '../testing/selection.ts'
import redisCluster from './redis-cluster/index.ts'
import redisSentinel from './redis-sentinel/index.ts'

const never = new AbortController().signal

/** In a cluster, these elements belong to the first shard, whose primary is cut off. */
const [REPLICATED, LOST, UNSURE] = [3, 6, 9]

const systems = Object.entries({
  'redis-sentinel': redisSentinel,
  'redis-cluster': redisCluster,
}).filter(([name]) => isSelected(name))

describe.each(systems)('a primary of %s that is cut off', (systemName, system) => {
  let cluster: RunningCluster
  const defaults: OptionValues = Object.fromEntries(
    Object.entries(system.options).map(([name, option]) => [name, option.default]),
  )
  const open = (name: string, options: OptionValues = {}): Promise<Client<SetCall>> =>
    system.clients.set!({
      cluster,
      node: cluster.nodes.find((node) => node.name === name)!,
      options: { ...defaults, ...options },
    })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `${systemName}-loss-${process.pid}`,
      systemName,
      system,
      nodes: system.sizes.default,
      options: defaults,
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(60_000, never)
  })
  afterAll(() => cluster?.down())

  it('loses an acknowledged write in the failover, and reports a write with WAIT as indefinite', async () => {
    const [primary] = await cluster.primaries()
    const plain = await open(primary!)
    const careful = await open(primary!, { wait: 1 })
    // Retry the write. A replica that has just synchronized rewrites its append-only file, which is slow on a busy
    // disk.
    const replicated = (): Promise<unknown> =>
      careful.invoke({ f: 'add', value: REPLICATED }, never).catch((error: unknown) => error)
    await expect.poll(replicated, { timeout: 30_000 }).toBe(REPLICATED)

    const rest = cluster.nodes.map(({ name }) => name).filter((name) => name !== primary)
    const cut = Object.fromEntries(rest.map((name) => [name, [primary!]]))
    await cluster.network!.setGrudge({ ...cut, [primary!]: rest })

    expect(await plain.invoke({ f: 'add', value: LOST }, never)).toBe(LOST)
    const unsure = await careful.invoke({ f: 'add', value: UNSURE }, never).catch((error) => error)
    expect(unsure).toBeInstanceOf(Error)
    expect(unsure).not.toBeInstanceOf(DefiniteError)

    await expect.poll(() => cluster.primaries(), { timeout: 30_000 }).toHaveLength(2)
    await cluster.network!.clear()
    await cluster.awaitReady(60_000, never)
    expect(await cluster.primaries()).not.toContain(primary)

    const after = await open(primary!)
    const kept = await after.invoke({ f: 'read', value: null }, never)
    expect(kept).toContain(REPLICATED)
    expect(kept).not.toContain(LOST)
    await Promise.all([plain, careful, after].map((client) => client.close()))
  })
})
