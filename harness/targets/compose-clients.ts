/**
 * Connects a built-in client to the services of a compose file. A node is ready once its health check passes (if it has
 * one) and it answers the client (if it serves clients). This module reads no files, so it also works on virtual time.
 */

import { listServingNodes } from '../backends/cluster.ts'
import type { Catalog } from '../base/catalog.ts'
import { monotonicMs } from '../base/clock.ts'
import { BrokenClient, messageOf, UsageError } from '../base/errors.ts'
import { addSecretVariables } from '../base/secrets.ts'
import type { ClientContext } from '../plugin/client.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { Target } from '../plugin/protocol.ts'
import type { System } from '../plugin/system.ts'
import { type ChosenClient, type ClientChoice, chooseClient } from './client-choice.ts'
import { type Probe, runProbes } from './kubernetes/probes.ts'
import { expandArgv, readFileVariables } from './login.ts'

interface TestedService {
  readonly name: string
  /** The port that clients use; absent if no clients connect to the service. */
  readonly port?: number
  readonly environment: Target['environment']
  readonly health: readonly string[] | undefined
  readonly healthIntervalMs?: number
}

interface DirectoryEntry {
  readonly name: string
  readonly aliases: readonly string[]
  readonly port?: number
}

interface AskedClients extends ClientChoice {
  /** All services that start. Present if the clients use the whole project. */
  readonly directory?: readonly DirectoryEntry[]
  readonly services: readonly TestedService[]
  /** Whether any service gets both clients and faults. Only then can schism find the leader and target it. */
  readonly canLead: boolean
  /** Further conditions for readiness, by container. */
  readonly probes?: Readonly<Record<string, Probe>>
}

export type SystemClientFields = Pick<
  System,
  'options' | 'drivers' | 'clients' | 'claims' | 'primaries' | 'ready' | 'wallTime' | 'setUp' | 'runsTestTemplate'
>

export default function describeClients(asked: AskedClients, catalog: Catalog): SystemClientFields {
  const chosen = chooseClient(asked, catalog)
  const access = new ServiceAccess(chosen, asked.services, asked.directory)
  const { wallTime, drivers = [] } = chosen.protocol
  const { primaries, ...described } = chosen.describeSystem((context) => access.target(context))
  return {
    ...described,
    drivers,
    ...(chosen.protocol.runs === 'commands' && { runsTestTemplate: true }),
    ...(primaries && asked.canLead && { primaries }),
    ready: async (cluster, signal) => {
      if (asked.probes) await runProbes(asked.probes, cluster, signal)
      await access.ready(cluster, signal)
    },
    ...(wallTime && {
      wallTime: async (node, cluster, signal) =>
        node.serves ? wallTime(access.target({ cluster, node, options: {} }), signal) : undefined,
    }),
  }
}

/** Returns the service that a container belongs to. For example, the replica `redis-2` belongs to `redis`. */
export const findService = (services: readonly string[], member: string): string =>
  services.includes(member) ? member : member.replace(/-\d+$/, '')

/** A starting server may reject logins until it has created the user. After this long, the rejection is final. */
const LOGIN_GRACE_MS = 3000

/** Nothing but the clients waits for these health checks, so a longer interval would only delay the run. */
const MAX_HEALTH_PAUSE_MS = 1000

const listContainers = ({ nodes, helpers = [] }: Cluster, directory: readonly DirectoryEntry[]) => {
  const services = directory.map(({ name }) => name)
  return [...nodes, ...helpers].map((node) => {
    const { name, aliases, port } = directory[services.indexOf(findService(services, node.name))]!
    return { node, names: [node.name, node.service ?? name, name, ...aliases], port }
  })
}

/** Waiting cannot help a healthcheck whose program the image lacks. */
const refuseMissingCommand = (error: unknown): void => {
  if (messageOf(error).includes('executable file not found'))
    throw new BrokenClient(`healthcheck of ${messageOf(error)}`)
}

