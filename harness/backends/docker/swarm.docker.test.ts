/** One cluster on two engines, each in a network namespace of its own (`scripts/suite/two-hosts.sh`). */
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import type { RunningCluster } from '../cluster.ts'
import { openEngine } from '../shared/engine/engine.ts'
import { prepareImages } from '../shared/engine/images.ts'
import { dockerCluster, listMembersWithSpare } from './docker.ts'
import { openOtherEngines } from './swarm.ts'
import { canPing, listLeftovers, toyRequest } from './testing/toy-cluster.ts'

const twoHosts = (...args: readonly string[]) =>
  execa('bash', [join(import.meta.dirname, '../../../scripts/suite/two-hosts.sh'), ...args])

describe.skipIf(process.getuid?.() !== 0)('a cluster on two hosts', () => {
  const request = toyRequest({ nodes: 3, needs: { 'lose-unsynced': ['volume'] } })
  let cluster: RunningCluster
  beforeAll(async () => {
    const { all } = await prepareImages(openEngine(), request, listMembersWithSpare(request))
    const { stdout } = await twoHosts('up', 'schism/base:bookworm', ...all!.map(({ name }) => name))
    for (const line of stdout.split('\n')) vi.stubEnv(...(line.split('=') as [string, string]))
    cluster = await dockerCluster.up(request)
    await cluster.awaitReady(60_000, request.signal)
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await twoHosts('down')
  })
  const listOther = async () =>
    (await openOtherEngines()[0]!.engine.listContainers({ all: true }))
      .map(({ Names }) => Names[0]!.replace(`/schism-${request.runId}-`, ''))
      .toSorted()

  test('has a node and an agent on the other host', async () => {
    expect(await listOther()).toEqual(['agent', 'n2', 'n2-net'])
  })

  test('can be partitioned between the hosts, and from the clients', async () => {
    const network = cluster.network!
    const findDropped = async () =>
      (await network.probe()).flatMap(({ from, to, outcome }) => (outcome === 'dropped' ? `${from}>${to}` : []))
    expect(await canPing(cluster, 'n1', 'n2', 'ipv4')).toBe(true)
    expect(await findDropped()).toEqual([])
    await network.setGrudge({ n2: ['n1', 'clients'] })
    expect(await canPing(cluster, 'n1', 'n2', 'ipv4')).toBe(false)
    expect(await findDropped()).toEqual(['n1>n2', 'clients>n2'])
    await network.clear()
  })

  test('supports clock, process and disk faults on the other host', async () => {
    const { clocks, processes, disks } = cluster as Required<RunningCluster>
    await clocks.set(['n2'], { kind: 'jump', ms: 60_000 })
    const read = await clocks.read(['n1', 'n2'])
    expect([read.n1![0]!.offsetMs, read.n2![0]!.offsetMs]).toEqual([0, 60_000])
    await clocks.clear('jump')
    const [counter] = await processes.list('n2')
    await processes.signal([counter!.pid], 'SIGSTOP')
    await expect.poll(() => processes.list('n2')).toMatchObject([{ isStopped: true }])
    await processes.kill(['n1', 'n2'])
    expect(await disks.loseUnsynced(['n1', 'n2'])).toMatchObject([
      { node: 'n1', lostUnsynced: true },
      { node: 'n2', lostUnsynced: true },
    ])
    expect((await processes.state('n3')).state).toBe('running')
  })

  test('leaves nothing on either host after it is removed', async () => {
    await cluster.down()
    expect([await listOther(), await listLeftovers(request.runId)]).toEqual([[], []])
  })
})
