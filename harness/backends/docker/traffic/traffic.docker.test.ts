/** Tests traffic shaping between real containers, in both IP families, and that clearing it leaves nothing behind. */
import { readdirSync, readFileSync } from 'node:fs'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Echo, Link, Shaping } from '../../../plugin/capabilities/traffic.ts'
import type { RunningCluster } from '../../cluster.ts'
import { findEgressPoint, type Topology } from '../../shared/agent/traffic/places.ts'
import { type LinkShape, renderShapeScript } from '../../shared/agent/traffic/shaper.ts'
import { openEngine } from '../../shared/engine/engine.ts'
import { runCommand } from '../channel.ts'
import { dockerCluster } from '../docker.ts'
import { canPing, listLeftovers, logDuration, toyRequest } from '../testing/toy-cluster.ts'

/** Fake nodes, used only to generate scripts. */
const ends: Topology = {
  members: [1, 2].map((n) => ({
    name: `n${n}`,
    addresses: { ipv4: `198.18.0.1${n}`, ipv6: `fd53::${n}` },
    pid: n,
  })),
  host: { ipv4: '198.18.0.1', ipv6: undefined },
}

const between = (a: string, b: string): readonly Link[] => [
  { from: a, to: b },
  { from: b, to: a },
]
const shaped = between('n1', 'n2')
const other: Link = { from: 'n2', to: 'n3' }
/** A slower reply counts as lost. The limit is generous, because the host may be busy. */
const REPLY_TIMEOUT_MS = 1500
const kinds = ['loss', 'duplicate', 'delay', 'reorder', 'corrupt', 'rate', 'hold'] as const

/** The shortest round trip. A busy host can make replies late, but never early. */
const minRoundTripMs = ({ replies }: Echo): number => Math.min(...replies.map(({ ms }) => ms))
const countReplies = ({ replies }: Echo): number => new Set(replies.map(({ sequence }) => sequence)).size

/** The `queue.pl` processes on this host for a node, given the pid that holds its network namespace. */
const queuePrograms = (holder: string): readonly string[] =>
  readdirSync('/proc').filter((pid) => {
    if (!/^\d+$/.test(pid)) return false
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith(`schism-queue ${holder}`)
    } catch {
      return false
    }
  })

