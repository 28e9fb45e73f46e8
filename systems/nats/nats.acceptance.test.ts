/** NATS-specific tests: leader and direct reads, large sets, and the known bug in concurrent compare-and-sets. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import type { Client, ClusterNode, RegisterCall } from '../../harness/index.ts'
import { openRegister, openSet } from './clients.ts'
import system from './index.ts'

const never = new AbortController().signal
const soon = (): AbortSignal => AbortSignal.timeout(3000)

/** Retries a request. Right after a client connects, a server drops messages and responses that it cannot route yet. */
const withRetries = async <T>(ask: () => Promise<T>): Promise<T> => {
  for (let left = 5; ; left--)
    try {
      return await ask()
    } catch (error) {
      if (left === 0) throw error
    }
}

describe('a cluster of NATS servers', () => {
  let cluster: RunningCluster
  const open = (node: ClusterNode, reads = 'leader'): Promise<Client<RegisterCall>> =>
    openRegister({ cluster, node, options: { reads } })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `nats-${process.pid}`,
      systemName: 'nats',
      system,
      // The stream is on three of the five servers, so the other two forward their clients' requests.
      nodes: 5,
      options: { reads: 'leader' },
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(60_000, never)
  })
  afterAll(() => cluster?.down())

  it('runs the version that the catalog lists', async () => {
    expect(await cluster.exec('n1', ['nats-server', '--version'])).toContain(`v${system.version}`)
  })

  it('shows a write on every node: immediately to leader reads, eventually to direct reads', async () => {
    const writer = await open(cluster.nodes[0]!)
    await withRetries(() => writer.invoke({ f: 'write', key: 'reads', value: 1 }, soon()))
    for (const node of cluster.nodes) {
      const [leader, direct] = await Promise.all([open(node), open(node, 'direct')])
      const read: RegisterCall = { f: 'read', key: 'reads', value: null }
      expect(await withRetries(() => leader.invoke(read, soon()))).toBe(1)
      await expect.poll(() => direct.invoke(read, soon()), { timeout: 30_000 }).toBe(1)
      const unwritten: RegisterCall = { ...read, key: 'never-written' }
      expect(await withRetries(() => direct.invoke(unwritten, soon()))).toBeNull()
      await Promise.all([leader.close(), direct.close()])
    }
    await writer.close()
  })

  it('reads all elements of a large set', async () => {
    const clients = await Promise.all(cluster.nodes.map((node) => openSet({ cluster, node, options: {} })))
    const elements = Array.from({ length: 2000 }, (_, element) => element)
    await Promise.all(
      clients.map(async (client, n) => {
        await withRetries(() => client.invoke({ f: 'read', value: null }, soon()))
        for (const value of elements.filter((element) => element % clients.length === n))
          await client.invoke({ f: 'add', value }, soon())
      }),
    )
    for (const client of clients) {
      // Retry the read, because its consumer may be created on a replica that lags briefly.
      const read = async (): Promise<number[]> => {
        const all = await client.invoke({ f: 'read', value: null }, soon())
        return (all as number[]).toSorted((a, b) => a - b)
      }
      await expect.poll(read, { timeout: 30_000 }).toEqual(elements)
      await client.close()
    }
  })

  // In this version, the leader checks the expected sequence number before it proposes the write, so concurrent writes
  // can all pass. Fixed in 2.9.21: github.com/nats-io/nats-server/issues/4320.
  it('lets several concurrent compare-and-sets win, as this version is known to', async () => {
    const clients = await Promise.all(cluster.nodes.map((node) => open(node)))
    let broken = 0
    for (let round = 0; round < 100; round++) {
      await withRetries(() => clients[0]!.invoke({ f: 'write', key: round, value: 0 }, soon()))
      const outcomes = await Promise.allSettled(
        clients.map((client, n) => client.invoke({ f: 'cas', key: round, value: [0, n + 1] }, soon())),
      )
      const won = outcomes.filter(({ status }) => status === 'fulfilled')
      expect(won.length).toBeGreaterThan(0)
      if (won.length > 1) broken++
    }
    expect(broken).toBeGreaterThan(0)
    await Promise.all(clients.map((client) => client.close()))
  })
})
