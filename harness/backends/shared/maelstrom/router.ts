/**
 * Routes messages between the nodes of a user's program, its clients and the services. Faults use the simulated
 * network, driven by the host's clock. As in Maelstrom, client messages have no latency, and no fault affects the
 * services.
 */
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { isClient } from '../../../../results/report/message-lines.ts'
import { milliseconds } from '../../../base/clock.ts'
import type { Message } from '../../../plugin/program.ts'
import type { Random } from '../../../plugin/random.ts'
import { MessageLog } from '../message-log.ts'
import { MessageEventSource } from '../message-watch.ts'
import { SimClients } from '../simulated/clients.ts'
import { SimNetwork } from '../simulated/network.ts'
import type { ProgramHost } from './host.ts'
import { LatenessMeter } from './lateness.ts'
import { LinkCounter } from './link-counter.ts'
import type { ProgramNode } from './node.ts'
import type { ProgramOptions } from './options.ts'
import { quoteOutput } from './output.ts'
import { createServices, type Service } from './services.ts'
import { Timers } from './timers.ts'

const MAX_IN_FLIGHT = 500_000

/** If the host stalls for this long, schism does not warn about nodes that miss their timeouts. */
const STALL_MS = 1000

export class Router {
  readonly network: SimNetwork
  readonly clients: SimClients
  /** Clients that bypass the network, so that `init` reaches a node during any fault. */
  readonly directClients: SimClients
  readonly log: MessageLog
  readonly lateness: LatenessMeter
  readonly watch: MessageEventSource
  readonly links = new LinkCounter()
  private readonly timers: Timers
  private readonly services: ReadonlyMap<string, Service>
  /** How many messages were sent, by source, destination and type. */
  private readonly counts = new Map<string, number>()
  /** The random source for the loss, delay and duplication of the message that is being sent. */
  private messageRandom: () => Random
  private readonly sent = { all: 0, betweenServers: 0 }
  /** For each client, the id of its last answered request. This detects duplicate replies. */
  private readonly answered = new Map<string, unknown>()
  /** Per node: the number of client requests since its last reply. */
  private readonly ignored = new Map<string, number>()
  /** How many errors the services have answered, by service and code. */
  private readonly refusals: Record<string, number> = {}
  /** The nodes that have answered a client at least once. */
  private readonly answering = new Set<string>()
  private secondAnswer: string | undefined
  private unsupported: string | undefined
  private staleRead: string | undefined
  /** The longest stall of the host, ms. */
  private maxLateMs = 0

  constructor(
    private readonly nodes: ReadonlyMap<string, ProgramNode>,
    private readonly options: ProgramOptions,
    private random: Random,
    private readonly host: Pick<ProgramHost, 'clock' | 'setAlarm' | 'readLoad'>,
  ) {
    const { clock } = host
    this.lateness = new LatenessMeter(clock)
    this.timers = new Timers(host, (lateNs) => this.lateness.addMessage(lateNs))
    this.log = new MessageLog(clock)
    this.services = createServices(random.fork('services'), (description) => {
      this.staleRead = description
    })
    this.messageRandom = () => random
    this.network = new SimNetwork({
      scheduler: this.timers,
      log: this.log,
      nodes: [...nodes.keys()],
      random: { float: () => this.messageRandom().float() },
      latencyMs: (message) => this.sampleLatencyMs(message),
      // Never duplicate client traffic, because its requests carry no ID by which a node could detect a duplicate.
      mayDuplicate: ({ src, dest }) => !isClient(src) && !isClient(dest),
      deliver: (message, sentAt) => this.deliver(message, sentAt),
    })
    const scheduler = { after: clock.after.bind(clock), notifyPromiseSettled: () => {} }
    this.watch = new MessageEventSource([...nodes.keys()], { ...scheduler, now: () => clock.now() }, false)
    let clients = 0
    const nameClient = (): string => `c${++clients}`
    this.clients = new SimClients({ scheduler, nameClient, send: (one) => this.sendRequest(one) })
    this.directClients = new SimClients({
      scheduler,
      nameClient,
      send: (one) => this.deliver(one, clock.now()),
    })
  }

  /** Draws the delay and the loss of all later messages from another generator. */
  reseed(random: Random): void {
    this.random = random
  }