class ServiceAccess {
  /** The login details that were read from each node's container. They supplement the details in the compose file. */
  private readonly learned = new Map<string, Pick<Target, 'environment' | 'command'>>()
  /** The time at which each node started rejecting logins. */
  private readonly refusedSince = new Map<string, number>()

  constructor(
    private readonly chosen: ChosenClient,
    private readonly services: readonly TestedService[],
    private readonly directory: readonly DirectoryEntry[] | undefined,
  ) {}

  private serviceOf(node: ClusterNode): TestedService {
    const names = this.services.map(({ name }) => name)
    return this.services[names.indexOf(findService(names, node.name))]!
  }

  /** Returns the address and login details that a client needs to connect to a node. */
  target(context: ClientContext): Target {
    const { cluster, node } = context
    return {
      ...context,
      node: this.redirected(node),
      cluster: {
        ...cluster,
        nodes: listServingNodes(cluster).map((other) => this.redirected(other)),
      },
      environment: this.serviceOf(node).environment,
      command: [],
      ...this.learned.get(node.name),
      argument: this.chosen.argument,
      ...(this.directory && { containers: listContainers(cluster, this.directory) }),
    }
  }

  private redirected(node: ClusterNode): ClusterNode {
    const { port } = this.serviceOf(node)
    return { ...node, endpoint: () => node.endpoint(port!) }
  }

  async ready(cluster: Cluster, signal: AbortSignal): Promise<void> {
    await Promise.all(
      [...new Set([...cluster.nodes, ...listServingNodes(cluster)])].map(async (node) => {
        await this.checkHealth(cluster, node, signal)
        if (!node.serves) return
        try {
          if (this.directory === undefined) await this.learn({ cluster, node, options: {} })
          await this.chosen.protocol.ready(this.target({ cluster, node, options: {} }), signal)
        } catch (error) {
          if (error instanceof UsageError || error instanceof BrokenClient) throw error
          const why = `${node.name}: ${messageOf(error)}`
          throw this.isLocked(node.name, messageOf(error))
            ? new BrokenClient(
                `${why}: the compose file has no valid password for the client; give it with --client ${this.chosen.client}:PASSWORD`,
              )
            : new Error(why)
        }
      }),
    )
  }

  /** Each check starts a process, so one that fails is not repeated at once. */
  private async checkHealth(cluster: Cluster, node: ClusterNode, signal: AbortSignal): Promise<void> {
    const { health, healthIntervalMs = 0 } = this.serviceOf(node)
    if (health === undefined) return
    await cluster.exec(node.name, health).catch(async (error: unknown) => {
      refuseMissingCommand(error)
      if (healthIntervalMs > 0) await cluster.sleep(Math.min(healthIntervalMs, MAX_HEALTH_PAUSE_MS), signal)
      throw error
    })
  }

  /** Whether a server has been rejecting logins for longer than `LOGIN_GRACE_MS`. */
  private isLocked(node: string, reason: string): boolean {
    if (this.chosen.protocol.refusal?.test(reason) !== true) {
      this.refusedSince.delete(node)
      return false
    }
    const since = this.refusedSince.getOrInsertComputed(node, monotonicMs)
    return monotonicMs() - since > LOGIN_GRACE_MS
  }

  /** Reads and caches a node's credentials, which may be in files inside the container. */
  private async learn(context: ClientContext): Promise<void> {
    const { name } = context.node
    if (this.learned.has(name)) return
    const asked = this.target(context)
    const environment = { ...asked.environment, ...(await readFileVariables(asked)) }
    const command = expandArgv((await context.cluster.argv?.(name)) ?? [], environment)
    const login = await this.chosen.protocol.login?.({ ...asked, environment, command })
    addSecretVariables({ ...environment, ...login })
    this.learned.set(name, { environment: { ...environment, ...login }, command })
  }
}