describe('shaped links', () => {
  const request = toyRequest({ nodes: 3 })
  let cluster: RunningCluster
  const traffic = () => cluster.traffic!
  const echo = async (link: Link, count = 100): Promise<Echo> =>
    (await traffic().echo([link], { count, waitMs: REPLY_TIMEOUT_MS }))[0]!
  const echoes = async (count = 100): Promise<readonly [Echo, Echo]> => {
    const [on, off] = await traffic().echo([shaped[0]!, other], {
      count,
      waitMs: REPLY_TIMEOUT_MS,
    })
    return [on!, off!]
  }
  const holderOf = async (node: string): Promise<string> => {
    const holder = openEngine().getContainer(`schism-${request.runId}-${node}-net`)
    return String((await holder.inspect()).State.Pid)
  }
  /** Everything in a node's network namespace that shaping could have left. */
  const traces = async (node: string): Promise<string> => {
    const pid = await holderOf(node)
    const look =
      'nft list tables | grep -v "ip nat"; tc qdisc show dev eth0 | grep -v noqueue; ip -o link show type ifb'
    const { stdout } = await execa('nsenter', ['-t', pid, '-n', 'sh', '-c', look], {
      reject: false,
    })
    return stdout + queuePrograms(pid).join(' ')
  }

  beforeAll(async () => {
    cluster = await dockerCluster.up(request)
    await cluster.awaitReady(60_000, new AbortController().signal)
  })
  afterAll(() => cluster.down())

  it('lose the planned percentage of packets, while other links lose none', async () => {
    await logDuration('loss', () => traffic().shape(shaped, { kind: 'loss', percent: 20 }))
    const [on, off] = await echoes(200)
    expect(countReplies(off)).toBe(200)
    // With 20 % loss in each direction, 64 % are answered. The margin of 20 points is six standard deviations.
    expect(countReplies(on) / 200).toBeGreaterThan(0.44)
    expect(countReplies(on) / 200).toBeLessThan(0.84)
    const counts = await traffic().counts('loss')
    expect(counts.map(({ link }) => link.to).toSorted()).toEqual(['n1', 'n2'])
    for (const { packets, touched } of counts) {
      expect(packets).toBeGreaterThanOrEqual(100)
      expect(touched / packets).toBeCloseTo(0.2, 0)
    }
    await traffic().clear('loss')
    expect(countReplies(await echo(shaped[0]!))).toBe(100)
    expect(await traffic().counts('loss')).toEqual([])
  })

  it('lose packets in bursts of the planned length', async () => {
    await traffic().shape([shaped[0]!], { kind: 'loss', percent: 25, burst: 5 })
    const { replies } = await echo(shaped[0]!, 100)
    const missing = Array.from({ length: 100 }, (_, n) => n).filter(
      (n) => !replies.some(({ sequence }) => sequence === n),
    )
    expect(missing).toHaveLength(25)
    const starts = missing.filter((n) => !missing.includes(n - 1))
    expect(starts).toHaveLength(5)
    await traffic().clear('loss')
  })

  it('lose everything at 100 %, also in IPv6 and between a node and the clients', async () => {
    const links = [...shaped, ...between('n1', 'clients')]
    await traffic().shape(links, { kind: 'loss', percent: 100 })
    const all = await traffic().echo([shaped[0]!, { from: 'clients', to: 'n1' }], { count: 5 })
    expect(all.map(countReplies)).toEqual([0, 0])
    expect(await canPing(cluster, 'n1', 'n2', 'ipv6')).toBe(false)
    expect(await canPing(cluster, 'n1', 'n3', 'ipv6')).toBe(true)
    expect(countReplies(await echo({ from: 'n2', to: 'clients' }, 5))).toBe(5)
    await traffic().clear('loss')
  })

  it('deliver some packets twice under duplication', async () => {
    await logDuration('duplicate', () => traffic().shape(shaped, { kind: 'duplicate', percent: 30 }))
    const [on, off] = await echoes()
    expect(countReplies(on)).toBe(100)
    expect(on.replies.length).toBeGreaterThan(120)
    expect(off.replies).toHaveLength(100)
    await traffic().clear('duplicate')
    expect((await echo(shaped[0]!)).replies).toHaveLength(100)
  })

  it('delay packets by the planned time, also in IPv6, and stop delaying them once cleared', async () => {
    const shaping = { kind: 'delay', ms: 200, jitterMs: 10, distribution: 'normal' } as const
    await logDuration('delay', () => traffic().shape(shaped, shaping))
    const [on, off] = await echoes(20)
    expect(countReplies(on)).toBe(20)
    // The bound is ten standard deviations below the mean delay of each direction.
    expect(minRoundTripMs(on)).toBeGreaterThan(300)
    expect(minRoundTripMs(off)).toBeLessThan(200)
    // The ping times out after 0.3 s, before the delayed reply arrives.
    expect(await canPing(cluster, 'n1', 'n2', 'ipv6')).toBe(false)
    await logDuration('a change of it', () => traffic().shape([shaped[0]!], { ...shaping, ms: 50 }))
    const measure = async () => minRoundTripMs(await echo(shaped[0]!, 20))
    await expect.poll(measure).toBeLessThan(300)
    await logDuration('its end', () => traffic().clear('delay'))
    await expect.poll(measure).toBeLessThan(10)
  })

  it('let packets overtake each other under reordering', async () => {
    await traffic().shape([shaped[0]!], { kind: 'reorder', percent: 25, gapMs: 30 })
    const { replies } = await echo(shaped[0]!)
    expect(replies.filter(({ ms }) => ms > 27).length).toBeGreaterThan(5)
    // A busy host can make replies late, but only the fault can change their order.
    const order = replies.map(({ sequence }) => sequence)
    expect(order).not.toEqual(order.toSorted((a, b) => a - b))
    await traffic().clear('reorder')
  })

  it('corrupt packets so that the receiver counts checksum errors', async () => {
    const before = await traffic().badChecksums()
    await traffic().shape([shaped[0]!], { kind: 'corrupt', percent: 50 })
    const [on, off] = await echoes()
    const wrong = (await traffic().badChecksums()).n2! - before.n2!
    expect(countReplies(on)).toBeGreaterThan(20)
    expect(countReplies(on)).toBeLessThan(80)
    expect(wrong).toBe(100 - countReplies(on))
    expect(countReplies(off)).toBe(100)
    await traffic().clear('corrupt')
    expect(countReplies(await echo(shaped[0]!))).toBe(100)
  })

  it('carry no more traffic than their rate limit', async () => {
    const options = { count: 200, gapMs: 4, bytes: 1400 }
    const rate = ({ replies }: Echo): number =>
      ((replies.length - 9) * 1442 * 8) / (replies.at(-1)!.atMs - replies[8]!.atMs)
    const links = [shaped[0]!, { from: 'clients', to: 'n3' }]
    await logDuration('rate', () => traffic().shape(links, { kind: 'rate', kbitS: 1000 }))
    for (const limited of (await traffic().echo(links, options)).map(rate)) expect(limited).toBeLessThan(1200)
    // A busy host lowers any measured rate, so only the kernel can tell that a link has no limit.
    const listLimitedNodes = async (): Promise<readonly string[]> => {
      const nodes = ['n1', 'n2', 'n3']
      const settings = await Promise.all(nodes.map(traces))
      return nodes.filter((_, nth) => /qdisc|ifb/.test(settings[nth]!))
    }
    expect(await listLimitedNodes()).toEqual(['n1', 'n3'])
    await traffic().clear('rate')
    expect(await listLimitedNodes()).toEqual([])
  })

  it('hold packets and release them all in order', async () => {
    // Clear once before shaping, to check that the later clear is not skipped as redundant.
    await traffic().clear('hold')
    await logDuration('hold', () => traffic().shape(shaped, { kind: 'hold' }))
    const waiting = traffic().echo([shaped[0]!], { count: 20, waitMs: 30_000 })
    await expect
      .poll(async () => (await traffic().counts('hold')).find(({ link }) => link.to === 'n2'))
      .toMatchObject({ touched: 20 })
    // Another kind of shaping reloads the rules, which must not drop what is held.
    await traffic().shape(shaped, { kind: 'delay', ms: 1, jitterMs: 0, distribution: 'uniform' })
    await traffic().clear('delay')
    await cluster.sleep(150)
    await traffic().clear('hold')
    const [{ replies }] = (await waiting) as readonly [Echo]
    expect(replies.map(({ sequence }) => sequence)).toEqual(Array.from({ length: 20 }, (_, n) => n))
    expect(replies[0]!.ms).toBeGreaterThan(100)
  })

  it('can have their TCP connections reset at both ends', async () => {
    const server =
      'use Socket; socket(L,AF_INET,SOCK_STREAM,0); bind(L,pack_sockaddr_in(7000,INADDR_ANY)); listen(L,5); ' +
      'accept(C,L); print defined sysread(C,my $b,1) ? "end" : "reset"'
    const address = cluster.nodes[1]!.address
    const client =
      `use Socket; for (1..100) { socket(C,AF_INET,SOCK_STREAM,0); ` +
      `last if connect(C,pack_sockaddr_in(7000,inet_aton("${address}"))); ` +
      `select(undef,undef,undef,0.05) } print defined sysread(C,my $b,1) ? "end" : "reset"`
    const ends = Promise.all([cluster.exec('n2', ['perl', '-e', server]), cluster.exec('n1', ['perl', '-e', client])])
    await expect.poll(() => traffic().connections(shaped)).toHaveLength(1)
    expect(await traffic().reset(between('n1', 'n3'))).toEqual([])
    expect(await logDuration('reset', () => traffic().reset([shaped[1]!]))).toHaveLength(1)
    expect(await ends).toEqual(['reset', 'reset'])
    expect(await traffic().connections(shaped)).toEqual([])
  })

  it('keep their delay while other kinds of shaping and a partition are set and cleared', async () => {
    await traffic().shape(shaped, { kind: 'loss', percent: 50 })
    await Promise.all([
      traffic().shape(shaped, { kind: 'delay', ms: 40, jitterMs: 0, distribution: 'uniform' }),
      traffic().shape(shaped, { kind: 'corrupt', percent: 1 }),
      traffic().shape(shaped, { kind: 'rate', kbitS: 5000 }),
      cluster.network!.setGrudge({ n3: ['n1'] }),
    ])
    expect(countReplies(await echo({ from: 'n1', to: 'n3' }, 5))).toBe(0)
    await Promise.all([
      traffic().clear('corrupt'),
      traffic().clear('rate'),
      cluster.network!.clear(),
      traffic().clear('loss'),
    ])
    const [on, off] = await echoes(20)
    expect(countReplies(on)).toBe(20)
    expect(minRoundTripMs(on)).toBeGreaterThan(79)
    expect(countReplies(off)).toBe(20)
    expect(countReplies(await echo({ from: 'n1', to: 'n3' }, 5))).toBe(5)
    await traffic().clear('delay')
  })

  it('leave nothing behind when cleared, and can be cleared twice', async () => {
    const shaping = { kind: 'delay', ms: 5, jitterMs: 0, distribution: 'uniform' } as const
    await traffic().shape([...shaped, ...between('n1', 'clients')], shaping)
    expect(await traces('n1')).not.toBe('')
    for (const _ of [1, 2]) await Promise.all(kinds.map((kind) => traffic().clear(kind)))
    expect(await Promise.all(['n1', 'n2', 'n3'].map(traces))).toEqual(['', '', ''])
    expect(countReplies(await echo(shaped[0]!, 5))).toBe(5)
  })

  it('cannot name an unknown node or lead from a node to itself', async () => {
    const shaping: Shaping = { kind: 'loss', percent: 1 }
    for (const link of [
      { from: 'n1', to: 'n9' },
      { from: 'n1', to: 'n1' },
    ])
      await expect(traffic().shape([link], shaping)).rejects.toThrow(/no such node|to itself/)
  })

  it('get netem arguments that tc accepts', async () => {
    const place = findEgressPoint({ from: 'n1', to: 'n2' }, ends)
    const delay = { kind: 'delay', ms: 50, jitterMs: 10 } as const
    const shapes: LinkShape[] = [
      { delay: { ...delay, distribution: 'uniform' } },
      { delay: { ...delay, distribution: 'pareto' }, rateKbitS: 1000 },
      { reorder: { kind: 'reorder', percent: 12.5, gapMs: 20 } },
      {
        delay: { ...delay, distribution: 'normal' },
        reorder: { kind: 'reorder', percent: 25, gapMs: 20 },
        corrupt: { kind: 'corrupt', percent: 2 },
      },
    ]
    for (const shape of shapes) {
      const script = renderShapeScript([{ place, shape }])
      const run =
        'ip link add eth0 type veth peer name eth1 && ip link set eth0 up && printf %s "$1" | tc -force -batch -'
      const { errors } = await runCommand(openEngine(), `schism-${request.runId}-agent`, [
        'unshare',
        '-n',
        'sh',
        '-c',
        run,
        'sh',
        script,
      ])
      // Without netem, the kernel rejects that one line; tc itself must report no syntax error.
      const lines = errors.split('\n').filter((line) => line !== '')
      const line = script.split('\n').findIndex((text) => text.includes('netem')) + 1
      const isAbsent = ['Error: Specified qdisc kind is unknown.', `Command failed -:${line}`]
      expect([[], isAbsent]).toContainEqual(lines)
    }
  })

  it('heal when the agent dies, because its queue programs exit too', async () => {
    const holder = await holderOf('n1')
    const shaping = { kind: 'delay', ms: 1000, jitterMs: 0, distribution: 'uniform' } as const
    await traffic().shape(shaped, shaping)
    expect(queuePrograms(holder)).toHaveLength(1)
    expect(await canPing(cluster, 'n1', 'n2', 'ipv4')).toBe(false)
    await openEngine().getContainer(`schism-${request.runId}-agent`).kill()
    await expect.poll(() => queuePrograms(holder), { timeout: 30_000 }).toEqual([])
    expect(await canPing(cluster, 'n1', 'n2', 'ipv4')).toBe(true)
  })
})

