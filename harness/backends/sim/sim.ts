/**
 * The simulated cluster: the programs of a reference system with their network, disks and clocks, all in this process,
 * on virtual time and with random numbers from one seed. The same seed and code give the same run, event for event.
 */

import { writeFileSync } from 'node:fs'
import type { Observation } from '../../../checkers/shared/fault-events.ts'
import { formatSeconds } from '../../../checkers/shared/format.ts'
import type { Schedule } from '../../../results/contracts/schedule.ts'
import { locateLog } from '../../../results/store.ts'
import { milliseconds, seconds, sleep } from '../../base/clock.ts'
import { EnvironmentError, messageOf, NotReady } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import type { PrintedLine } from '../../plugin/capabilities/logs.ts'
import type { Messages } from '../../plugin/capabilities/messages.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterNode, Peer } from '../../plugin/members.ts'
import type { Message, StartProgram } from '../../plugin/program.ts'
import type { Random } from '../../plugin/random.ts'
import type { ClusterRequest, Environment, ExitSubscription, RunningCluster } from '../cluster.ts'
import type { RunControls } from '../controls.ts'
import { AssertionLog } from '../shared/assertions/log.ts'
import { SimulatedAssertions } from '../shared/assertions/simulated.ts'
import { clusterMembership, restrictToMembers } from '../shared/membership.ts'
import { MessageLog } from '../shared/message-log.ts'
import { MessageEventSource } from '../shared/message-watch.ts'
import { createSimLinks, createSimTraffic } from '../shared/simulated/capabilities.ts'
import { SimClients } from '../shared/simulated/clients.ts'
import { SimNetwork } from '../shared/simulated/network.ts'
import { Scheduler } from '../shared/simulated/scheduler.ts'
import { createSimClocks, createSimProcesses } from './capabilities.ts'
import { createSimDisks } from './disks.ts'
import { SimNode } from './node.ts'
import { randomByTime } from './random-by-time.ts'

const READY_POLL_MS = 50

interface SimulatedRun {
  readonly seed: number
  readonly timeLimitS: number
  /** Operations per second. */
  readonly rate: number
  readonly schedule: Schedule
  readonly assertions?: 'on' | 'off'
}

interface SimRequest extends Pick<ClusterRequest, 'system' | 'nodes' | 'options'> {
  readonly seed: number
  readonly scheduler: Scheduler
  /** Is called with every message that a running node receives. */
  readonly onDelivery?: (message: Message) => void
  readonly logsMessages: boolean
  readonly assertions: AssertionLog | undefined
  readonly drawsByTime: boolean
}

interface SimulatedEnvironment extends Environment {
  readonly clock: Scheduler
}

/**
 * The time that a run may take beyond its time limit. The cluster must become ready twice: at the start and after
 * healing.
 */
const OVERTIME_S = 1800

/**
 * The event storm threshold per simulated second: the larger of `events` and `perOperation` times the operation rate.
 */
const STORM = { events: 500_000, perOperation: 2000 }

/**
 * Creates the environment for a simulated run. Messages are logged only if the schedule lists its calls, as in a
 * minimized finding, because such runs are small.
 */
export const simulatedEnvironment = (
  { seed, timeLimitS, rate, schedule, assertions: mode }: SimulatedRun,
  situations?: RunControls['situations'],
): SimulatedEnvironment => {
  const logsMessages = schedule.calls !== undefined && situations === undefined
  const maxEvents = Math.max(STORM.events, STORM.perOperation * rate)
  const scheduler = new Scheduler(seconds(timeLimitS + OVERTIME_S), maxEvents)
  const assertions = mode === 'on' ? new AssertionLog() : undefined
  if (assertions && situations) assertions.onReached = (message) => situations.recordAssertion(message)
  return {
    clock: scheduler,
    drive: (work) => scheduler.run(work),
    up: async (request) =>
      simCluster({
        ...request,
        seed,
        scheduler,
        logsMessages,
        assertions,
        drawsByTime: schedule.randomness === 'by-time',
        ...(situations && { onDelivery: ({ body }) => situations.recordMessage(body.type) }),
      }),
  }
}

