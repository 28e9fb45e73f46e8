/**
 * Turns the services of a compose file into a system. Their containers are the nodes, and a built-in client connects to
 * them.
 */

import { extname, join } from 'node:path'
import { omitUndefined } from '../../results/defined.ts'
import { READY_MS } from '../backends/cluster.ts'
import { findHealthWindowMs } from '../backends/shared/lifecycle.ts'
import type { Catalog } from '../base/catalog.ts'
import type { NetworkPlan, NodeSpec } from '../plugin/container.ts'
import { JOB_ROLE, type Member, type Peer } from '../plugin/members.ts'
import type { Protocol } from '../plugin/protocol.ts'
import type { System } from '../plugin/system.ts'
import { describeTemplateDefaults, hasSeededRandomness, withAntithesisFiles } from './antithesis/containers.ts'
import { type ClientChoice, chooseClient } from './client-choice.ts'
import { planNetwork, reportNetworkDifferences } from './compose/networks.ts'
import { listOmittedParts } from './compose/omitted.ts'
import { addPreStart, buildPreStartSpec, listPreStarts, needsOwnPreStart, type PreStart } from './compose/pre-start.ts'
import { ComposeProject } from './compose/read.ts'
import { type GrantedPrivileges, listUnconfirmedSubnets, requireConsent } from './compose/rights.ts'
import { completeSelection, mayFinish } from './compose/roles.ts'
import {
  countReplicas,
  isJob,
  listContainers,
  listDependencies,
  type ServiceSelection,
  selectServices,
} from './compose/select.ts'
import { buildNodeSpec, findHealthCommand, listTcpPorts, readHealthTimes, resolveImage } from './compose/spec.ts'
import { reportVolumeDifferences } from './compose/volumes.ts'
import describeClients, { findService, type SystemClientFields } from './compose-clients.ts'
import { findSpecProblem, withContainerRules } from './container-rules.ts'
import { completeSpec, listProbes } from './kubernetes/spec.ts'
import { findPortInCommand } from './login.ts'
import { NO_PORT, noClient } from './no-client.ts'

/** Services of a compose file as a system: `schism test --compose … --service … --client …`. */
export interface ComposeSystem extends ClientChoice, GrantedPrivileges {
  /** The compose files. Later files override earlier files. */
  readonly compose: readonly string[]
  /** Env files to read instead of the `.env` beside the first compose file. */
  readonly envFiles?: readonly string[]
  /** Globs of the services that faults target. May be empty if the files have only one service. */
  readonly services: readonly string[]
  /** Globs of the services that clients connect to. Defaults to `services`. */
  readonly clientServices?: readonly string[]
  /** Globs of extra services to start, although no tested service depends on them. */
  readonly helpers?: readonly string[]
  /** The services that end when their work is done. The system is ready only after that. */
  readonly jobs?: readonly string[]
  /** The port that clients use. By default, it is inferred from the compose file. */
  readonly port?: number
}

/** Builds a system from compose files. @throws UsageError that names the position in the file, or the invalid option */
export const createComposeSystem = (asked: ComposeSystem, catalog: Catalog, shell = process.env) => {
  const client = chooseClient(asked, catalog)
  const file = new ComposeProject(asked.compose, {
    shell,
    envFiles: asked.envFiles ?? [],
    jobs: asked.jobs ?? [],
  })
  const { runs } = client.protocol
  const wanted = completeSelection(file, asked, client.protocol)
  const selection = withoutOtherProtocols(selectServices(file, wanted), { file, asked, catalog })
  const composed = new Composed(file, selection, asked, runs)
  const services = [...new Set([...selection.tested, ...selection.serving])].map((name) => ({
    name,
    ...(selection.serving.includes(name) && {
      port: asked.port ?? portOf(file, name, client.protocol),
    }),
    environment: file.variablesOf(name),
    health: findHealthCommand(file.service(name)),
    ...omitUndefined({ healthIntervalMs: readHealthTimes(file.service(name)).intervalMs }),
  }))
  const specs = new Map<string, NodeSpec>()
  for (const service of composed.participants) {
    const place = { service, node: service, participants: composed.participants }
    // Called only to validate the service's image before anything runs.
    resolveImage(file, service)
    const spec = buildNodeSpec(file, place, () => [])
    const problem = findSpecProblem(spec)
    if (problem) throw file.errorAt(['services', service, problem.key], problem.message)
    specs.set(service, spec)
    reportVolumeDifferences(file, place)
  }
  requireConsent(file, specs, asked)
  const { askLeader } = asked
  const canLead = selection.tested.some((name) => selection.serving.includes(name))
  const directory = runs && [
    ...describeDirectory(file, specs),
    ...composed.preStarts.map(({ name }) => ({ name, aliases: [] })),
  ]
  const probes = file.manifests && listProbes(file.manifests.containers, services)
  const data = {
    client: asked.client,
    ...omitUndefined({ askLeader, directory, probes }),
    services,
    canLead,
  }
  const system = withContainerRules(file.file, composed.system(describeClients(data, catalog)))
  if (runs === 'commands' && !hasSeededRandomness)
    file.remark('the random numbers of the SDKs are not seeded, because this machine is not x86-64')
  file.remarkShared(composed.participants)
  reportNetworkDifferences(file, composed.participants)
  const { remarks, variables } = file
  const leftOut = { services: [...file.leftOut.services], settings: [...file.leftOut.settings] }
  const clientsFile = join(import.meta.dirname, `compose-clients${extname(import.meta.filename)}`)
  const source = { file: clientsFile, data, protocol: client.client, command: client.argument }
  const defaults = runs === 'commands' ? describeTemplateDefaults : undefined
  const name = asked.name ?? file.name
  const suggestReplicas = (nodes: number) => describeSingleReplicas(system, nodes)
  const jobPeriodMs = file.manifests?.jobPeriodMs
  return { name, system: { ...system, leftOut }, remarks, variables, source, defaults, suggestReplicas, jobPeriodMs }
}

