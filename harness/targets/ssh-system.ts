/**
 * Puts a system on the user's own machines: `schism test ./etcd.ts --hosts a,b,c --ports 2379,2380`. It keeps its
 * clients and hooks, and loses what comes from its image.
 */
import { existsSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import type { SshSystem } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { Machine, SshHosts, Target } from '../backends/backend.ts'
import type { PortRange } from '../backends/shared/agent/addresses.ts'
import { UNKNOWN_VERSION } from '../backends/shared/versions.ts'
import { UsageError } from '../base/errors.ts'
import { addPublicText } from '../base/secrets.ts'
import type { Fault } from '../plugin/fault.ts'
import type { System } from '../plugin/system.ts'
import { withFreshKeys } from './fresh-keys.ts'
import { readTlsSettings } from './tls-settings.ts'

/**
 * Matches `[NODE=][USER@]HOST[/ADDRESS]`. No part may begin with a hyphen or have a character that a shell interprets,
 * because `ssh` puts the user and the host into the shell command of a ProxyCommand.
 */
const MACHINE = /^(?:(\w[\w.-]*)=)?((?:\w[\w.@+-]*@)?\w[\w.-]*)(?:\/(.*))?$/

/** @throws UsageError */
export const parseMachines = ({ hosts, sshConfig }: Pick<SshSystem, 'hosts' | 'sshConfig'>): readonly Machine[] => {
  if (sshConfig !== undefined && !existsSync(sshConfig)) throw new UsageError(`--ssh-config ${sshConfig}: no such file`)
  // Keep the hosts out of this message, because they may hold a password.
  if (hosts.some((text) => text.includes(':')))
    throw new UsageError('--hosts: expected names for ssh, without ports or passwords; these belong in your ssh config')
  const machines = hosts.map((text): Machine => {
    const [, node, destination, address] = MACHINE.exec(text) ?? []
    if (destination !== undefined && (address === undefined || isIPv4(address)))
      return { destination, ...omitUndefined({ node, address, sshConfig }) }
    throw new UsageError(`--hosts ${text}: expected [NODE=][USER@]HOST[/IPV4-ADDRESS]`)
  })
  for (const names of [machines.map(({ destination }) => destination), machines.flatMap(({ node }) => node ?? [])]) {
    const twice = names.find((name, nth) => names.indexOf(name) < nth)
    if (twice !== undefined) throw new UsageError(`--hosts: ${twice} is there twice; a host runs one node`)
  }
  return machines
}

const parsePortRange = (text: string): PortRange => {
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? []
  const [first, last] = [Number(from), Number(to)]
  if (first >= 1 && first <= last && last <= 65_535) return [first, last]
  throw new UsageError(`--ports ${text}: expected a port or a range, such as 2379 or 9100-9200`)
}

/** nftables refuses ranges that overlap. */
const mergeRanges = (ranges: readonly PortRange[]): readonly PortRange[] => {
  const merged: [number, number][] = []
  for (const [first, last] of ranges.toSorted(([a], [b]) => a - b)) {
    const previous = merged.at(-1)
    if (previous !== undefined && first <= previous[1]) previous[1] = Math.max(previous[1], last)
    else merged.push([first, last])
  }
  return merged
}

/** Says why a fault cannot act on nodes that schism has not started. */
const whyRefused = ({ needs, harm, effects }: Fault, { startCommand }: SshSystem): string | undefined => {
  if (harm === 'deletes-data' || needs.includes('membership')) return 'with --attach, schism deletes no data'
  const endsNodes = needs.includes('processes') && !effects?.freezes
  return endsNodes && startCommand === undefined ? 'it needs --start-command to bring a node back' : undefined
}

/** The sizes that the hosts can hold. Nodes that already run are all part of the cluster. */
const fitSizes = (system: System, given: SshSystem): System['sizes'] => {
  const { length } = given.hosts
  const counts = system.sizes.allowed.map((size) => system.members(size).length)
  const allowed = system.sizes.allowed.filter((_, nth) =>
    given.attach ? counts[nth] === length : counts[nth]! <= length,
  )
  if (allowed.length > 0) return { default: Math.max(...allowed), allowed, isDeclared: true }
  throw new UsageError(`--hosts: found ${length}, but ${given.system} needs ${counts.join(' or ')}, one for each node`)
}

/** @param found the system as it would run in containers @throws UsageError */
export const placeOnHosts = (given: SshSystem, found: Target): Target & { readonly remarks: readonly string[] } => {
  const { versions, upgrades, program, membership, ...kept } = found.system
  if (found.source?.test !== undefined)
    throw new UsageError(
      `${given.system}: a test of a compose file cannot run on hosts; expected a system (defineSystem)`,
    )
  if (kept.helpers?.length && !given.attach)
    throw new UsageError(
      `${given.system}: schism cannot start its helper containers on hosts; start all yourself, and use --attach`,
    )
  const { startCommand, logCommand } = given
  if (!given.attach && (startCommand ?? logCommand) !== undefined)
    throw new UsageError(`--${startCommand === undefined ? 'log' : 'start'}-command: only works with --attach`)
  const ranges = given.ports.map(parsePortRange)
  if (ranges.length === 0) throw new UsageError('--ports: expected the ports of the nodes')
  const machines = parseMachines(given)
  addPublicText(given.hosts.join(' '))
  const sizes = fitSizes(found.system, given)
  const names = kept.members(Math.max(sizes.default + 1, ...kept.sizes.allowed)).map(({ name }) => name)
  const stray = machines.find(({ node }) => node !== undefined && !names.includes(node))
  if (stray !== undefined)
    throw new UsageError(`--hosts: no node is called ${stray.node}; expected one of ${names.join(', ')}`)
  const fresh = given.attach ? withFreshKeys(kept) : undefined
  const system: System = {
    ...kept,
    version: UNKNOWN_VERSION,
    sizes,
    ...(fresh ? { clients: fresh.clients, helpers: [], spareDisks: 0 } : omitUndefined({ membership })),
  }
  const reasons = [...found.catalog.faults].map(
    ([name, fault]) => [name, given.attach && whyRefused(fault, given)] as const,
  )
  const refusedFaults = new Map(reasons.flatMap(([name, reason]) => (reason ? [[name, reason]] : [])))
  const faults = new Map(found.catalog.faults)
  for (const name of refusedFaults.keys()) faults.set(name, { ...faults.get(name)!, isOnlyIfNamed: true })
  const hosts: SshHosts = {
    machines,
    ports: mergeRanges(ranges),
    refusedFaults,
    refusedDataTypes: fresh?.dropped ?? [],
    tls: readTlsSettings(given),
    ...(given.attach && { attachment: { port: ranges[0]![0], ...omitUndefined({ startCommand, logCommand }) } }),
  }
  const systems = new Map([...found.catalog.systems, [found.spec.system, system]])
  return { spec: found.spec, system, hosts, catalog: { ...found.catalog, systems, faults }, remarks: [] }
}
