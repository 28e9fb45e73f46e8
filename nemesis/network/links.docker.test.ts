/** Tests each network fault and its healing on a real etcd. All tests share one three-member cluster. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { readDeclaredOptions } from '../../harness/base/options.ts'
import type { Fault, Json } from '../../harness/index.ts'
import etcd from '../../systems/etcd/index.ts'
import bandwidth from './bandwidth.ts'
import corrupt from './corrupt.ts'
import duplicate from './duplicate.ts'
import loss from './loss.ts'
import partition from './partition.ts'
import reorder from './reorder.ts'
import reset from './reset.ts'
import slow from './slow.ts'

const neverAborted = new AbortController().signal
const faults = { partition, slow, loss, duplicate, reorder, corrupt, bandwidth, reset }
let cluster: RunningCluster
beforeAll(async () => {
  cluster = await dockerCluster.up({
    runId: `link-faults-${process.pid}`,
    systemName: 'etcd',
    system: etcd,
    nodes: 3,
    options: readDeclaredOptions(etcd, {}),
    needs: Object.fromEntries(Object.entries(faults).map(([name, { needs }]) => [name, [...needs, 'hold' as const]])),
    progress: () => {},
    signal: neverAborted,
  })
  await cluster.awaitReady(60_000, neverAborted)
})
afterAll(() => cluster?.down())

const b64 = (text: string): string => Buffer.from(text).toString('base64')

/** The latency of a write at a member in ms, or undefined if it fails or times out. */
const timeWrite = async (node: string, withinMs = 2000, bytes = 1): Promise<number | undefined> => {
  const { address } = cluster.nodes.find(({ name }) => name === node)!
  const start = performance.now()
  const request = fetch(`http://${address}:2379/v3/kv/put`, {
    method: 'POST',
    body: JSON.stringify({ key: b64('k'), value: b64('v'.repeat(bytes)) }),
    signal: AbortSignal.timeout(withinMs),
  })
  const isDone = await request.then(
    async (answer) => (await answer.text()) !== '' && answer.ok,
    () => false,
  )
  return isDone ? performance.now() - start : undefined
}

/** The latencies of sequential writes. A failed write counts as 2 s. */
const timeWrites = async (node: string, count: number): Promise<readonly number[]> => {
  const times: number[] = []
  for (let n = 0; n < count; n++) times.push((await timeWrite(node)) ?? 2000)
  return times
}

/**
 * The lowest latency of `count` writes. Tests use the minimum because a busy host can slow a write down, but never
 * speed it up.
 */
const minWriteMs = async (node: string, count = 5) => Math.min(...(await timeWrites(node, count)))
const maxWriteMs = async (node: string, count: number) => Math.max(...(await timeWrites(node, count)))

/** Waits until some write is faster than `thanMs`, which shows that the fault is gone. */
const awaitWriteFasterThan = (node: string, thanMs: number) =>
  expect.poll(() => minWriteMs(node), { timeout: 30_000 }).toBeLessThan(thanMs)

const awaitLeader = async (): Promise<string> => {
  let [found] = await cluster.primaries()
  await expect
    .poll(
      async () => {
        ;[found] = await cluster.primaries()
        return found
      },
      { timeout: 30_000 },
    )
    .toBeDefined()
  return found!
}

/** A counter of a member's kernel, from /proc/net/netstat. */
const readKernelCounter = async (node: string, name: string): Promise<number> => {
  const lines = (await cluster.exec(node, ['cat', '/proc/net/netstat'])).split('\n')
  const at = lines.findIndex((line) => line.split(' ').includes(name))
  return Number(lines[at + 1]?.split(' ')[lines[at]!.split(' ').indexOf(name)])
}

/**
 * Writes at a member until a counter of its kernel exceeds `before`. Which packets a fault hits is a matter of chance.
 */
const writeUntilCounted = (node: string, counter: string, before: number) =>
  expect
    .poll(() => timeWrites(node, 5).then(() => readKernelCounter(node, counter)), {
      timeout: 120_000,
    })
    .toBeGreaterThan(before)

/** Writes at a member until one write takes longer than `thanMs`. */
const awaitWriteSlowerThan = (node: string, thanMs: number) =>
  expect.poll(() => maxWriteMs(node, 5), { timeout: 120_000 }).toBeGreaterThan(thanMs)

/**
 * Injects a fault, waits for its evidence and runs `look`. Always heals, and then waits for evidence of the healing.
 */
const withFault = async <P extends Json, D extends Json>(
  fault: Fault<P, D>,
  plan: P,
  checkEffect: () => Promise<void>,
): Promise<void> => {
  const injection = await fault.inject(cluster, fault.schema.parse(JSON.parse(JSON.stringify(plan))))
  const describeEvidence = async (ask: typeof fault.observe): Promise<string> => {
    const { held, summary } = await ask(cluster, injection)
    return held ? 'held' : summary
  }
  try {
    await expect.poll(() => describeEvidence(fault.observe), { timeout: 30_000 }).toBe('held')
    await checkEffect()
  } finally {
    await fault.heal(cluster)
  }
  await expect.poll(() => describeEvidence(fault.healed), { timeout: 30_000 }).toBe('held')
  await cluster.awaitReady(60_000, neverAborted)
}

