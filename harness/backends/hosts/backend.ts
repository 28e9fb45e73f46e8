/**
 * `--hosts`: the user's own machines. With `--client`, schism only connects clients to them, and runs the user's
 * commands as faults (`cluster.ts`). With a system, it runs its agent there (`ssh/`).
 */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { cleanTempFolders } from '../../base/temp-folder.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import { type Backend, MINUTE_MS, type RunRequirements } from '../backend.ts'
import { realEnvironment } from '../cluster.ts'
import { describeUnsupportedTarget, findImpossibleFault, whyFaultsUnsupported } from '../needs.ts'
import { connectToHosts } from './cluster.ts'

/** Faults of disks and resources would need cgroups and devices of the host. */
const ABILITIES: readonly Ability[] = ['partition', 'hold', 'delay', 'processes', 'signals', 'freezer', 'clock']

const OFFERED = "over ssh, schism has partitions, delays, and faults of processes, clocks and a system's membership"

const listAbilities: Backend['listAbilities'] = ({ hosts, system }) => {
  if (hosts === undefined || !('machines' in hosts)) return []
  if (system?.membership === undefined) return ABILITIES
  const hasSpare = hosts.machines.length > system.members(system.sizes.default).length
  return [...ABILITIES, 'membership', ...(hasSpare ? (['spare'] as const) : [])]
}

const refuse = (demand: RunRequirements): string | undefined => {
  const { target, schedule, faults = [], nodes = target.system.sizes.default } = demand
  const { hosts, system } = target
  if (hosts === undefined) return describeUnsupportedTarget(target)
  if (!('machines' in hosts)) return whyFaultsUnsupported(demand, [], 'nothing')
  const planned = schedule?.episodes.map(({ fault }) => fault) ?? faults
  const refused = planned.find((name) => hosts.refusedFaults.has(name))
  if (refused !== undefined) return `cannot inject the fault ${refused}: ${hosts.refusedFaults.get(refused)}`
  const abilities: readonly Ability[] = [...listAbilities(target), 'spare']
  const impossible = findImpossibleFault(demand, abilities)
  if (impossible !== undefined) return `cannot inject the fault ${impossible}: ${OFFERED}`
  const growing = findImpossibleFault(demand, [...ABILITIES, 'membership'])
  if (growing !== undefined && system.members(nodes + 1).length > hosts.machines.length)
    return `cannot inject the fault ${growing}: it needs one more host, for a spare node`
  const seesLogs = hosts.attachment === undefined || hosts.attachment.logCommand !== undefined
  return whyFaultsUnsupported(demand, abilities, seesLogs ? 'log lines' : 'nothing')
}

export const hostsBackend: Backend = {
  ...backendTraits.hosts,
  name: 'hosts',
  cost: { overheadMs: 5000, speed: 1 },
  deadline: { overheadMs: 30 * MINUTE_MS, speed: 1 / 2 },
  hunt: { budgetMs: 10 * MINUTE_MS, shrinkMs: 5 * MINUTE_MS, timeLimitS: 20 },
  seeds: { finding: 1, shrink: 5 },
  listAbilities,
  refuse,
  probe: async () => [],
  examineMachines: async (machines, signal) => (await import('./ssh/care.ts')).examineHosts(machines, signal),
  repairMachines: async (machines) => (await import('./ssh/care.ts')).repairHosts(machines),
  open: async (_run, { hosts }) =>
    realEnvironment({
      up: async (request) =>
        'machines' in hosts!
          ? (await import('./ssh/cluster.ts')).startOnHosts(request, hosts)
          : connectToHosts(request, hosts!),
    }),
  clean: async ({ all }) => ({ folders: await cleanTempFolders(all) }),
}
