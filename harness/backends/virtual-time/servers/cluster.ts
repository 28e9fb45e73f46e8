/** Assembles a cluster of real servers under the supervisor, with its capabilities. */

import { mkdir, writeFile } from 'node:fs/promises'
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { locateLog } from '../../../../results/store.ts'
import { milliseconds, sleep } from '../../../base/clock.ts'
import { succeeds } from '../../../base/promises.ts'
import type { ReportedClock } from '../../../plugin/capabilities/clocks.ts'
import type { PrintedLine } from '../../../plugin/capabilities/logs.ts'
import type { Processes } from '../../../plugin/capabilities/processes.ts'
import { CLIENTS } from '../../../plugin/capabilities/traffic.ts'
import {
  type ClusterRequest,
  type ExitSubscription,
  findNode,
  type RunningCluster,
  toClusterNode,
} from '../../cluster.ts'
import { AssertionLog } from '../../shared/assertions/log.ts'
import { addSdkFile, findSdkFile, loadSdkFile } from '../../shared/assertions/sdk-records.ts'
import { sumDeclaredGraceMs } from '../../shared/lifecycle.ts'
import { clusterMembership, restrictToMembers } from '../../shared/membership.ts'
import { createTcpMessages } from '../../shared/node/messages.ts'
import { awaitReady } from '../../shared/ready.ts'
import { Supervision } from '../../shared/supervision.ts'
import type { World } from '../environment.ts'
import { createSupervisedFaults, type SupervisedFaults } from '../faults.ts'
import { findSignalNumber } from '../signals.ts'
import { NODE_MEMORY_GB } from '../supervisor.ts'
import { createAddressChanger } from './addresses.ts'
import { type ClientProgram, GuestClients } from './clients.ts'
import { createJail, type Jail, type JailPlan } from './jail.ts'
import { Links } from './links.ts'
import { ServerNode } from './node.ts'
import { readJailFiles } from './node-files.ts'
import { skipKeepalives } from './outages.ts'
import { withOutsideHosts } from './outside.ts'
import { SupervisedRequests } from './requests.ts'
import { startInOrder } from './start-order.ts'

export interface ClusterPlan {
  /** The system's nodes, followed by its helpers and by the nodes that a fault may add. */
  readonly jails: readonly JailPlan[]
  /** The nodes that may run programs which the user has built. */
  readonly ownNodes: readonly string[]
  readonly program: ClientProgram
  readonly seed: number
  /** Undefined unless a test file describes the system. */
  readonly outsideHosts?: readonly string[] | undefined
  readonly recordsFileChanges?: boolean | undefined
}

/** How long a system may take to report its clock. */
const ASK_MS = 1000

export const createServerCluster = (world: World, request: ClusterRequest, plan: ClusterPlan): RunningCluster =>
  new ServerCluster(world, request, plan).describeWithAssertions(plan)

class ServerCluster {
  private readonly all: readonly ServerNode[]
  private readonly nodes: readonly ServerNode[]
  private readonly helpers: readonly ServerNode[]
  private readonly spare: readonly ServerNode[]
  /** The nodes that are no members now. */
  private readonly outside: Set<string>
  private readonly clients: GuestClients
  private readonly clientPath: string | undefined
  private readonly faults: SupervisedFaults
  private readonly supervision: Supervision
  private readonly processes: Processes
  private readonly listeners = new Set<(line: PrintedLine) => void>()
  private observe: ((observation: Observation) => void) | undefined
  /** The nodes whose recording gets each change of a file. */
  private readonly watched: readonly string[]
  private hasStarted = false
  private readonly assertions = new AssertionLog()

