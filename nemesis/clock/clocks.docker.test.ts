/**
 * Tests the clock faults and their healing on real systems in C, Go and Java. The assertions use the time that each
 * system reports, independently of the harness's evidence.
 */
import { Redis } from 'ioredis'
import { describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import type { Cluster, Evidence, Fault, Json, System } from '../../harness/index.ts'
import etcd from '../../systems/etcd/index.ts'
import redisSentinel from '../../systems/redis/redis-sentinel/index.ts'
import zookeeper from '../../systems/zookeeper/index.ts'
import clockDrift from './clock-drift.ts'
import clockJump from './clock-jump.ts'
import clockStrobe from './clock-strobe.ts'

const neverAborted = new AbortController().signal
const HOUR_MS = 3_600_000
/** The tolerance when comparing clocks. */
const SLACK_MS = 20

const withSystem = async (
  systemName: string,
  system: System,
  nodes: number,
  use: (cluster: RunningCluster) => Promise<void>,
): Promise<void> => {
  const options = Object.fromEntries(Object.entries(system.options).map(([name, option]) => [name, option.default]))
  const cluster = await dockerCluster.up({
    runId: `clocks-${systemName}-${process.pid}`,
    systemName,
    system,
    nodes,
    options,
    needs: { 'clock-jump': clockJump.needs },
    progress: () => {},
    signal: neverAborted,
  })
  try {
    await cluster.awaitReady(60_000, neverAborted)
    await use(cluster)
  } finally {
    await cluster.down()
  }
}

/** Polls until the evidence confirms the fault or its healing, as a real run does. Gives up after 30 s. */
const pollEvidence = async (ask: () => Promise<Evidence>): Promise<Evidence> => {
  const deadline = performance.now() + 30_000
  for (;;) {
    const evidence = await ask()
    if (evidence.held || performance.now() > deadline) return evidence
    await wait(50)
  }
}

const runEpisode = async <P extends Json, D extends Json>(
  name: string,
  fault: Fault<P, D>,
  { cluster, plan }: { cluster: Cluster; plan: P },
  during: (targets: readonly string[]) => Promise<void>,
): Promise<void> => {
  const begun = performance.now()
  const injection = await fault.inject(cluster, plan)
  const installed = performance.now()
  const evidence = await pollEvidence(() => fault.observe(cluster, injection))
  console.log(`  ${name} (${(installed - begun).toFixed(1)} ms): ${evidence.summary}`)
  expect(evidence).toMatchObject({ held: true })
  await during(injection.targets)
  await fault.heal(cluster)
  const healed = await pollEvidence(() => fault.healed(cluster, injection))
  console.log(`  ${name}, healed: ${healed.summary}`)
  expect(healed).toMatchObject({ held: true })
}

const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Lower and upper bounds on a clock's offset from the true time, in ms. A busy host only widens the bounds. */
type OffsetBounds = readonly [from: number, to: number]

/** Intersects the bounds from repeated queries until they are less than `width` ms apart, for at most 30 s. */
const narrowBounds = async (width: number, ask: () => Promise<OffsetBounds | undefined>): Promise<OffsetBounds> => {
  let bounds: OffsetBounds = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY]
  for (const deadline = performance.now() + 30_000; performance.now() < deadline;) {
    const [from, to] = (await ask()) ?? bounds
    bounds = [Math.max(from, bounds[0]), Math.min(to, bounds[1])]
    if (bounds[1] - bounds[0] < width) break
  }
  return bounds
}

/** Asserts that the bounds contain `ms`, and are tight enough to tell a shifted clock from a correct one. */
const expectOffset = ([from, to]: OffsetBounds, ms: number): void => {
  expect(from - SLACK_MS).toBeLessThan(ms)
  expect(to + SLACK_MS).toBeGreaterThan(ms)
  expect(to - from).toBeLessThan(500)
}

/** The clock offset of a Redis server, according to TIME. */
const measureRedisOffset = async (cluster: Cluster, name: string, width = 20): Promise<OffsetBounds> => {
  const { address } = cluster.nodes.find((node) => node.name === name)!
  const redis = new Redis({ host: address, port: 6379, lazyConnect: true, retryStrategy: null })
  await redis.connect()
  const bounds = await narrowBounds(width, async () => {
    const before = performance.timeOrigin + performance.now()
    const [s, us] = await redis.time()
    const reported = Number(s) * 1000 + Number(us) / 1000
    return [reported - (performance.timeOrigin + performance.now()), reported - before]
  })
  redis.disconnect()
  return bounds
}

