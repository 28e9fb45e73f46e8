/** Partitions, delays and resets on the links of the supervisor (`supervisor/links.c`). The evidence is read from there, too. */
import { type Clock, milliseconds, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Grudge, Network } from '../../../plugin/capabilities/network.ts'
import type {
  Echo,
  EchoOptions,
  Link,
  Shaping,
  Traffic,
} from '../../../plugin/capabilities/traffic.ts'
import { encodeStrings, type Supervisor } from '../supervisor.ts'
import { addressOf } from './machine.ts'

const DISTRIBUTIONS = ['uniform', 'normal', 'pareto']

export class Links implements Network {
  private readonly all: readonly Link[]
  private readonly shaped = new Map<Shaping['kind'], readonly Link[]>()

  /** @param names the machines in the order of their indexes, including `clients` */
  constructor(
    private readonly supervisor: Supervisor,
    private readonly clock: Clock,
    private readonly names: readonly string[],
  ) {
    this.all = names.flatMap((to) => names.flatMap((from) => (from === to ? [] : { from, to })))
  }

  async setGrudge(grudge: Grudge): Promise<void> {
    for (const link of this.all)
      this.send('cut', link, Number(grudge[link.to]?.includes(link.from) ?? false))
  }

  clear(): Promise<void> {
    return this.setGrudge({})
  }

  async countDropped(): Promise<number> {
    const answers = await Promise.all(this.all.map((link) => this.ask('read-cut', link)))
    return answers.reduce((sum, [, dropped]) => sum + dropped, 0)
  }

  probe(): ReturnType<Network['probe']> {
    return Promise.all(
      this.all.map(async (link) => {
        const [isCut] = await this.ask('read-cut', link)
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
          const [, held] = await this.ask('read-hold', link)
          return { link, packets: held, touched: held }
        }),
      ),
    echo: (links, options) => Promise.all(links.map((link) => this.echo(link, options))),
    badChecksums: async () => ({}),
    connections: (links) => this.listConnections(links, false),
    reset: (links) => this.listConnections(links, true),
  }

  private shape(links: readonly Link[], shaping: Shaping): void {
    if (shaping.kind !== 'hold' && shaping.kind !== 'delay')
      throw new EnvironmentError(`--cluster lockstep cannot shape links by ${shaping.kind}`)
    this.unshape(shaping.kind)
    this.shaped.set(shaping.kind, links)
    for (const link of links)
      if (shaping.kind === 'hold') this.send('hold', link, 1)
      else this.setDelay(link, shaping)
  }

  private unshape(kind: Shaping['kind']): void {
    for (const link of this.shaped.get(kind) ?? [])
      if (kind === 'hold') this.send('hold', link, 0)
      else this.setDelay(link, { ms: 0, jitterMs: 0, distribution: 'uniform' })
    this.shaped.delete(kind)
  }

  private setDelay(link: Link, delay: Omit<Extract<Shaping, { kind: 'delay' }>, 'kind'>): void {
    const [ns, jitterNs] = [delay.ms, delay.jitterMs].map((ms) => Math.round(milliseconds(ms)))
    this.send('delay', link, ns!, `${jitterNs} ${DISTRIBUTIONS.indexOf(delay.distribution)}`)
  }

  /** The supervisor draws all round trips at once. The call then takes as long as the requests would. */
  private async echo(link: Link, { count, gapMs = 2, waitMs = 500 }: EchoOptions): Promise<Echo> {
    const trips = await Promise.all(Array.from({ length: count }, () => this.ask('echo', link)))
    const replies = trips
      .map(([ns], sequence) => ({ sequence, ms: ns / 1e6, atMs: sequence * gapMs + ns / 1e6 }))
      .filter(({ ms, atMs }) => ms >= 0 && atMs <= count * gapMs + waitMs)
      .toSorted((a, b) => a.atMs - b.atMs)
    const tookMs = replies.length < count ? count * gapMs + waitMs : (replies.at(-1)?.atMs ?? 0)
    await sleep(this.clock, milliseconds(tookMs))
    return { link, sent: count, replies }
  }

  private async listConnections(
    links: readonly Link[],
    resets: boolean,
  ): Promise<readonly string[]> {
    const isNamed = ({ from, to }: Link): boolean =>
      links.some(
        (link) => (link.from === from && link.to === to) || (link.from === to && link.to === from),
      )
    const lists = this.all.filter(isNamed).map(async (link) => {
      const [client, server] = this.findEnds(link).map(addressOf)
      const [, , text] = await this.ask('connections', link, Number(resets))
      return [...text.matchAll(/(\d+) (\d+)/g)].map(([, a, b]) => `${client}:${a} ${server}:${b}`)
    })
    return (await Promise.all(lists)).flat()
  }

  private findEnds({ from, to }: Link): readonly [number, number] {
    const missing = [from, to].find((name) => !this.names.includes(name))
    if (missing !== undefined) throw new EnvironmentError(`no node is called ${missing}`)
    return [this.names.indexOf(from), this.names.indexOf(to)]
  }

  private send(command: string, link: Link, value: number, text = ''): void {
    this.supervisor.send(command, [...this.findEnds(link), value], encodeStrings([text]))
  }

  private ask(question: string, link: Link, value = 0): ReturnType<Supervisor['ask']> {
    return this.supervisor.ask(question, [...this.findEnds(link), value])
  }
}
