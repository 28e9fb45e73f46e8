/** The real systems and the faults that `--cluster lockstep` supports. Everything else is refused before a run starts. */
import type { SystemSpec } from '../../../../results/run.ts'
import type { Schedule } from '../../../../results/schedule.ts'
import type { Catalog } from '../../../base/catalog.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import type { ContainerSettings, NetworkPlan } from '../../../plugin/container.ts'
import { listRequiredAbilities } from '../../../run/schedule/generate.ts'
import { requireWholeWallClock } from '../clocks.ts'
import { supervisedAbilities } from '../faults.ts'

/**
 * A system can repeat exactly and still behave wrongly under the supervisor. So a built-in system is listed only if its runs
 * agree with those in containers, which `agreement.lockstep.docker.test.ts` tests.
 */
export const LOCKSTEP_SYSTEMS: readonly string[] = [
  'bullmq',
  'bullmq-postgres',
  'dbos',
  'etcd',
  'garage',
  'graphile-worker',
  'nats',
  'node-redlock',
  'openworkflow',
  'pg-boss',
  'postgres',
  'proper-lockfile',
  'redis-cluster',
  'redis-semaphore',
  'redis-sentinel',
  'seaweedfs',
  'valkey',
  'zookeeper',
]

export const runsInLockstep = ({ system, userSystem }: SystemSpec): boolean =>
  userSystem !== undefined || LOCKSTEP_SYSTEMS.includes(system)

export const serverAbilities: readonly Ability[] = [
  'partition',
  'hold',
  'delay',
  'reset',
  'processes',
  'signals',
  'freezer',
  ...supervisedAbilities,
]

const refuse = (what: string): never => {
  throw new EnvironmentError(`--cluster lockstep cannot ${what}; use --cluster vm`, 'unsupported')
}

/** @throws EnvironmentError if the system needs other addresses than the supervisor gives */
export const requireNetwork = (plan: NetworkPlan | undefined): void => {
  if (plan?.ipv6) refuse('give nodes IPv6 addresses')
  if (Object.values(plan?.fixed ?? {}).some(({ ipv4 }) => ipv4 !== undefined))
    refuse('give nodes fixed addresses')
}

/** @throws EnvironmentError if a node would behave differently without one of its settings */
export const requireSettings = (
  node: string,
  { openInput, readOnly }: ContainerSettings = {},
): void => {
  if (openInput) refuse(`keep the standard input of ${node} open`)
  if (readOnly) refuse(`make the files of ${node} read-only`)
}

/** @param needs the abilities of each fault @throws EnvironmentError if one is lacking */
export const requireAbilities = (needs: Readonly<Record<string, readonly Ability[]>>): void => {
  for (const [fault, abilities] of Object.entries(needs))
    if (!abilities.every((one) => serverAbilities.includes(one)))
      refuse(`inject the fault ${fault} into a real system`)
}

/** @throws EnvironmentError if the supervisor cannot inject a fault of the schedule */
export const requireFaults = (schedule: Schedule, { faults }: Catalog): void => {
  requireAbilities(listRequiredAbilities(schedule, faults))
  for (const { fault, plan } of schedule.episodes)
    if (faults.get(fault)?.needs.includes('clock')) requireWholeWallClock(Object(plan))
}