  constructor(
    private readonly world: World,
    private readonly request: ClusterRequest,
    { jails, ownNodes, program, seed, recordsFileChanges }: ClusterPlan,
  ) {
    const members = request.system.members(request.nodes)
    this.watched = recordsFileChanges ? members.map(({ name }) => name) : []
    this.clientPath = program.sandbox?.env.PATH
    this.all = jails.map(
      (plan) =>
        new ServerNode(plan, createJail(world.supervisor, plan, jails), {
          ...world,
          // If the read fails, so does the next batch.
          onStart: (jail) => void succeeds(this.readAssertions(plan.peer.name, jail)),
          onLine: (line) => {
            for (const listener of this.listeners) listener(line)
          },
          onExit: (exit) => this.observe && this.supervision.handleExit(exit, this.observe),
        }),
    )
    this.nodes = this.all.slice(0, members.length)
    this.helpers = this.all.slice(members.length, members.length + (request.system.helpers?.length ?? 0))
    this.spare = this.all.slice(members.length + this.helpers.length)
    this.outside = new Set(this.spare.map(({ name }) => name))
    this.supervision = new Supervision(
      world.clock,
      this.all.map((node) => ({
        ...node.plan.spec.settings,
        name: node.name,
        isHelper: this.helpers.includes(node),
        start: async () => (this.outside.has(node.name) ? undefined : node.start()),
      })),
    )
    this.processes = this.supervision.wrap(restrictToMembers(this.describeProcesses(), this.outside, request.system))
    world.code.watch(
      this.nodes.map(({ name, jail }) => ({
        name,
        isOwn: ownNodes.includes(name),
        root: jail.root,
      })),
    )
    const listPeers = (nodes: readonly ServerNode[]) => nodes.map(({ plan }) => plan.peer)
    const spare = this.spare.length > 0 && { spare: listPeers(this.spare) }
    const layout = { nodes: listPeers(this.nodes), helpers: listPeers(this.helpers), ...spare }
    this.clients = new GuestClients(world, program, layout, {
      exec: ({ node, argv }) => findNode(this.all, node).exec(argv),
      argv: async (node) => findNode(this.all, node).jail.tree.argv,
    })
    world.supervisor.send('set_clients', { node: this.all.length })
    this.faults = createSupervisedFaults(
      { ...world, processes: this.processes, names: this.nodes.map(({ name }) => name) },
      {
        ...request,
        seed,
        locateData: (node) => findNode(this.nodes, node).jail.locateDisk(),
        askTime: (node) => this.askForTime(node),
      },
    )
  }

  describeWithAssertions({ outsideHosts }: ClusterPlan): RunningCluster {
    const cluster = this.describe()
    const captured = this.world.capture?.attach(cluster, this.jailNames) ?? cluster
    const watched = this.assertions.attach(captured, async () => {
      await Promise.all(this.all.map(({ name, jail }) => this.readAssertions(name, jail)))
    })
    return withOutsideHosts(watched, this.world.supervisor, this.jailNames, outsideHosts)
  }

  private get jailNames(): readonly string[] {
    return [...this.all.map(({ name }) => name), CLIENTS]
  }

  private async readAssertions(node: string, { root }: Jail): Promise<void> {
    const { system, hasAssertions } = this.request
    const { supervisor } = this.world
    if (!hasAssertions && !system.runsTestTemplate) return
    const file = root + findSdkFile(system)
    const load = () => loadSdkFile(supervisor.toHostPath(file), supervisor.toHostPath(root))
    await supervisor.readFiles(file, load, (loaded) => addSdkFile(this.assertions, node, loaded))
  }

  private describe(): RunningCluster {
    const { all, nodes, helpers, clients, listeners } = this
    const { supervisor, clock, contact } = this.world
    const { system } = this.request
    const links = new Links(supervisor, clock, this.jailNames)
    const running: RunningCluster = {
      nodes: nodes.map(({ plan }) => toClusterNode(plan.peer)),
      helpers: helpers.map(({ plan }) => toClusterNode(plan.peer)),
      ...omitUndefined({ spareDisks: system.spareDisks }),
      facts: {
        cluster: 'made of processes on virtual time',
        memory: `${NODE_MEMORY_GB} GB for each node`,
        ...omitUndefined({ path: this.clientPath }),
        image: [...new Set(all.map(({ plan }) => plan.image.name))].join(', '),
      },
      contact,
      clients: clients.replace(system.clients),
      setUp: (request, signal) => clients.setUp(request, signal),
      runCommand: (name, node, signal) => clients.rpc.call('command', [name, node], signal),
      network: links,
      traffic: links.traffic,
      readLink: (link) => links.readUse(link),
      requests: new SupervisedRequests(this.world, this.jailNames),
      processes: this.processes,
      skipKeepalives: (beyondMs, resetsAll) => skipKeepalives(supervisor, this.jailNames, beyondMs, resetsAll),
      ...this.faults,
      ...this.describeMembership(() => running),
      logs: {
        follow: async (listener) => {
          listeners.add(listener)
          return () => listeners.delete(listener)
        },
      },
      uptimeMs: () => clock.now() / 1e6,
      sleep: (ms, signal) => sleep(clock, milliseconds(ms), signal),
      exec: async (node, argv) => findNode(all, node).exec(argv),
      primaries: () => clients.rpc.call('primaries', undefined).catch(() => []),
      awaitReady: (deadlineMs, signal) => this.awaitReady(deadlineMs, signal),
      watchNodes: (observe) => this.watchNodes(observe),
      readOutput: async (node) => findNode(all, node).readOutput(),
      watchOutput: (write) => {
        for (const { name } of all) write(name, '')
        listeners.add(({ node, text }) => write(node, `${text}\n`, clock.now() / 1e6))
        return async () => {
          for (const { log } of all) log.finishLines()
        }
      },
      readFiles: (node, path, maxBytes) => readJailFiles(supervisor, findNode(all, node).jail.root, path, maxBytes),
      saveLogs: async (folder) => {
        await mkdir(folder, { recursive: true })
        const logs = clients.log.count > 0 ? [...all, { name: CLIENTS, log: clients.log }] : all
        for (const { name, log } of logs) await writeFile(locateLog(folder, name), log.format(supervisor.startDate))
      },
      down: async () => void (await supervisor.close()),
    }
    return running
  }