describe('etcd', () => {
  it('meets a delay through the packets of its clients, and not through echo requests', async () => {
    const node = await awaitLeader()
    const plan = { links: [{ from: 'clients', to: node }], ms: 20, jitterMs: 0, distribution: 'uniform' } as const
    await withFault(slow, plan, async () => {
      const injection = { targets: [node], done: { ...plan, shaped: plan.links } }
      const before = (await cluster.traffic!.countAffected('delay'))!
      await cluster.traffic!.echo(plan.links, { count: 200 })
      // An open connection of an earlier call may still send a few packets.
      expect(await cluster.traffic!.countAffected('delay')).toBeLessThan(before + 100)
      await timeWrite(node)
      expect(await slow.remark!(cluster, injection)).toBeUndefined()
    })
  })

  it('commits slowly over delayed links, and quickly after healing', async () => {
    const node = await awaitLeader()
    const plan = { links: { of: [node] }, ms: 60, jitterMs: 6, distribution: 'normal' } as const
    await withFault(slow, plan, async () => {
      // A commit needs a round trip, so it pays the 60 ms delay twice.
      expect(await minWriteMs(node)).toBeGreaterThan(90)
    })
    await awaitWriteFasterThan(node, 90)
  })

  it('answers slowly at the node whose client links are delayed, and quickly at other nodes', async () => {
    const node = await awaitLeader()
    const links = { of: [node], with: 'clients' } as const
    const plan = { links, ms: 60, jitterMs: 0, distribution: 'uniform' } as const
    await withFault(slow, plan, async () => {
      expect(await minWriteMs(node)).toBeGreaterThanOrEqual(120)
      const other = cluster.nodes.find(({ name }) => name !== node)!.name
      await awaitWriteFasterThan(other, 120)
    })
  })

  it('retransmits packets over lossy links, which slows writes', async () => {
    const node = await awaitLeader()
    const before = await readKernelCounter(node, 'TCPLostRetransmit')
    await withFault(loss, { links: { of: [node], with: 'all' }, percent: 30 }, async () => {
      await awaitWriteSlowerThan(node, 150)
      await writeUntilCounted(node, 'TCPLostRetransmit', before)
    })
    await awaitWriteFasterThan(node, 150)
  })

  it('keeps accepting writes while its kernel counts duplicate packets', async () => {
    const node = await awaitLeader()
    const before = await readKernelCounter(node, 'TCPDSACKOldSent')
    await withFault(duplicate, { links: { of: [node] }, percent: 50 }, async () => {
      await awaitWriteFasterThan(node, 2000)
      await writeUntilCounted(node, 'TCPDSACKOldSent', before)
    })
  })

  it('receives TCP segments out of order over links that reorder', async () => {
    const node = await awaitLeader()
    const before = await readKernelCounter(node, 'TCPOFOQueue')
    await withFault(reorder, { links: { of: [node], with: 'all' }, percent: 30, gapMs: 20 }, () =>
      writeUntilCounted(node, 'TCPOFOQueue', before),
    )
  })

  it('has slow writes while packets are corrupted', async () => {
    const node = await awaitLeader()
    await withFault(corrupt, { links: { of: [node], with: 'all' }, percent: 20 }, async () => {
      await awaitWriteSlowerThan(node, 150)
    })
    await awaitWriteFasterThan(node, 150)
  })

  it('takes over a second to write a large value with limited bandwidth', async () => {
    const node = await awaitLeader()
    const large = 100_000
    await withFault(bandwidth, { links: { of: [node], way: 'out' }, kbitS: 512 }, async () => {
      expect((await timeWrite(node, 15_000, large)) ?? 15_000).toBeGreaterThan(1000)
    })
    await cluster.awaitReady(60_000, neverAborted)
    const again = async () => timeWrite(await awaitLeader(), 5000, large)
    await expect.poll(again, { timeout: 30_000 }).toBeLessThan(1000)
  })

  it('accepts writes again after its connections are reset', async () => {
    await withFault(reset, { links: { of: 'all' } }, async () => {
      await expect.poll(async () => timeWrite(await awaitLeader()), { timeout: 30_000 }).toBeDefined()
    })
  })

  it('accepts writes at other nodes while one node is cut off from its clients', async () => {
    const node = await awaitLeader()
    await withFault(partition, { shape: 'clients', targets: [node] }, async () => {
      expect(await timeWrite(node, 500)).toBeUndefined()
      const other = cluster.nodes.find(({ name }) => name !== node)!.name
      await expect.poll(() => timeWrite(other), { timeout: 30_000 }).toBeDefined()
    })
  })

  it('accepts writes after healing delivers the queued packets of an isolated former leader', async () => {
    const old = await awaitLeader()
    await withFault(partition, { shape: 'isolate', targets: [old], hold: true }, async () => {
      expect(await timeWrite(old, 500)).toBeUndefined()
      await expect
        .poll(async () => (await cluster.primaries()).some((name) => name !== old), {
          timeout: 30_000,
        })
        .toBe(true)
    })
    await expect.poll(async () => timeWrite(await awaitLeader()), { timeout: 30_000 }).toBeDefined()
  })

  it('gets only the newer of two overlapping partitions, whether the older one queued or dropped packets', async () => {
    const [one, other] = cluster.nodes.map(({ name }) => name) as [string, string]
    const held = { shape: 'isolate', targets: [one], hold: true } as const
    await withFault(partition, held, () => withFault(partition, { shape: 'isolate', targets: [other] }, async () => {}))
    await withFault(partition, { shape: 'isolate', targets: [other] }, () => withFault(partition, held, async () => {}))
  })

  it('accepts writes while one link from the leader is cut in one direction', async () => {
    const from = await awaitLeader()
    const to = cluster.nodes.find(({ name }) => name !== from)!.name
    await withFault(partition, { shape: 'link', from, to, way: 'one' }, async () => {
      await expect.poll(async () => timeWrite(await awaitLeader()), { timeout: 30_000 }).toBeDefined()
    })
  })

  it('can be partitioned with random-halves and minority-third', async () => {
    for (const shape of ['random-halves', 'minority-third'] as const)
      await withFault(partition, { shape }, async () => {})
  })
})
