import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Grudge, LinkProbe } from '../../plugin/capabilities/network.ts'
import type { RunningCluster } from '../cluster.ts'
import { dockerCluster } from './docker.ts'
import { canPing, logDuration, toyRequest } from './testing/toy-cluster.ts'

const halves: Grudge = {
  n1: ['n3', 'n4', 'n5'],
  n2: ['n3', 'n4', 'n5'],
  n3: ['n1', 'n2'],
  n4: ['n1', 'n2'],
  n5: ['n1', 'n2'],
}

let cluster: RunningCluster
beforeAll(async () => {
  await dockerCluster.up(toyRequest({ nodes: 1 })).then((warm) => warm.down())
  cluster = await logDuration('up, 5 nodes', () => dockerCluster.up(toyRequest({ nodes: 5 })))
  await cluster.awaitReady(60_000, new AbortController().signal)
})
afterAll(() => logDuration('down, 5 nodes', () => cluster.down()))

const network = () => cluster.network!
const droppedLinks = (probes: readonly LinkProbe[]): readonly string[] =>
  probes.flatMap(({ from, to, outcome }) => (outcome === 'dropped' ? [`${from}→${to}`] : [])).sort()
const linksOf = (grudge: Grudge): readonly string[] =>
  Object.entries(grudge)
    .flatMap(([to, senders]) => senders.map((from) => `${from}→${to}`))
    .sort()

describe('the network of a docker cluster', () => {
  it('delivers all probes before any partition', async () => {
    const probes = await logDuration('probe of a whole network', () => network().probe())
    expect(probes).toHaveLength(30)
    expect(droppedLinks(probes)).toEqual([])
  })

  it('cuts exactly the links of a grudge', async () => {
    await logDuration('set a grudge', () => network().setGrudge(halves))
    const probes = await logDuration('probe of halves', () => network().probe())
    expect(droppedLinks(probes)).toEqual(linksOf(halves))
  })

  it('cuts a partitioned link for both IPv4 and IPv6', async () => {
    await network().setGrudge(halves)
    for (const family of ['ipv4', 'ipv6'] as const) {
      expect(await canPing(cluster, 'n1', 'n2', family), `${family} inside`).toBe(true)
      expect(await canPing(cluster, 'n1', 'n3', family), `${family} across`).toBe(false)
      expect(await canPing(cluster, 'n5', 'n2', family), `${family} across`).toBe(false)
    }
  })

  it('counts the packets that a grudge drops, but not the probes', async () => {
    // The probes of n1 arrive, and the kernel of n3 answers them over the cut link.
    await network().setGrudge({ n1: ['n3'] })
    await network().probe()
    expect(await network().countDropped()).toBe(0)
    await network().setGrudge(halves)
    await network().probe()
    expect(await network().countDropped()).toBe(0)
    await canPing(cluster, 'n1', 'n3', 'ipv4')
    expect(await network().countDropped()).toBeGreaterThan(0)
  })

  it('replaces the previous grudge when a new one is set', async () => {
    await network().setGrudge(halves)
    await network().setGrudge({ n1: ['n2'], n2: ['n1'] })
    expect(droppedLinks(await network().probe())).toEqual(['n1→n2', 'n2→n1'])
  })

  it('cuts one direction only when asked to', async () => {
    await network().setGrudge({ n1: ['n2'] })
    expect(droppedLinks(await network().probe())).toEqual(['n2→n1'])
  })

  it('cuts clients off in the requested direction, and leaves other links alone', async () => {
    await network().setGrudge({ n1: ['clients'], clients: ['n2'] })
    expect(droppedLinks(await network().probe())).toEqual(['clients→n1', 'n2→clients'])
    expect(await canPing(cluster, 'n1', 'n2', 'ipv6')).toBe(true)
    await network().clear()
  })

  it('probes the links of dead and paused nodes correctly', async () => {
    const processes = cluster.processes!
    await network().setGrudge(halves)
    await Promise.all([processes.kill(['n1']), processes.pause(['n3'])])
    expect(droppedLinks(await network().probe())).toEqual(linksOf(halves))
    await Promise.all([processes.start(['n1']), processes.resume(['n3'])])
  })

  it('heals idempotently, and leaves name resolution working', async () => {
    await network().setGrudge(halves)
    await logDuration('clear', () => network().clear())
    await network().clear()
    expect(droppedLinks(await network().probe())).toEqual([])
    expect(await canPing(cluster, 'n1', 'n5', 'ipv6')).toBe(true)
    expect(await cluster.exec('n1', ['getent', 'hosts', 'n5'])).toMatch(/(198\.1[89]|fd53)/)
  })

  it('rejects a grudge that names an unknown node', async () => {
    await expect(network().setGrudge({ n1: ['n9'] })).rejects.toThrow('n9: no such node')
  })
})
