/**
 * Builds a user's system from parts: other systems that run beside its own nodes, and the clients of a protocol. A part
 * sees only its own nodes, so it does not depend on the combined system.
 */
import { chooseImage, findVersion } from '../backends/shared/versions.ts'
import { BrokenClient, messageOf, UsageError } from '../base/errors.ts'
import { parseOptions } from '../base/options.ts'
import type { ClientContext } from '../plugin/client.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { DataType } from '../plugin/data-types.ts'
import type { ClusterNode, Member, Peer } from '../plugin/members.ts'
import type { OptionValues } from '../plugin/options.ts'
import type { OpenTarget, Protocol, Target } from '../plugin/protocol.ts'
import type { Claim, System } from '../plugin/system.ts'

export interface PartSettings {
  /** The part's number of nodes, like `--nodes`. Default: the system's default size. */
  readonly nodes?: number
  /** The part's version, like `--version`. Default: the system's default version. */
  readonly version?: string
  /** The part's options, like `--option`. `schism list` shows the available options. */
  readonly options?: Readonly<Record<string, string | number>>
}

/** A system that runs inside a larger system (see `withParts`), with its settings. */
export interface Part extends PartSettings {
  readonly system: System
}

class PlacedPart {
  readonly system: System
  readonly version: string
  readonly options: OptionValues
  /** The members with their original roles, as the part sees them. */
  private readonly own: readonly Member[]
  /** The members with their roles in the combined system. */
  readonly members: readonly Member[]

  constructor(
    readonly name: string,
    { system, nodes = system.sizes.default, version = system.version, options = {} }: Part,
  ) {
    const { allowed } = system.sizes
    if (!allowed.includes(nodes))
      throw new UsageError(`part ${name}: found ${nodes} nodes, expected ${allowed.join(', ')}`)
    if (system.helpers?.length) throw new UsageError(`part ${name}: a part cannot have helpers`)
    const texts = Object.entries(options).map(([option, value]) => [option, String(value)])
    this.system = system
    this.version = findVersion(system, version)
    this.options = parseOptions(system.options, Object.fromEntries(texts), `part ${name}: option`)
    this.own = system.members(nodes)
    this.members = this.own.map((member) => ({
      name: member.name,
      // Give each part its own roles, because faults choose majorities among the nodes of one role.
      role: member.role === 'server' ? name : `${name}-${member.role}`,
      serves: false,
    }))
  }

  has({ name }: Member): boolean {
    return this.own.some((member) => member.name === name)
  }

  /** Restores the node's original role and sets the part's version. */
  restore<N extends Member>(node: N): N {
    return { ...node, ...this.own.find(({ name }) => name === node.name), version: this.version }
  }

  select<N extends Peer>(nodes: readonly N[]): readonly N[] {
    return nodes.filter((node) => this.has(node)).map((node) => this.restore(node))
  }

  narrow(cluster: Cluster): Cluster {
    return { ...cluster, nodes: this.select(cluster.nodes) }
  }
}

/**
 * Adds other systems to yours, such as a database to your workers. Faults target their nodes too; clients do not.
 *
 * The nodes of a part keep their names (`r1`, `s1`). Its servers get the part's name as their role; other roles get
 * that name as a prefix: `redis` and `redis-sentinel`. Your `spec` finds them in `peers`, and your `ready` is called
 * once all parts are ready. Unless your system has `primaries`, the target `leader` means the leader of the first part.
 * @throws UsageError if two nodes have the same name, or a part has no such size, version or option
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineSystem, withParts } from 'schism'
 * import { httpClients, redisSentinel } from 'schism/systems'
 *
 * const api = defineSystem({
 *   summary: 'my service',
 *   image: { reference: 'my-service' },
 *   version: '1',
 *   sizes: { default: 1, allowed: [1] },
 *   members: () => [{ name: 'api', role: 'api', serves: true }],
 *   spec: () => ({ argv: ['my-service', '--sentinels', 's1,s2,s3'] }),
 *   ...(await httpClients({ port: 8080, claims: { set: { model: 'eventual', says: 'no add is lost' } } })),
 * })
 * const system = withParts(api, { redis: await redisSentinel() })
 * assert.equal(system.members(1).filter(({ role }) => role === 'redis-sentinel').length, 3)
 * ```
 */