/** Starts a simulated cluster. @throws EnvironmentError if the system cannot be simulated */
const simCluster = (request: SimRequest): RunningCluster => {
  const { system, options, scheduler } = request
  const peers = system.members(request.nodes).map((member) => ({ ...member, address: member.name }))
  const source = request.drawsByTime ? randomByTime(request.seed, scheduler) : random(request.seed)
  const chance = source.fork('simulation')
  const log = request.logsMessages ? new MessageLog(scheduler) : undefined
  const parts = new Simulation(peers, request, chance, log, (peer) => {
    if (system.program === undefined) throw new EnvironmentError('it has no programs to simulate')
    return system.program(peer, peers, options)
  })
  parts.onDelivery = request.onDelivery ?? parts.onDelivery
  const { nodes, network, clients } = parts
  const own = peers.map(clusterNode)
  const outside = new Set<string>()
  const processes = restrictToMembers(createSimProcesses(nodes, scheduler), outside, system)
  const running: RunningCluster = {
    nodes: own,
    ...(system.spareDisks === undefined ? {} : { spareDisks: system.spareDisks }),
    facts: { cluster: 'simulated, on virtual time' },
    network: createSimLinks(network, nodes),
    traffic: createSimTraffic(network),
    processes,
    clocks: createSimClocks(nodes, scheduler),
    disks: createSimDisks(nodes, chance.fork('power')),
    messages: clients,
    messageEvents: parts.watch,
    logs: { follow: async (listener) => parts.follow(listener) },
    ...createMembership(request, own, outside, processes, clients, () => running),
    uptimeMs: () => scheduler.now() / 1e6,
    sleep: (ms, signal) => sleep(scheduler, milliseconds(ms), signal),
    exec: async () => {
      throw new EnvironmentError('a simulated node runs no commands')
    },
    primaries: async () => (await system.primaries?.(running, new AbortController().signal)) ?? [],
    awaitReady: (deadlineMs, signal) => parts.awaitReady(running, request, deadlineMs, signal),
    watchNodes: (observe) => parts.watchNodes(observe),
    watchOutput: (write) => async () => {
      for (const [name, lines] of parts.lines)
        for (const line of lines) write(name, `${line.slice(line.indexOf(' ') + 1)}\n`, Number.parseFloat(line) * 1000)
    },
    saveLogs: async (folder) => {
      await log?.save(folder)
      for (const [name, lines] of parts.lines)
        writeFileSync(locateLog(folder, name), lines.map((line) => `${line}\n`).join(''))
    },
    down: async () => {
      for (const node of nodes.values()) node.kill()
    },
  }
  for (const node of nodes.values()) node.begin()
  return request.assertions?.attach(running) ?? running
}

/**
 * Creates the `membership` capability, if the system has one. There are no spare nodes, so only removed nodes can be
 * added.
 */
const createMembership = (
  { system, scheduler }: SimRequest,
  own: readonly ClusterNode[],
  outside: Set<string>,
  processes: Processes,
  messages: Messages,
  cluster: () => Cluster,
): Pick<Cluster, 'membership'> => {
  const { membership: protocol } = system
  if (protocol === undefined) return {}
  const write = async (): Promise<void> => {}
  const parts = { protocol, own, spare: [], outside, processes, messages, cluster, write, clock: scheduler }
  return { membership: clusterMembership(parts) }
}

const clusterNode = (peer: Peer): ClusterNode => ({
  ...peer,
  endpoint: () => {
    throw new EnvironmentError('a simulated node has no ports')
  },
})