  private describeMembership(cluster: () => RunningCluster): Pick<RunningCluster, 'membership'> {
    const { membership: hooks } = this.request.system
    if (hooks === undefined) return {}
    const describe = (nodes: readonly ServerNode[]) => nodes.map(({ plan }) => toClusterNode(plan.peer))
    const membership = clusterMembership({
      protocol: this.clients.replaceMembership(hooks),
      own: describe(this.nodes),
      spare: describe(this.spare),
      outside: this.outside,
      processes: this.processes,
      write: async (name, files) => {
        for (const [path, text] of Object.entries(files)) findNode(this.all, name).jail.write(path, text)
      },
      // The hooks run in the clients' process, which has its own connections.
      messages: createTcpMessages([]),
      cluster,
      clock: this.world.clock,
    })
    return { membership }
  }

  private watchNodes(observe: (observation: Observation) => void): ExitSubscription {
    this.observe = observe
    const { supervisor, clock } = this.world
    this.supervision.startSchedules(supervisor.startDate.getTime() + clock.now() / 1e6, observe)
    for (const { lastExit, plan } of this.all)
      if (lastExit && plan.spec.settings?.restart) this.supervision.handleExit(lastExit, observe)
    const stop = (): void => {
      this.observe = undefined
      this.supervision.stop()
    }
    return { stop }
  }

  private async awaitReady(deadlineMs: number, signal: AbortSignal): Promise<void> {
    const { nodes, helpers } = this
    const { clock } = this.world
    const { systemName, progress } = this.request
    const isStart = !this.hasStarted
    this.hasStarted = true
    if (isStart) await startInOrder([...nodes, ...helpers], { clock, signal, progress })
    const ask = (either: AbortSignal) => this.clients.rpc.call('ready', undefined, either)
    await awaitReady({
      systemName,
      progress,
      clock,
      nodes,
      helpers,
      isStart,
      deadlineMs,
      signal,
      ask,
    })
    if (!isStart) return
    // Docker starts services at about the same time, so no start may fail only because of their order.
    if (this.request.system.hasDynamicAddresses) this.world.supervisor.send('hide_stopped_nodes', {})
    // A power failure must not lose the files that were written during the setup.
    this.faults.disks?.writeBack(nodes.map(({ name }) => name))
    this.faults.disks?.startRecording(this.watched)
  }

  private describeProcesses(): Processes {
    const pick = (name: string): ServerNode => findNode([...this.nodes, ...this.spare], name)
    const onEach =
      (work: (node: ServerNode) => unknown) =>
      async (names: readonly string[]): Promise<void> =>
        void (await Promise.all(names.map(pick).map(work)))
    return {
      kill: onEach((node) => node.kill()),
      unplug: onEach((node) => this.world.supervisor.send('unplug', { node: this.all.indexOf(node) })),
      declaredGraceMs: sumDeclaredGraceMs(this.nodes),
      terminate: (names, graceMs) => Promise.all(names.map((name) => pick(name).terminate(graceMs))),
      start: onEach((node) => node.start()),
      changeAddress: createAddressChanger(
        this.world.supervisor,
        this.all.map(({ plan }) => plan),
      ),
      pause: onEach((node) => node.setPaused(true)),
      resume: onEach((node) => node.setPaused(false)),
      state: (name) => pick(name).readState(),
      list: (name) => pick(name).listProcesses(),
      signal: async (pids, signal) => {
        for (const pid of pids) this.world.supervisor.send('signal_process', { pid, signal: findSignalNumber(signal) })
      },
      wipe: onEach((node) => {
        node.wipe()
        if (this.nodes.includes(node)) this.faults.disks?.writeBack([node.name])
      }),
      isWiped: (name) => pick(name).isWiped(),
    }
  }

  private async askForTime(node: string): Promise<ReportedClock | undefined> {
    const { clock, supervisor } = this.world
    const late = new AbortController()
    const cancel = clock.after(milliseconds(ASK_MS), () => late.abort())
    const beforeMs = clock.now() / 1e6
    // A node that is stopped or partitioned does not answer.
    const reported = await this.clients.rpc.call('wallTime', node, late.signal).catch(() => undefined)
    cancel()
    const halfMs = (clock.now() / 1e6 - beforeMs) / 2
    return (
      reported && {
        offsetMs: reported.ms - supervisor.startDate.getTime() - beforeMs - halfMs,
        withinMs: reported.withinMs + halfMs,
      }
    )
  }
}