describe('links shaped by a controller that was killed', () => {
  it('leave no queue programs or containers after a clean-up', async () => {
    const { runId } = toyRequest()
    const script = `
      const { dockerCluster } = await import(${JSON.stringify(`${import.meta.dirname}/../docker.ts`)})
      const fixture = await import(${JSON.stringify(`${import.meta.dirname}/../testing/toy-cluster.ts`)})
      const cluster = await dockerCluster.up(fixture.toyRequest({ runId: '${runId}', nodes: 2 }))
      await cluster.traffic.shape([{ from: 'n1', to: 'n2' }], { kind: 'hold' })
      console.log('held')
      setInterval(() => {}, 1000)
    `
    const argv = ['--import', 'tsx', '--input-type=module', '-e', script]
    const child = execa(process.execPath, argv, { reject: false, stderr: 'inherit' })
    await new Promise((resolve) => child.stdout.once('data', resolve))
    const holder = await openEngine().getContainer(`schism-${runId}-n2-net`).inspect()
    const pid = String(holder.State.Pid)
    expect(queuePrograms(pid)).toHaveLength(1)
    child.kill('SIGKILL')
    await child
    // A concurrent clean by another run can make ours fail, so only the final state is checked.
    const cleaned = async (): Promise<readonly string[]> => {
      await dockerCluster.clean({ all: false }).catch(() => {})
      return listLeftovers(runId)
    }
    await expect.poll(cleaned, { timeout: 30_000 }).toEqual([])
    await expect.poll(() => queuePrograms(pid), { timeout: 30_000 }).toEqual([])
  })
})