/** Only the user knows whether a service is meant to run twice. One with a local database or lock is not. */
const describeSingleReplicas = ({ members, sizes }: System, nodes: number): string | undefined => {
  const all = members(nodes)
  const serving = all.filter(({ serves }) => serves)
  const hasReplicas = new Set(all.map(({ service }) => service)).size < all.length
  if (serving.length !== 1 || hasReplicas) return undefined
  const { service } = serving[0]!
  const how = sizes.allowed.includes(nodes + 1) ? 'add --nodes 2' : 'declare a second one'
  return `${service} ran as one replica. If it has several in production, ${how} to find the races between them`
}

/** The names and the first port of each service, by which the clients of a whole project find it. */
const describeDirectory = (file: ComposeProject, specs: ReadonlyMap<string, NodeSpec>) =>
  [...specs].map(([name, { settings }]) => ({
    name,
    aliases: settings?.aliases ?? [],
    ...omitUndefined({ port: listTcpPorts(file, name)[0] }),
  }))

/**
 * Keeps clients away from services that speak another protocol. With `--service worker,redis --client http`, only the
 * workers get clients. A service is skipped if all its ports are default ports of other protocols.
 */
const withoutOtherProtocols = (
  selection: ServiceSelection,
  { file, asked, catalog }: { file: ComposeProject; asked: ComposeSystem; catalog: Catalog },
): ServiceSelection => {
  const { client, protocol } = chooseClient(asked, catalog)
  // Keep the selection if the user chose the client services, or if the client may speak any protocol.
  if (asked.clientServices?.length || client === 'stdio' || isPortless(protocol)) return selection
  const others = [...catalog.protocols.values()]
    .map(({ port }) => port)
    .filter((port) => port !== protocol.port && port !== asked.port)
  const foreign = selection.serving.filter((service) => {
    const ports = listTcpPorts(file, service)
    return ports.length > 0 && ports.every((port) => others.includes(port))
  })
  if (foreign.length === selection.serving.length) return selection
  for (const service of foreign)
    file.remark(
      `gets faults but no clients, because its port is not for the client ${client}; --client-service overrides this`,
      service,
    )
  return { ...selection, serving: selection.serving.filter((name) => !foreign.includes(name)) }
}

class Composed {
  readonly participants: readonly string[]
  readonly preStarts: readonly PreStart[]

  constructor(
    private readonly file: ComposeProject,
    private readonly selection: ServiceSelection,
    private readonly consent: GrantedPrivileges,
    private readonly runs: Protocol['runs'],
  ) {
    this.participants = [...selection.tested, ...selection.helpers]
    this.preStarts = this.participants.flatMap((service) => listPreStarts(file, service))
  }

