/** Raft as processes in containers: kills, power failures and partitions. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../../harness/backends/cluster.ts'
import { dockerCluster } from '../../../harness/backends/docker/docker.ts'
import type { Client, ClusterNode, RegisterCall } from '../../../harness/index.ts'
import system from './index.ts'

const never = new AbortController().signal
const READY_MS = 60_000
const read: RegisterCall = { f: 'read', key: 1, value: null }

describe('raft on three nodes', () => {
  let cluster: RunningCluster
  let client: Client<RegisterCall>
  const options = { bug: 'none', 'snapshot-after': 10, 'election-ms': 500 }
  const opened = (node: ClusterNode): Promise<Client<RegisterCall>> =>
    system.clients.register!({ cluster, node, options })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `raft-${process.pid}`,
      systemName: 'raft',
      system,
      nodes: 3,
      options,
      needs: { 'lose-unsynced': ['volume'] },
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(READY_MS, never)
    client = await opened(cluster.nodes[0]!)
  })
  afterAll(async () => {
    await client?.close()
    await cluster?.down()
  })

  it('keeps its writes when all nodes are killed, and when all lose power', async () => {
    const names = cluster.nodes.map(({ name }) => name)
    const losses = [async () => [], () => cluster.disks!.loseUnsynced(names)]
    for (const [nth, lose] of losses.entries()) {
      // Write more than `snapshot-after` entries, so that recovery needs both a snapshot and the entries after it.
      for (let n = 1; n <= 25; n++) await client.invoke({ f: 'write', key: 1, value: 100 * nth + n }, never)
      await cluster.processes!.kill(names)
      await lose()
      await cluster.processes!.start(names)
      await cluster.awaitReady(READY_MS, never)
      expect(await client.invoke(read, never)).toBe(100 * nth + 25)
    }
  })

  it('elects a new leader when the old one is partitioned, and the old one rejoins as a follower', async () => {
    const [leader] = (await cluster.primaries()) as [string]
    const rest = cluster.nodes.map(({ name }) => name).filter((name) => name !== leader)
    const cut = Object.fromEntries(rest.map((name) => [name, [leader]]))
    await cluster.network!.setGrudge({ ...cut, [leader]: rest })
    const others = async () => (await cluster.primaries()).filter((name) => name !== leader)
    await expect.poll(others, { timeout: 30_000, interval: 50 }).toHaveLength(1)
    await client.invoke({ f: 'write', key: 1, value: 7 }, never)

    await cluster.network!.clear()
    await cluster.awaitReady(READY_MS, never)
    const back = await opened(cluster.nodes.find(({ name }) => name === leader)!)
    expect(await back.invoke(read, never)).toBe(7)
    await back.close()
  })
})
