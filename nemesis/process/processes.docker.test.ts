/**
 * Tests each process, resource and membership fault and its healing on a real etcd. All tests share one cluster of
 * three members and a spare node.
 */
import { Agent, get } from 'node:http'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { readDeclaredOptions } from '../../harness/base/options.ts'
import type { Fault, Json } from '../../harness/index.ts'
import etcd from '../../systems/etcd/index.ts'
import grow from '../cluster/membership/grow.ts'
import replace from '../cluster/membership/replace.ts'
import shrink from '../cluster/membership/shrink.ts'
import wipe from '../disk/wipe.ts'
import cpu from '../resources/cpu.ts'
import fds from '../resources/fds.ts'
import memory from '../resources/memory.ts'
import crashLoop from './crash-loop.ts'
import kill from './kill.ts'
import pause from './pause.ts'
import restart from './restart.ts'
import stop from './stop.ts'

const neverAborted = new AbortController().signal
let cluster: RunningCluster
beforeAll(async () => {
  cluster = await dockerCluster.up({
    runId: `proc-faults-${process.pid}`,
    systemName: 'etcd',
    system: etcd,
    nodes: 3,
    options: readDeclaredOptions(etcd, {}),
    needs: { grow: ['membership', 'spare'], cpu: ['cpu'], memory: ['memory'], fds: ['fds'] },
    progress: () => {},
    signal: neverAborted,
  })
  await cluster.awaitReady(60_000, neverAborted)
})
afterAll(() => cluster?.down())

const addressOf = (name: string) => cluster.nodes.find((node) => node.name === name)!.address
const b64 = (text: string) => Buffer.from(text).toString('base64')

/** Whether a member acknowledges a write on a new connection within `withinMs`. */
const canWrite = async (name: string, withinMs = 1000): Promise<boolean> => {
  const url = `http://${addressOf(name)}:2379/v3/kv/put`
  const body = JSON.stringify({ key: b64('k'), value: b64('v') })
  const headers = { connection: 'close' }
  const request = fetch(url, {
    method: 'POST',
    body,
    headers,
    signal: AbortSignal.timeout(withinMs),
  })
  return request.then(
    (answer) => answer.ok,
    () => false,
  )
}

/** Opens `count` concurrent keep-alive connections, and returns how many get a response. */
const countAcceptedConnections = async (name: string, count: number): Promise<number> => {
  const agents = Array.from({ length: count }, () => new Agent({ keepAlive: true }))
  const answers = agents.map(
    (agent) =>
      new Promise<boolean>((resolve) => {
        const options = {
          agent,
          host: addressOf(name),
          port: 2379,
          path: '/version',
          timeout: 30_000,
        }
        const request = get(options, (answer) => answer.resume().on('end', () => resolve(true)))
        request.on('timeout', () => request.destroy()).on('error', () => resolve(false))
      }),
  )
  const answered = (await Promise.all(answers)).filter(Boolean).length
  for (const agent of agents) agent.destroy()
  return answered
}

/** Injects a fault, waits for its evidence, runs `effect`, heals, and waits until the cluster is ready again. */
const runEpisode = async <P extends Json, D extends Json>(
  name: string,
  fault: Fault<P, D>,
  plan: P,
  effect: (targets: readonly string[], done: D) => Promise<void>,
): Promise<void> => {
  expect(fault.schema.safeParse(plan).success).toBe(true)
  const begun = performance.now()
  // Pass a copy of the cluster object, as a real run does, so that the fault cannot rely on the object's identity.
  const injection = await fault.inject({ ...cluster }, plan)
  const installed = performance.now()
  await expect.poll(() => fault.observe(cluster, injection), pollOptions).toMatchObject({ held: true })
  const summary = (await fault.observe(cluster, injection)).summary
  try {
    await effect(injection.targets, injection.done)
  } catch (error) {
    await fault.heal(cluster)
    throw error
  }
  const healing = performance.now()
  await fault.heal(cluster)
  const healed = performance.now()
  await expect.poll(() => fault.healed(cluster, injection), pollOptions).toMatchObject({ held: true })
  await fault.heal(cluster)
  await cluster.awaitReady(60_000, neverAborted)
  const [install, heal] = [installed - begun, healed - healing].map(Math.round)
  const ready = Math.round(performance.now() - healing)
  console.log(`  ${name}: ${install} ms, healed ${heal} ms, serves ${ready} ms: ${summary}`)
}
const pollOptions = { timeout: 30_000, interval: 50 }
const awaitWritable = (name: string) => expect.poll(() => canWrite(name), pollOptions).toBe(true)