  system(clients: SystemClientFields): System {
    const { file, selection } = this
    const { tested } = selection
    const size = tested.reduce((sum, service) => sum + countReplicas(file, service), 0)
    const helpers = [
      ...selection.helpers.flatMap((service) => listContainers(file, service, selection)),
      ...this.preStarts.map(({ name }) => ({ name, role: JOB_ROLE, serves: false, service: name })),
    ]
    const isScalable = tested.length === 1 && !file.manifests && !needsOwnPreStart(file, tested[0]!)
    const image = resolveImage(file, tested[0]!)
    const readyMs = Math.max(
      ...this.participants.map((name) => findHealthWindowMs(readHealthTimes(file.service(name)))),
    )
    const omitted = listOmittedParts(file, this.participants)
    return {
      summary: `${[...new Set(tested.map((name) => file.groupOf(name)))].join(', ')} of ${file.file}`,
      image,
      version: 'reference' in image ? (/:([^:/]+)$/.exec(image.reference)?.[1] ?? 'latest') : 'own',
      sizes: {
        isDeclared: true,
        default: size,
        allowed: isScalable ? Array.from({ length: 99 }, (_, n) => n + 1) : [size],
      },
      ...clients,
      ...(readyMs > READY_MS && { readyMs }),
      ...(omitted.length > 0 && { omitted }),
      members: (nodes) =>
        tested.flatMap((service) =>
          listContainers(file, service, selection, tested.length === 1 ? nodes : countReplicas(file, service)),
        ),
      helpers,
      dependencies: listDependencies(file, selection),
      // A Service of Kubernetes keeps its address when its pods change.
      ...(!file.manifests && { hasDynamicAddresses: true }),
      network: (members) => this.network(members),
      imageOf: ({ name }) => this.findPreStart(name)?.image ?? resolveImage(file, this.serviceOf(name)),
      spec: (node, peers) => this.spec(node.name, peers),
    }
  }

  private network(members: readonly Member[]): NetworkPlan {
    const { file, participants, consent } = this
    const placed = members.flatMap(({ name }) =>
      this.findPreStart(name) ? [] : [{ name, service: this.serviceOf(name) }],
    )
    const unconfirmed = listUnconfirmedSubnets(file, participants, consent).map(({ subnet }) => subnet)
    return {
      ...planNetwork(file, placed, participants),
      ...(unconfirmed.length > 0 && { unconfirmed }),
    }
  }

  private spec(node: string, all: readonly Peer[]): NodeSpec {
    const { file, participants } = this
    const preStart = this.findPreStart(node)
    const service = preStart?.service ?? this.serviceOf(node)
    const containersOf = (other: string): readonly string[] =>
      all.flatMap(({ name }) => (this.serviceOf(name) === other ? [name] : []))
    const own = buildNodeSpec(file, { service, node, participants }, containersOf)
    if (preStart) return buildPreStartSpec(preStart, own, containersOf(service)[0]!)
    const plain = addPreStart(
      own,
      this.preStarts.findLast((one) => one.service === service),
    )
    const spec = this.runs === 'commands' ? withAntithesisFiles(plain) : plain
    if (file.manifests) return completeSpec(spec, file.manifests.containers.get(service)!, all)
    const isHelper = this.selection.helpers.includes(service)
    const isDeclaredJob = file.jobs.includes(service)
    const isWaitedFor = isJob(file, service, participants)
    const isClientTarget = this.selection.serving.includes(service) && this.runs !== 'commands'
    // If a server of an application ends with code 0, its actions stop working, and that is reported.
    const mayBeJob = this.runs === 'actions' ? spec.settings?.health === undefined : mayFinish(file, service)
    const settings = {
      ...spec.settings,
      ...(isDeclaredJob && { isOneShot: true as const }),
      // A job that ran again and again would never count as completed.
      ...(isHelper && isWaitedFor && spec.settings?.restart === 'always' && { restart: 'on-failure' as const }),
      ...((isHelper || mayBeJob) && !isClientTarget && { mayFinish: true as const }),
      ...(this.runs === 'actions' && mayBeJob && !isClientTarget && { mayBeJob: true as const }),
    }
    return { ...spec, settings, ...(settings.restart !== 'no' && { isSupervised: true }) }
  }

  private findPreStart(member: string): PreStart | undefined {
    return this.preStarts.find(({ name }) => name === member)
  }

  private serviceOf(member: string): string {
    return findService(this.participants, member)
  }
}

const isPortless = (protocol: Protocol): boolean => protocol === noClient || protocol.runs !== undefined

/**
 * Infers the client port: the port in the service's command, else the protocol's default, else the only declared port.
 */
const portOf = (file: ComposeProject, service: string, protocol: Protocol): number => {
  const ports = listTcpPorts(file, service)
  if (isPortless(protocol)) return ports[0] ?? NO_PORT
  const { entrypoint = [], command = [] } = file.service(service)
  const given = findPortInCommand([...entrypoint, ...command])
  if (given !== undefined && (protocol.port !== undefined || ports.length === 0)) return given
  if (protocol.port !== undefined && (ports.length === 0 || ports.includes(protocol.port))) return protocol.port
  if (ports.length === 1) return ports[0]!
  if (ports.length === 0)
    throw file.errorAt(
      ['services', service],
      'no port for the clients: add it to "ports" or "expose", name other services with --client-service, ' +
        'or use an option such as --port 8080',
    )
  throw file.errorAt(
    ['services', service],
    `several ports (${ports.join(', ')}): choose the one for the clients, such as --port ${ports[0]}`,
  )
}