/** The nodes, the network and the clients. */
class Simulation {
  readonly nodes: ReadonlyMap<string, SimNode>
  readonly network: SimNetwork
  readonly clients: SimClients
  readonly watch: MessageEventSource
  readonly lines = new Map<string, string[]>()
  onDelivery: (message: Message) => void = () => {}
  private readonly listeners = new Set<(line: PrintedLine) => void>()
  private readonly scheduler: Scheduler
  private bug: string | undefined
  private observe: ((observation: Observation) => void) | undefined

  constructor(
    peers: readonly Peer[],
    { scheduler, assertions }: SimRequest,
    chance: Random,
    private readonly log: MessageLog | undefined,
    programOf: (peer: Peer) => StartProgram,
  ) {
    this.scheduler = scheduler
    const names = peers.map(({ name }) => name)
    this.network = new SimNetwork({
      scheduler,
      random: chance.fork('network'),
      nodes: names,
      log,
      deliver: (message, sentAt) => this.deliver(message, sentAt),
    })
    const send = (message: Message): void => this.network.send(message)
    this.clients = new SimClients({ send, scheduler })
    this.watch = new MessageEventSource(names, scheduler, true)
    const context = {
      watch: this.watch,
      scheduler,
      nodes: names,
      random: chance,
      log,
      assertions: assertions && new SimulatedAssertions(assertions, () => scheduler.now() / 1e6),
      send,
      printed: (node: string, text: string) => this.printed(node, text),
      failed: (node: string, error: unknown) => this.failed(node, error),
    }
    this.nodes = new Map(peers.map((peer) => [peer.name, new SimNode(peer.name, programOf(peer), context)]))
  }

  async awaitReady(cluster: Cluster, { system }: SimRequest, deadlineMs: number, signal: AbortSignal): Promise<void> {
    const deadline = this.scheduler.now() + milliseconds(deadlineMs)
    for (;;) {
      if (this.bug !== undefined) throw new NotReady(`a program failed: ${this.bug}`)
      const reason = await system.ready(cluster, signal).then(
        () => undefined,
        (error: unknown) => messageOf(error),
      )
      if (reason === undefined) return
      if (this.scheduler.now() > deadline) throw new NotReady(`not ready: ${reason}`)
      await sleep(this.scheduler, milliseconds(READY_POLL_MS), signal)
    }
  }

  watchNodes(observe: (observation: Observation) => void): ExitSubscription {
    this.observe = observe
    return {
      stop: () => {
        this.observe = undefined
      },
    }
  }

  private failed(node: string, error: unknown): void {
    const trace = `${node}: ${error instanceof Error ? error.stack : messageOf(error)}`
    this.bug ??= trace
    for (const line of trace.split('\n')) this.printed(node, line)
    // The stack is omitted, because its paths would make the history depend on the host.
    const logLine = error instanceof Error ? `${error.name}: ${messageOf(error)}` : messageOf(error)
    this.observe?.({ kind: 'exit', node, logLine, isNeverIntended: true })
    this.scheduler.notifyPromiseSettled()
  }

  private deliver(message: Message, sentAt: number): void {
    const node = this.nodes.get(message.dest)
    if (node?.state === 'gone') this.log?.addLost(message, 'node is down')
    else this.log?.addDelivered(message, sentAt)
    if (node === undefined) this.clients.receive(message)
    else if (node.state !== 'gone') {
      this.onDelivery(message)
      node.receive(message)
    } else if (!this.network.isDuplicated(message)) this.clients.refused(message)
  }

  /** Subscribes to the nodes' output. @returns a function that unsubscribes */
  follow(listener: (line: PrintedLine) => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  private printed(node: string, text: string): void {
    this.lines.getOrInsert(node, []).push(`${formatSeconds(this.scheduler.now(), 6)} ${text}`)
    this.log?.addEvent(node, `prints ${text}`)
    if (this.listeners.size === 0) return
    for (const listener of this.listeners) listener({ node, text })
    this.scheduler.notifyPromiseSettled()
  }
}