describe('processes of etcd', () => {
  it('exit gracefully on SIGTERM', () =>
    runEpisode('stop', stop, { targets: ['n1'], graceMs: 10_000 }, async (_, done) => {
      expect(done.endings.map(({ by }) => by)).toEqual(['itself'])
      expect(await canWrite('n1', 300)).toBe(false)
      await awaitWritable('n2')
    }))

  it('can be paused individually, selected by command line', () =>
    runEpisode('SIGSTOP', pause, { targets: ['n1'], process: '^etcd --name=n1' }, async () => {
      expect(await canWrite('n1', 300)).toBe(false)
    }))

  it('make the pause fault fail if none of them matches its pattern', async () => {
    const plan = { targets: ['n1'], process: 'no such thing' }
    await expect(pause.inject(cluster, plan)).rejects.toThrow('no process of n1 matches')
  })

  it('serve requests again after each step of a rolling restart', () =>
    runEpisode('restart', restart, { targets: 'all', order: 'rolling', by: 'stop' }, async (_, done) =>
      expect(done.served).toEqual([true, true, true]),
    ))

  it('are killed and restarted repeatedly by crash-loop, while the other members keep serving', () =>
    runEpisode('crash-loop', crashLoop, { targets: ['n2'], periodMs: 300 }, async (_, done) => {
      const pids = new Set<number | null>(done.before)
      await expect
        .poll(async () => pids.add((await cluster.processes!.state('n2')).pid ?? null).size, pollOptions)
        .toBeGreaterThan(4)
      await awaitWritable('n1')
    }))

  it('rejoin as new members after a wipe', async () => {
    const before = await cluster.membership!.view()
    await runEpisode('wipe', wipe, { targets: ['n3'] }, async () => {
      await awaitWritable('n1')
      expect(await canWrite('n3', 300)).toBe(false)
    })
    const after = await cluster.membership!.view()
    expect(after.members).toEqual(before.members)
    expect(after.identities.n3).not.toBe(before.identities.n3)
    expect(after.identities.n1).toBe(before.identities.n1)
  })
})

describe('etcd under resource limits', () => {
  it('is throttled by a CPU limit below its usage', () =>
    runEpisode('cpu', cpu, { targets: ['n1', 'n2', 'n3'], share: 0.5 }, async (_, { limits }) => {
      const before = (await cluster.resources!.cpu('n1'))!
      expect(before.limitCores).toBeCloseTo(limits[0]!, 4)
      expect(before.limitCores).toBeLessThan(0.2)
      await Promise.all(Array.from({ length: 40 }, () => canWrite('n1')))
      const throttled = async () => (await cluster.resources!.cpu('n1'))!.throttled
      await expect.poll(throttled, pollOptions).toBeGreaterThan(before.throttled)
    }))

  it('is not throttled by a CPU limit above its usage, so the fault is not confirmed', async () => {
    const injection = await cpu.inject(cluster, { targets: ['n1'], cores: 2 })
    expect(await cpu.observe(cluster, injection)).toMatchObject({ held: false })
    await cpu.heal(cluster)
  })

  it('loses its page cache under memory pressure', async () => {
    const fill = 'dd if=/dev/zero of=/data/ballast bs=1M count=64 conv=fsync 2>/dev/null'
    await cluster.exec('n2', ['sh', '-c', fill])
    const { used, needed } = (await cluster.resources!.memory('n2'))!
    expect(used).toBeGreaterThan(needed + 50e6)
    const plan = { kind: 'pressure', targets: ['n2'], spareMb: 16 } as const
    await runEpisode('memory pressure', memory, plan, async () => {
      expect((await cluster.resources!.memory('n2'))!.used).toBeLessThan(needed + 20e6)
      await awaitWritable('n2')
    })
    await cluster.exec('n2', ['rm', '/data/ballast'])
  })

  it('loses a member to the OOM killer, and keeps serving', () =>
    runEpisode('memory oom', memory, { kind: 'oom', targets: ['n2'] }, async () => {
      expect((await cluster.processes!.state('n2')).state).toBe('gone')
      await awaitWritable('n1')
    }))

  it('stops accepting connections when it runs out of file descriptors', () =>
    runEpisode('fds', fds, { targets: ['n1'], spare: 3 }, async () => {
      // Some connections succeed, because etcd has closed earlier ones since the limit was set.
      expect(await countAcceptedConnections('n1', 200)).toBeLessThan(150)
      await expect.poll(() => countAcceptedConnections('n2', 200), pollOptions).toBe(200)
    }))
})

describe('members of etcd', () => {
  it('are removed by shrink and added again on healing, unless the removal would leave no majority', () =>
    runEpisode('membership:shrink', shrink, { targets: 'primary' }, async ([removed]) => {
      expect((await cluster.processes!.state(removed!)).state).toBe('gone')
      await kill.heal(cluster)
      expect((await cluster.processes!.state(removed!)).state).toBe('gone')
      const rest = cluster.nodes.map(({ name }) => name).filter((name) => name !== removed)
      expect((await cluster.membership!.view()).members).toEqual(rest)
      expect(await cluster.membership!.outside()).toEqual([removed, 'n4'])
      await awaitWritable(rest[0]!)
      const more = shrink.inject(cluster, { targets: [rest[0]!] })
      await expect(more).rejects.toThrow(`removing ${rest[0]} would leave no majority`)
    }))

  it('accept writes again after the replace fault', () =>
    runEpisode('membership:replace', replace, { targets: ['n2'] }, () => awaitWritable('n2')))

  it('are joined by the spare node after the grow fault', () =>
    runEpisode('membership:grow', grow, { count: 1 }, async (targets) => {
      expect(targets).toEqual(['n4'])
      const keys = await cluster.exec('n4', ['ls', '/data/etcd/member'])
      expect(keys).toContain('wal')
      await expect(grow.inject(cluster, { count: 1 })).rejects.toThrow('found 0')
    }))
})
