/**
 * The systems and the faults that `--backend virtual-time` supports. Everything else is refused before a run starts.
 */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { type Ability, CARRIER_ABILITIES } from '../../plugin/capabilities/abilities.ts'
import type { ClockScope } from '../../plugin/capabilities/clocks.ts'
import type { ContainerSettings } from '../../plugin/container.ts'
import type { RunRequirements, Target } from '../backend.ts'
import { describeUnsupportedTarget, whyFaultsUnsupported } from '../needs.ts'
import { processAbilities } from '../shared/maelstrom/abilities.ts'
import { listPlaceholderSpecs } from '../shared/placeholder-specs.ts'

/**
 * A system can repeat exactly and still behave wrongly under the supervisor. So a built-in system is listed only if its
 * runs agree with those in containers, which `agreement.virtual-time.docker.test.ts` tests.
 */
export const SUPERVISED_SYSTEMS: readonly string[] = [
  'bullmq',
  'bullmq-postgres',
  'bullmq-sentinel',
  'consul',
  'dbos',
  'etcd',
  'galera',
  'garage',
  'graphile-worker',
  'mariadb',
  'minio',
  'mongodb',
  'nats',
  'node-redlock',
  'openworkflow',
  'pg-boss',
  'postgres',
  'proper-lockfile',
  'rabbitmq',
  'redis-cluster',
  'redis-semaphore',
  'redis-sentinel',
  'redlock',
  'seaweedfs',
  'tarantool',
  'valkey',
  'valkey-cluster',
  'zookeeper',
]

/** The supervisor has 254 addresses, and a real system also needs some for its helpers and its clients. */
const MAX_NODES = 200

/** With one of these, the supervisor must follow the writes to the nodes' data folders. */
export const DISK_ABILITIES: readonly Ability[] = ['volume', 'disk-rate', 'breakpoint']

/** The supervisor carries TCP as streams, so it can neither corrupt a packet nor limit the bandwidth. */
const serverAbilities: readonly Ability[] = [
  ...CARRIER_ABILITIES,
  'reset',
  'requests',
  'processes',
  'addresses',
  'signals',
  'freezer',
  'membership',
  'spare',
]

export const listSupervisedAbilities = ({ program }: Pick<Target, 'program'>): readonly Ability[] => [
  ...(program ? processAbilities : serverAbilities),
  'clock',
  'preemption',
  ...DISK_ABILITIES,
]

/** Refuses a node that would behave differently without one of its settings. */
export const whySettingsUnsupported = (
  node: string,
  { portRedirects = [] }: ContainerSettings = {},
): string | undefined => {
  const redirect = portRedirects.find(({ protocol }) => protocol === 'udp')
  return redirect && `cannot redirect the UDP port ${redirect.from} of ${node} to ${redirect.to}`
}

/** The supervisor knows only whole nodes, and its timers depend on the monotonic clock. */
export const whyClockScopeUnsupported = (scope: ClockScope): string | undefined =>
  scope.monotonic || scope.process !== undefined
    ? 'skews only the wall clock of a whole node, so a plan can have neither `monotonic` nor `process`'
    : undefined

const refuseServers = ({ target, nodes }: RunRequirements): string | undefined => {
  const { spec, system } = target
  if (spec.userSystem === undefined)
    return SUPERVISED_SYSTEMS.includes(spec.system) ? undefined : describeUnsupportedTarget(target)
  const members = [...system.members(nodes ?? system.sizes.default), ...(system.helpers ?? [])]
  const network = system.network?.(members)
  if (network?.ipv6) return 'cannot give nodes IPv6 addresses'
  if (Object.values(network?.fixed ?? {}).some(({ ipv4 }) => ipv4 !== undefined))
    return 'cannot give nodes fixed addresses'
  // The user's `spec` may throw with default options. The run calls it again, and reports the error with its place.
  return tryOr(undefined, () =>
    [...listPlaceholderSpecs(system)]
      .map(([name, { settings }]) => whySettingsUnsupported(name, settings))
      .find(Boolean),
  )
}

export const whyUnsupported = (demand: RunRequirements): string | undefined => {
  const { target, nodes = 1, schedule } = demand
  if (target.hosts !== undefined) return describeUnsupportedTarget(target)
  if (nodes > MAX_NODES) return `runs at most ${MAX_NODES} nodes`
  const sight = target.program ? 'messages' : 'log lines'
  return (
    (target.program ? undefined : refuseServers(demand)) ??
    whyFaultsUnsupported(demand, listSupervisedAbilities(target), sight) ??
    schedule?.episodes
      .filter(({ fault }) => target.catalog.faults.get(fault)?.needs.includes('clock'))
      .map(({ plan }) => whyClockScopeUnsupported(fieldsOf(plan)))
      .find(Boolean)
  )
}
