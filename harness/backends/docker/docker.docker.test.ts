import { execa } from 'execa'
import { describe, expect, it } from 'vitest'
import { classifyError } from '../../base/classify-error.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import { dockerCluster } from './docker.ts'
import { listLeftovers, logDuration, toyRequest, toySystem, withCluster } from './testing/toy-cluster.ts'

const signal = new AbortController().signal

describe('a docker cluster', () => {
  it('starts, becomes ready, and leaves nothing behind', async () => {
    const request = toyRequest({ nodes: 5 })
    const cluster = await logDuration('up, 5 nodes', () => dockerCluster.up(request))
    await logDuration('ready', () => cluster.awaitReady(60_000, signal))
    expect((await listLeftovers(request.runId)).length).toBe(17)
    expect(cluster.nodes.map(({ name }) => name)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5'])
    expect(cluster.facts.subnet).toMatch(/^198\.1[89]\.\d+\.0\/24$/)
    await cluster.processes!.pause(['n1'])
    await logDuration('down, 5 nodes', () => cluster.down())
    expect(await listLeftovers(request.runId)).toEqual([])
    await cluster.down()
  })

  it('has no default route in either IP family', async () => {
    await withCluster({ nodes: 1 }, async (cluster) => {
      expect(await cluster.exec('n1', ['cat', '/proc/net/route'])).not.toMatch(/^\w+\t0{8}\t/m)
      const routes = await cluster.exec('n1', ['cat', '/proc/net/ipv6_route'])
      const defaults = routes.split('\n').filter((line) => /^0{32} 00 .* eth0$/.test(line))
      expect(defaults).toEqual([])
      await expect(cluster.exec('n1', ['ping', '-c1', '-W1', '203.0.113.1'])).rejects.toThrow('Network is unreachable')
    })
  })

  it('is unaffected by a partition in another cluster', async () => {
    await withCluster({ nodes: 2 }, async (first) => {
      await withCluster({ nodes: 2 }, async (second) => {
        await first.network!.setGrudge({ n1: ['n2'], n2: ['n1'] })
        expect(second.facts.subnet).not.toBe(first.facts.subnet)
        const probes = await second.network!.probe()
        expect(new Set(probes.map(({ outcome }) => outcome))).toEqual(new Set(['delivered']))
      })
      expect((await first.network!.probe()).map(({ outcome }) => outcome)).toContain('dropped')
    })
  })

  it('writes the files of a node before its first start', async () => {
    const files = { '/etc/toy/toy.conf': 'a = 1\n', '/data/given': 'x' }
    const spec = () => ({
      argv: ['sh', '-c', 'cat /etc/toy/toy.conf; sleep 60'],
      files,
      dataFolder: '/data',
    })
    await withCluster({ nodes: 1, system: toySystem({ spec }) }, async (cluster) => {
      expect(await cluster.exec('n1', ['cat', '/etc/toy/toy.conf'])).toBe('a = 1\n')
      expect(await cluster.exec('n1', ['cat', '/data/given'])).toBe('x')
    })
  })

  it('that never becomes ready reports the reason and quotes the log', async () => {
    let reason: string | undefined = 'n2 does not lead'
    const ready = async ({ nodes }: Cluster) => {
      if (reason !== undefined) throw new Error(reason)
      nodes[0]!.endpoint(80)
      await Promise.resolve()
      nodes[1]!.endpoint(80)
      await new Promise(() => {})
    }
    await withCluster({ nodes: 2, system: toySystem({ ready }) }, async (cluster) => {
      const waiting = cluster.awaitReady(1000, signal)
      await expect(waiting).rejects.toThrow('toy is not ready after 1 s: n2 does not lead\n  n2: start')
      reason = undefined
      await expect(cluster.awaitReady(200, signal)).rejects.toThrow('it did not answer (last asked: n2)\n  n2: start')
    })
  })

  it('reports an exited node or helper before the deadline, even if the check hangs', async () => {
    const spec = () => ({ argv: ['sh', '-c', 'echo bad config; exit 7'], dataFolder: '/data' })
    const helpers = [{ name: 'db', role: 'helper', serves: false }]
    const system = { ...toySystem({ spec, ready: () => new Promise(() => {}) }), helpers }
    await withCluster({ nodes: 1, system }, async (cluster) => {
      const failure = () => cluster.awaitReady(3_600_000, signal).catch(classifyError)
      await expect.poll(failure, { timeout: 60_000 }).toEqual({
        code: 'not-ready',
        mistake: 'service-ended',
        message: 'toy is not ready: db (exit code 7), n1 (exit code 7) ended',
        log: ['db: bad config', 'n1: bad config'],
      })
    })
  })

  it('that cannot start leaves no containers, networks or volumes', async () => {
    const spec = () => ({ argv: ['/no/such/program'], dataFolder: '/data' })
    const request = toyRequest({ system: toySystem({ spec }) })
    await expect(dockerCluster.up(request)).rejects.toThrow(/^cannot start n\d: .*no such file/)
    expect(await listLeftovers(request.runId)).toEqual([])
  })

  it('whose image does not build says why', async () => {
    const system = toySystem({ image: { packages: ['no-such-package-at-all'] } })
    const up = dockerCluster.up(toyRequest({ system }))
    await expect(up).rejects.toThrow(/does not build:[\s\S]*Unable to locate package no-such-package/)
  })

  it('whose image cannot be pulled says why', async () => {
    const up = dockerCluster.up(toyRequest({ image: 'schism/none:none' }))
    await expect(up).rejects.toThrow(/^cannot pull schism\/none:none: /)
    await expect(up).rejects.toMatchObject({ kind: 'pull-failed' })
  })

  it('runs a user-supplied image', async () => {
    await withCluster({ nodes: 1, image: 'schism/base:bookworm' }, async (cluster) => {
      expect(cluster.facts.image).toBe('schism/base:bookworm')
    })
  })

  it('that is interrupted during startup leaves no containers, networks or volumes', async () => {
    const interrupt = new AbortController()
    const request = toyRequest({ signal: interrupt.signal })
    const interrupted = expect(dockerCluster.up(request)).rejects.toThrow('interrupted')
    await expect.poll(() => listLeftovers(request.runId), { interval: 10 }).not.toEqual([])
    interrupt.abort(new Error('interrupted'))
    await interrupted
    expect(await listLeftovers(request.runId)).toEqual([])
  })

  it('reports no missing requirement on this machine', async () => {
    const found = await logDuration('support', () => dockerCluster.support())
    expect(found.filter(({ state }) => state === 'missing')).toEqual([])
    expect(found.map(({ name }) => name)).toContain('partition')
  })
})

// Another run on this machine may clean up at the same time, so these tests check what remains, not who removed it.
describe('cleaning up', () => {
  it('removes the cluster of a killed controller, including paused nodes, and spares a live run', async () => {
    await withCluster({ nodes: 1 }, async (_, liveRun) => {
      const { runId } = toyRequest()
      expect(await killController(runId, 3)).toBe(11)
      await logDuration('clean, 3 nodes', () => dockerCluster.clean({ all: false }))
      expect(await listLeftovers(runId)).toEqual([])
      expect((await listLeftovers(liveRun)).length).toBe(5)
      const again = await dockerCluster.clean({ all: false })
      expect(again.containers.filter((name) => name.includes(runId))).toEqual([])
    })
  })

  it('happens automatically when the next run starts', async () => {
    const { runId } = toyRequest()
    expect(await killController(runId, 1)).toBe(5)
    await withCluster({ nodes: 1 }, async () => {
      expect(await listLeftovers(runId)).toEqual([])
    })
  })
})

/**
 * Starts a cluster in a child process, pauses a node and kills the child. Returns how many resources it had created.
 */
const killController = async (runId: string, nodes: number): Promise<number> => {
  const script = `
    const { dockerCluster } = await import(${JSON.stringify(`${import.meta.dirname}/docker.ts`)})
    const fixture = await import(${JSON.stringify(`${import.meta.dirname}/testing/toy-cluster.ts`)})
    const request = fixture.toyRequest({ runId: '${runId}', nodes: ${nodes} })
    const cluster = await dockerCluster.up(request)
    await cluster.processes.pause(['n1'])
    console.log((await fixture.listLeftovers('${runId}')).length)
    setInterval(() => {}, 1000)
  `
  const argv = ['--import', 'tsx', '--input-type=module', '-e', script]
  const child = execa(process.execPath, argv, { reject: false, stderr: 'inherit' })
  const said = await new Promise((resolve) => child.stdout.once('data', resolve))
  child.kill('SIGKILL')
  await child
  return Number(said)
}