/** The clock offset of a node, according to the system's own API. */
const measureSystemOffset = (cluster: Cluster, name: string): Promise<OffsetBounds> =>
  narrowBounds(20, async () => {
    const reported = await cluster.clocks!.ask(name)
    return reported && [reported.offsetMs - reported.withinMs, reported.offsetMs + reported.withinMs]
  })

describe('clock faults', () => {
  it('make the time that Redis reports jump, drift and strobe, and a forward jump expires keys', () =>
    withSystem('redis-sentinel', redisSentinel, 3, async (cluster) => {
      expectOffset(await measureRedisOffset(cluster, 'r1'), 0)
      await runEpisode('clock-jump', clockJump, { cluster, plan: { targets: ['r2', 's1'], ms: HOUR_MS } }, async () => {
        expectOffset(await measureRedisOffset(cluster, 'r2'), HOUR_MS)
        expectOffset(await measureRedisOffset(cluster, 'r1'), 0)
        await cluster.processes!.kill(['r2'])
        await cluster.processes!.start(['r2'])
        await cluster.awaitReady(60_000, neverAborted)
        expectOffset(await measureRedisOffset(cluster, 'r2'), HOUR_MS)
      })
      expectOffset(await measureRedisOffset(cluster, 'r2'), 0)

      await runEpisode('clock-drift', clockDrift, { cluster, plan: { targets: ['r1'], ppm: -200_000 } }, async () => {
        // Query only once per sample, because the clock keeps drifting between queries.
        const ask = () => measureRedisOffset(cluster, 'r1', Number.POSITIVE_INFINITY)
        const start = performance.now()
        const early = await ask()
        await wait(2000)
        const late = await ask()
        // At -200,000 ppm, the clock loses a fifth of the time between the two samples. That time is at least the 2 s
        // wait, and at most the time since `start`.
        expect(late[0] - early[1]).toBeLessThan(-0.19 * 2000)
        expect(late[1] - early[0]).toBeGreaterThan(-0.21 * (performance.now() - start))
      })
      await runEpisode(
        'clock-strobe',
        clockStrobe,
        { cluster, plan: { targets: ['r1'], ms: 5000, periodMs: 100 } },
        async () => {
          const seen = new Set<number>()
          const both = async () => seen.add(Math.round((await measureRedisOffset(cluster, 'r1', 500))[0] / 5000)).size
          await expect.poll(both, { timeout: 30_000 }).toBe(2)
          expect([...seen].toSorted()).toEqual([0, 1])
        },
      )
      expectOffset(await measureRedisOffset(cluster, 'r1'), 0)

      const { address } = cluster.nodes.find(({ name }) => name === 'r1')!
      const redis = new Redis({ host: address, port: 6379 })
      await redis.set('lease', 'mine', 'PX', 60_000)
      await runEpisode('clock-jump', clockJump, { cluster, plan: { targets: ['r1'], ms: 60_000 } }, async () => {
        expect(await redis.get('lease')).toBeNull()
      })
      redis.disconnect()
    }))

  it('shift the dates in the responses of etcd, even across a restart', () =>
    withSystem('etcd', etcd, 3, async (cluster) => {
      await runEpisode('clock-jump', clockJump, { cluster, plan: { targets: ['n1'], ms: -HOUR_MS } }, async () => {
        expectOffset(await measureSystemOffset(cluster, 'n1'), -HOUR_MS)
        await cluster.processes!.kill(['n1'])
        await cluster.processes!.start(['n1'])
        await cluster.awaitReady(60_000, neverAborted)
        expectOffset(await measureSystemOffset(cluster, 'n1'), -HOUR_MS)
      })
      expectOffset(await measureSystemOffset(cluster, 'n1'), 0)
    }))

  it('shift the timestamps of the ZooKeeper leader, even across a restart', () =>
    withSystem('zookeeper', zookeeper, 3, async (cluster) => {
      const all = cluster.nodes.map(({ name }) => name)
      const findLeader = async () => (await cluster.primaries())[0]!
      const plan = { targets: 'all', ms: 2 * HOUR_MS }
      await runEpisode('clock-jump', clockJump, { cluster, plan }, async () => {
        expectOffset(await measureSystemOffset(cluster, await findLeader()), plan.ms)
        await cluster.processes!.kill(all)
        await cluster.processes!.start(all)
        await cluster.awaitReady(60_000, neverAborted)
        expectOffset(await measureSystemOffset(cluster, await findLeader()), plan.ms)
      })
      expectOffset(await measureSystemOffset(cluster, await findLeader()), 0)
    }))
})
