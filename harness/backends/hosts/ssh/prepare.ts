/** Gives each node of a run its host, and checks all hosts before anything starts on one of them. */
import { hostname } from 'node:os'
import { UsageError } from '../../../base/errors.ts'
import { settleAll, succeeds } from '../../../base/promises.ts'
import type { NodeSpec } from '../../../plugin/container.ts'
import type { Member, Peer } from '../../../plugin/members.ts'
import type { Machine, SshHosts } from '../../backend.ts'
import type { ClusterRequest } from '../../cluster.ts'
import type { LogAccess } from '../../node-files.ts'
import { listSpareMembers } from '../../shared/membership.ts'
import { nameRunData } from '../cluster.ts'
import { TlsGates } from '../tls.ts'
import { AttachedNode } from './attached.ts'
import { closeHost, type Host, openHost, requireAbilities, requireBasics } from './host.ts'
import { openLogAccess } from './log-files.ts'
import type { HostNode } from './node.ts'
import { includesPort } from './sockets.ts'
import { StartedNode } from './started.ts'

/** A host that is still healing after the last run has this long to finish. */
const LOCK_WAIT_S = 10

export interface PreparedNodes {
  /** The initial members. `all` has them and then the spare nodes, and so has `peers`. */
  readonly own: readonly HostNode[]
  readonly all: readonly HostNode[]
  readonly peers: readonly Peer[]
  readonly tls: TlsGates | undefined
  readonly logAccess: LogAccess
}

/** @throws UsageError or EnvironmentError; the hosts are then as they were */
export const prepareNodes = async (request: ClusterRequest, given: SshHosts): Promise<PreparedNodes> => {
  const { system, runId, needs = {}, signal, progress } = request
  const { ports, attachment } = given
  const own = system.members(request.nodes)
  const members = [...own, ...listSpareMembers(request)]
  const owner = `the run ${runId} from ${hostname()}`
  const opening = assignMachines(members, given.machines).map((machine) =>
    openHost(machine, owner, LOCK_WAIT_S, signal),
  )
  try {
    const hosts = await settleAll(opening)
    await settleAll(hosts.map((host) => check(host, given, needs)))
    for (const { label, hasRepaired } of hosts) if (hasRepaired) progress(`${label}: undid what an earlier run left`)
    const twin = hosts.find(({ address }, nth) => hosts.findIndex((one) => one.address === address) < nth)
    if (twin !== undefined)
      throw new UsageError(`two hosts have the address ${twin.address}; give each its own, as in ${twin.label}/ADDRESS`)
    const peers = members.map((member, nth) => ({ ...member, address: hosts[nth]!.address }))
    const all = peers.map((peer, nth): HostNode => {
      if (attachment) return new AttachedNode(peer.name, hosts[nth]!, attachment, progress)
      // As in containers, a spare node is not among the peers with which the cluster is founded.
      const spec = requireHostSpec(peer, system.spec(peer, peers.slice(0, own.length), request.options))
      return new StartedNode(peer.name, hosts[nth]!, { spec, peers, ports, namespace: nameRunData(runId) })
    })
    signal.throwIfAborted()
    await settleAll(all.map((node) => node.prepare()))
    const logAccess = await openLogAccess(all, request.logPaths)
    const single = ports.flatMap(([first, last]) => (first === last ? [first] : []))
    const endpoints = hosts.flatMap(({ clientHost }) => single.map((port) => ({ host: clientHost, port })))
    const tls = given.tls && (await new TlsGates(given.tls).open(endpoints))
    return { own: all.slice(0, own.length), all, peers, tls, logAccess }
  } catch (error) {
    await Promise.all(opening.map((host) => succeeds(host.then(closeHost))))
    throw error
  }
}

const check = async (host: Host, { ports, attachment }: SshHosts, needs: NonNullable<ClusterRequest['needs']>) => {
  if (includesPort(ports, host.sshPort))
    throw new UsageError(`--ports: ${host.sshPort} is the ssh port of ${host.label}; expected only the system's ports`)
  await requireBasics(host, attachment === undefined)
  await requireAbilities(host, needs)
}

/** A node gets the host that names it, or else the next one without a name. */
const assignMachines = (members: readonly Member[], machines: readonly Machine[]): readonly Machine[] => {
  const unnamed = machines.filter(({ node }) => node === undefined)
  return members.map(({ name }) => {
    const machine = machines.find(({ node }) => node === name) ?? unnamed.shift()
    if (machine !== undefined) return machine
    throw new UsageError(
      `--hosts: none is left for ${name}; the nodes are ${members.map((one) => one.name).join(', ')}`,
    )
  })
}

/** @throws UsageError if the node needs what only a container engine gives it */
const requireHostSpec = ({ name }: Peer, spec: NodeSpec): NodeSpec => {
  const other = Object.keys(spec.settings ?? {}).find((setting) => setting !== 'workingFolder')
  if (other !== undefined) throw new UsageError(`${name}: settings.${other} works only in containers, not with --hosts`)
  if (spec.argv.length === 0) throw new UsageError(`${name}: expected a command in argv, because hosts have no image`)
  return spec
}