export const withParts = (own: System, given: Readonly<Record<string, Part>>): System => {
  if (own.program !== undefined) throw new UsageError('a simulated system cannot have parts')
  const parts = Object.entries(given).map(([name, part]) => {
    if (part?.system !== undefined) return new PlacedPart(name, part)
    throw new UsageError(`part ${name}: expected a part such as "await redisSentinel()"`)
  })
  for (const size of own.sizes.allowed) requireUniqueNames(own, size, parts)
  const partOf = (node: Member) => parts.find((part) => part.has(node))
  const leading = parts.find(({ system }) => system.primaries !== undefined)
  const systems = [own, ...parts.map(({ system }) => system)]
  const spareDisks = systems.flatMap((system) => system.spareDisks ?? [])
  const readyMs = systems.flatMap((system) => system.readyMs ?? [])
  // Drop `upgrades`, because an upgrade would start the parts' nodes from the main system's image.
  const { upgrades: _, hasAllInDataFolder: __, ...kept } = own
  return {
    ...(leading && {
      primaries: (cluster, signal) => leading.system.primaries!(leading.narrow(cluster), signal),
    }),
    ...kept,
    ...(systems.every((system) => system.hasAllInDataFolder) && { hasAllInDataFolder: true }),
    ...(spareDisks.length > 0 && { spareDisks: Math.min(...spareDisks) }),
    ...(systems.some(({ needsOperator }) => needsOperator) && { needsOperator: true }),
    ...(readyMs.length > 0 && { readyMs: Math.max(...readyMs) }),
    drivers: systems.flatMap(({ drivers = [] }) => drivers),
    members: (nodes) => [...own.members(nodes), ...parts.flatMap(({ members }) => members)],
    imageOf: (member) => {
      const part = partOf(member)
      if (part === undefined) return own.imageOf?.(member)
      return chooseImage(part.system, part.restore(member), part.version, undefined)
    },
    spec: (node, peers, options) => {
      const part = partOf(node)
      if (part === undefined) return own.spec(node, peers, options)
      return part.system.spec(part.restore(node), part.select(peers), part.options)
    },
    ready: async (cluster, signal) => {
      for (const part of parts)
        await part.system.ready(part.narrow(cluster), signal).catch((error: unknown) => {
          throw new Error(`${part.name}: ${messageOf(error)}`, { cause: error })
        })
      await own.ready(cluster, signal)
    },
    wallTime: async (node, cluster, signal) => {
      const part = partOf(node)
      if (part === undefined) return own.wallTime?.(node, cluster, signal)
      return part.system.wallTime?.(part.restore(node), part.narrow(cluster), signal)
    },
  }
}

const requireUniqueNames = (own: System, size: number, parts: readonly PlacedPart[]): void => {
  const owners = new Map<string, string>()
  const groups = [
    { owner: 'your system', members: [...own.members(size), ...(own.helpers ?? [])] },
    ...parts.map(({ name, members }) => ({ owner: `the part ${name}`, members })),
  ]
  for (const { owner, members } of groups)
    for (const { name } of members) {
      if (owners.has(name)) throw new UsageError(`${owners.get(name)} and ${owner} both have a node named ${name}`)
      owners.set(name, owner)
    }
}

export interface ClientSettings {
  /** What your system promises for each data type that is to be tested. */
  readonly claims: { readonly [T in DataType]?: Claim }
  /** The port of the nodes that serve clients; default: the protocol's usual one. */
  readonly port?: number
  /** The client's argument, as in `--client NAME:ARGUMENT`: a password, a path prefix or a command. */
  readonly argument?: string
  /** Variables from which the client takes its login, such as `POSTGRES_USER`. */
  readonly environment?: Readonly<Record<string, string>>
}

/** The fields of a `System` that a protocol's clients provide. */
export type ProtocolClients = Pick<System, 'options' | 'drivers' | 'clients' | 'claims' | 'ready' | 'setUp'>

/**
 * Gives your system the clients of a protocol. The system is ready when all nodes that serve clients answer.
 * `schism/systems` exports a wrapper for each built-in protocol.
 * @throws UsageError without a port, or for a data type for which the protocol has no client
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { type Protocol, protocolClients } from 'schism'
 *
 * const constant: Protocol = {
 *   summary: 'always answers 1',
 *   ready: async () => {},
 *   clients: { id: async () => ({ invoke: async () => 1, close: async () => {} }) },
 * }
 * const claims = { id: { model: 'linearizable', says: 'ids are unique' } } as const
 * assert.deepEqual(Object.keys(protocolClients(constant, { port: 80, claims }).clients), ['id'])
 * ```
 */
export const protocolClients = (
  protocol: Protocol,
  { claims, port = protocol.port, argument = '', environment = {} }: ClientSettings,
): ProtocolClients => {
  if (port === undefined) throw new UsageError('port: expected the port for clients, found nothing')
  const redirect = (node: ClusterNode) => ({ ...node, endpoint: () => node.endpoint(port) })
  const listServers = ({ nodes }: Cluster) => nodes.filter(({ serves }) => serves)
  const toTarget = (context: ClientContext): Target => ({
    ...context,
    node: redirect(context.node),
    cluster: { ...context.cluster, nodes: listServers(context.cluster).map(redirect) },
    environment,
    command: [],
    argument,
  })
  const clients = (Object.keys(claims) as DataType[]).map((type) => {
    const open = (protocol.clients[type] as OpenTarget | undefined) ?? protocol.openOther?.(type)
    if (open !== undefined) return [type, (context: ClientContext) => open(toTarget(context))]
    const known = Object.keys(protocol.clients).join(', ')
    throw new UsageError(`claims: found the data type ${type}, expected one of ${known}`)
  })
  return {
    options: protocol.options ?? {},
    drivers: protocol.drivers ?? [],
    clients: Object.fromEntries(clients),
    claims: () => claims,
    setUp: async (request, signal) =>
      protocol.setUp?.({ ...request, contexts: request.contexts.map(toTarget) }, signal),
    ready: async (cluster, signal) => {
      for (const node of listServers(cluster))
        await protocol.ready(toTarget({ cluster, node, options: {} }), signal).catch((error) => {
          if (error instanceof UsageError || error instanceof BrokenClient) throw error
          throw new Error(`${node.name}: ${messageOf(error)}`, { cause: error })
        })
    },
  }
}
