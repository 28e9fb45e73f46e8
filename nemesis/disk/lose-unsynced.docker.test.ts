/**
 * Cuts the power of all nodes in systems whose behaviour is known: a system that acknowledges before it syncs loses
 * acknowledged writes, and a system that syncs first loses nothing.
 */
import { describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { withCluster } from '../../harness/backends/docker/testing/toy-cluster.ts'
import type { OptionValues, System } from '../../harness/index.ts'
import nats from '../../systems/nats/index.ts'
import postgres from '../../systems/sql/postgres/index.ts'
import loseUnsynced from './lose-unsynced.ts'

const ADDS = 200
const ATTEMPTS = 4
const neverAborted = new AbortController().signal
const signal = () => AbortSignal.timeout(10_000)

const openSetClient = (system: System, cluster: RunningCluster, options: OptionValues) =>
  system.clients.set!({ cluster, node: cluster.nodes.find(({ serves }) => serves)!, options })

/** How many of the acknowledged adds are still there after all nodes have lost their power. */
const countSurvivingAdds = async (
  systemName: string,
  system: System,
  options: OptionValues,
): Promise<{ acknowledged: number; kept: number }> => {
  const needs = { 'lose-unsynced': loseUnsynced.needs }
  const nodes = system.sizes.default
  const counts = { acknowledged: 0, kept: 0 }
  await withCluster({ systemName, system, options, nodes, needs }, async (cluster) => {
    await cluster.awaitReady(60_000, neverAborted)
    const added: unknown[] = []
    const writer = await openSetClient(system, cluster, options)
    for (let value = 0; value < ADDS; value++) added.push(await writer.invoke({ f: 'add', value }, signal()))

    const injection = await loseUnsynced.inject(cluster, { targets: 'all' })
    const evidence = await loseUnsynced.observe(cluster, injection)
    expect(evidence, evidence.summary).toMatchObject({ held: true })
    await loseUnsynced.heal(cluster)
    await writer.close()
    await cluster.awaitReady(60_000, neverAborted)

    const reader = await openSetClient(system, cluster, options)
    const found = (await reader.invoke({ f: 'read', value: null }, signal())) as unknown[]
    await reader.close()
    counts.acknowledged = added.length
    counts.kept = added.filter((value) => found.includes(value)).length
    console.log(
      `  ${systemName} ${JSON.stringify(options)}: ${counts.kept} of ${ADDS} acknowledged adds kept; ${evidence.summary}`,
    )
  })
  return counts
}

/**
 * The kernel may write unsynced data at any time, and does so when other processes fill its cache or call `sync`. So a
 * power failure can lose nothing by chance. One that never loses anything still fails all attempts.
 */
const losesAdds = async (...test: Parameters<typeof countSurvivingAdds>): Promise<boolean> => {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const { acknowledged, kept } = await countSurvivingAdds(...test)
    if (kept < acknowledged) return true
  }
  return false
}

const defaults = (system: System): OptionValues =>
  Object.fromEntries(Object.entries(system.options).map(([name, option]) => [name, option.default]))

describe('after a power failure of all nodes', () => {
  it('PostgreSQL with fsync=off has lost acknowledged rows', async () => {
    expect(await losesAdds('postgres', postgres, { fsync: 'off' })).toBe(true)
  })

  it('PostgreSQL with fsync=on has kept every acknowledged row', async () => {
    const { acknowledged, kept } = await countSurvivingAdds('postgres', postgres, { fsync: 'on' })
    expect(kept).toBe(acknowledged)
  })

  it('NATS JetStream with three replicas has lost acknowledged messages', async () => {
    expect(await losesAdds('nats', nats, defaults(nats))).toBe(true)
  })
})
