/** Partitions, delays, losses and resets on the links of the supervisor (`supervisor/network/links.c`). */
import { type Clock, milliseconds, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Grudge, Network } from '../../../plugin/capabilities/network.ts'
import type { Echo, EchoOptions, Link, Shaping, Traffic } from '../../../plugin/capabilities/traffic.ts'
import type { LinkUse } from '../../cluster.ts'
import type { Supervisor } from '../supervisor.ts'
import { addressOf } from './jail.ts'

const DISTRIBUTIONS = ['uniform', 'normal', 'pareto']
/** In the order of `supervisor/network/network.h`. */
const PACKET_FAULTS: readonly Shaping['kind'][] = ['loss', 'duplicate', 'reorder', 'delay', 'hold']

export class Links implements Network {
  private readonly all: readonly Link[]
  private readonly shaped = new Map<Shaping['kind'], readonly Link[]>()

  /** @param names the jails in the order of their indexes, including `clients` */
  constructor(
    private readonly supervisor: Supervisor,
    private readonly clock: Clock,
    private readonly names: readonly string[],
  ) {
    this.all = names.flatMap((to) => names.flatMap((from) => (from === to ? [] : { from, to })))
  }

  async setGrudge(grudge: Grudge): Promise<void> {
    for (const link of this.all) this.set('cut_link', link, grudge[link.to]?.includes(link.from) ?? false)
  }

  clear(): Promise<void> {
    return this.setGrudge({})
  }

  async countDropped(): Promise<number> {
    const answers = await Promise.all(this.all.map((link) => this.read(link)))
    return answers.reduce((sum, { dropped }) => sum + dropped, 0)
  }

  readUse(link: Link): Promise<LinkUse> {
    return this.supervisor.ask('count_messages', this.findEnds(link))
  }

  probe(): ReturnType<Network['probe']> {
    return Promise.all(
      this.all.map(async (link) => {
        const { isCut } = await this.read(link)
        return { ...link, outcome: isCut ? 'dropped' : 'delivered' } as const
      }),
    )
  }

  readonly traffic: Traffic = {
    shape: async (links, shaping) => this.shape(links, shaping),
    clear: async (kind) => this.unshape(kind),
    counts: (kind) =>
      Promise.all(
        (this.shaped.get(kind) ?? []).map(async (link) => {
          if (kind !== 'hold') {
            const question = { ...this.findEnds(link), kind: PACKET_FAULTS.indexOf(kind) }
            return { link, ...(await this.supervisor.ask('count_packets', question)) }
          }
          const { held } = await this.read(link)
          return { link, packets: held, touched: held }
        }),
      ),
    countAffected: async (kind) => {
      const ask = (link: Link) =>
        this.supervisor.ask('count_affected', { ...this.findEnds(link), kind: PACKET_FAULTS.indexOf(kind) })
      const answers = await Promise.all((this.shaped.get(kind) ?? []).map(ask))
      return answers.reduce((sum, { packets }) => sum + packets, 0)
    },
    echo: (links, options) => Promise.all(links.map((link) => this.echo(link, options))),
    badChecksums: async () => ({}),
    connections: (links) => this.listConnections(links, false),
    reset: (links) => this.listConnections(links, true),
  }

  private shape(links: readonly Link[], shaping: Shaping): void {
    if (shaping.kind === 'corrupt' || shaping.kind === 'rate')
      throw new EnvironmentError(`--backend virtual-time cannot shape links by ${shaping.kind}`)
    this.unshape(shaping.kind)
    this.shaped.set(shaping.kind, links)
    for (const link of links)
      if (shaping.kind === 'hold') this.set('hold_link', link, true)
      else if (shaping.kind === 'delay') this.setDelay(link, shaping)
      else this.disturb(link, shaping.kind, shaping)
  }

  private unshape(kind: Shaping['kind']): void {
    for (const link of this.shaped.get(kind) ?? [])
      if (kind === 'hold') this.set('hold_link', link, false)
      else if (kind === 'delay') this.setDelay(link, { ms: 0, jitterMs: 0, distribution: 'uniform' })
      else this.disturb(link, kind, { percent: 0 })
    this.shaped.delete(kind)
  }

  private disturb(
    link: Link,
    kind: Shaping['kind'],
    { percent, burst = 1, gapMs }: { percent: number; burst?: number; gapMs?: number },
  ): void {
    this.supervisor.send('disturb_link', {
      ...this.findEnds(link),
      kind: PACKET_FAULTS.indexOf(kind),
      rate: Math.round(percent * 10_000),
      extent: gapMs === undefined ? burst : Math.round(milliseconds(gapMs)),
    })
  }

  private setDelay(link: Link, delay: Omit<Extract<Shaping, { kind: 'delay' }>, 'kind'>): void {
    this.supervisor.send('delay_link', {
      ...this.findEnds(link),
      delay: Math.round(milliseconds(delay.ms)),
      jitter: Math.round(milliseconds(delay.jitterMs)),
      distribution: DISTRIBUTIONS.indexOf(delay.distribution),
    })
  }

  /** The supervisor draws all round trips at once. The call then takes as long as the requests would. */
  private async echo(link: Link, { count, gapMs = 2, waitMs = 500 }: EchoOptions): Promise<Echo> {
    const ask = () => this.supervisor.ask('echo', this.findEnds(link))
    const trips = await Promise.all(Array.from({ length: count }, ask))
    const replies = trips
      .flatMap(({ roundTrip, answers }, sequence) => {
        const ms = roundTrip / 1e6
        return Array.from({ length: answers }, () => ({
          sequence,
          ms,
          atMs: sequence * gapMs + ms,
        }))
      })
      .filter(({ atMs }) => atMs <= count * gapMs + waitMs)
      .toSorted((a, b) => a.atMs - b.atMs)
    const tookMs = replies.length < count ? count * gapMs + waitMs : (replies.at(-1)?.atMs ?? 0)
    await sleep(this.clock, milliseconds(tookMs))
    return { link, sent: count, replies }
  }

  private async listConnections(links: readonly Link[], resets: boolean): Promise<readonly string[]> {
    const isNamed = ({ from, to }: Link): boolean =>
      links.some((link) => (link.from === from && link.to === to) || (link.from === to && link.to === from))
    const lists = this.all.filter(isNamed).map(async (link) => {
      const ends = this.findEnds(link)
      const [client, server] = [ends.from, ends.to].map(addressOf)
      const { lines } = await this.supervisor.ask('list_connections', { ...ends, resets })
      return [...lines.matchAll(/(\d+) (\d+)/g)].map(([, a, b]) => `${client}:${a} ${server}:${b}`)
    })
    return (await Promise.all(lists)).flat()
  }

  private findEnds({ from, to }: Link): { from: number; to: number } {
    const missing = [from, to].find((name) => !this.names.includes(name))
    if (missing !== undefined) throw new EnvironmentError(`no node is called ${missing}`)
    return { from: this.names.indexOf(from), to: this.names.indexOf(to) }
  }

  private set(command: 'cut_link' | 'hold_link', link: Link, isOn: boolean): void {
    this.supervisor.send(command, { ...this.findEnds(link), isOn })
  }

  private read(link: Link) {
    return this.supervisor.ask('read_link', this.findEnds(link))
  }
}