  /**
   * Routes a message that a node has printed.
   * @returns undefined or, if it is invalid, a description of what was expected
   */
  sendFromNode(message: Message, from: ProgramNode): string | undefined {
    const { src, dest, body } = message
    if (this.timers.size > MAX_IN_FLIGHT) return `at most ${MAX_IN_FLIGHT} messages under way`
    // An unknown `src` would bypass partitions. A node may still forward a request under its client's name.
    if (!this.isKnown(src)) return `the node_id from init, "${from.name}", as "src"`
    if (isClient(src) && dest === from.name && !from.isReady)
      return `"src": "${dest}" and "dest": "${src}", because a reply swaps them`
    if (!this.isKnown(dest)) return `a node, a client or a service (${[...this.services.keys()].join(', ')}) as "dest"`
    if (isClient(dest) && body.in_reply_to !== undefined) {
      if (this.answered.get(dest) === body.in_reply_to)
        this.secondAnswer ??= from.describe(
          `answered request ${body.in_reply_to} of ${dest} twice, and only the first answer counts`,
        )
      this.answered.set(dest, body.in_reply_to)
    }
    if (isClient(dest) && !from.isReady) this.deliver(message, this.timers.now())
    else this.send(message)
    this.watch.report('send', { ...message, src: from.name }, 0)
    return undefined
  }

  /** Records that a node has answered a client. */
  noteAnswer(node: string): void {
    this.ignored.delete(node)
    this.answering.add(node)
  }

  countMessages(): Observation {
    const late = this.lateness.take()
    this.maxLateMs = Math.max(this.maxLateMs, late.maxMs)
    return {
      kind: 'messages',
      ...this.sent,
      refusals: { ...this.refusals },
      late,
      ...omitUndefined({ loadPerCore: this.host.readLoad?.(), staleRead: this.staleRead }),
    }
  }

  /** Stops all traffic. @returns warnings about misbehaviour of nodes that did not end the run */
  close(): readonly (string | undefined)[] {
    this.timers.close()
    this.lateness.stop()
    const [name = '', requests] = [...this.ignored].find(([, count]) => count > 1) ?? []
    const hint = this.answering.has(name) ? '' : ' (an answer needs "in_reply_to")'
    const silence = `answered none of its last ${requests} requests in time${hint}`
    const silent = this.maxLateMs < STALL_MS ? this.nodes.get(name) : undefined
    return [this.secondAnswer, this.unsupported, silent?.describe(silence)]
  }

  private isKnown(name: string): boolean {
    return this.nodes.has(name) || this.services.has(name) || isClient(name)
  }

  private sendRequest(message: Message): void {
    const { dest } = message
    if (!this.nodes.get(dest)!.isReady) {
      this.clients.refused(message)
      return
    }
    this.ignored.set(dest, (this.ignored.get(dest) ?? 0) + 1)
    this.send(message)
  }

  private send(message: Message): void {
    const { src, dest, body } = message
    this.sent.all++
    if (!isClient(src) && !isClient(dest)) this.sent.betweenServers++
    // Derive this message's randomness from its link, type and sequence number, so that timing cannot change its fate.
    const link = `${src} ${dest} ${body.type}`
    const count = (this.counts.get(link) ?? 0) + 1
    this.counts.set(link, count)
    let messageRandom: Random | undefined
    this.messageRandom = () => {
      messageRandom ??= this.random.fork(`${link} ${count}`)
      return messageRandom
    }
    const now = this.timers.now()
    if (this.nodes.has(src) && this.nodes.has(dest)) this.links.noteSending(message, now)
    if (!this.services.has(src) && !this.services.has(dest)) this.network.send(message)
    else this.timers.at(now + milliseconds(this.sampleLatencyMs(message)), () => this.deliver(message, now))
  }

  private sampleLatencyMs({ src, dest }: Message): number {
    const { latency, 'latency-dist': distribution } = this.options
    const mean = isClient(src) || isClient(dest) ? 0 : latency
    if (mean === 0 || distribution === 'constant') return mean
    const sample = this.messageRandom().float()
    return mean * (distribution === 'uniform' ? 2 * sample : -Math.log(1 - sample))
  }

  private deliver(message: Message, sentAt: number): void {
    const { src, dest, body } = message
    const loss = this.nodes.get(dest)?.receive(message)
    if (loss === undefined) this.log.addDelivered(message, sentAt)
    else this.log.addLost(message, loss)
    if (loss === undefined && this.nodes.has(dest)) {
      this.links.noteReceipt(message, this.timers.now())
      this.watch.report('receive', message, 0)
    }
    const answer = this.services.get(dest)?.(message)
    if (answer === undefined && this.services.has(dest))
      this.unsupported ??= `${dest} ignored a message of ${src} with the unknown type ${quoteOutput(String(body.type))}`
    if (answer?.type === 'error') {
      const kind = `${dest} error ${answer.code}`
      this.refusals[kind] = (this.refusals[kind] ?? 0) + 1
    }
    if (answer !== undefined) this.send({ src: dest, dest: src, body: { in_reply_to: body.msg_id!, ...answer } })
    this.clients.receive(message)
    this.directClients.receive(message)
  }
}
