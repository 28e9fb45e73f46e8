/** The real systems and the faults that `--cluster lockstep` supports. Everything else is refused before a run starts. */
import type { SystemSpec } from '../../results/run.ts'
import type { Schedule } from '../../results/schedule.ts'
import type { Catalog } from '../catalog.ts'
import { EnvironmentError } from '../errors.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import { listRequiredAbilities } from '../schedule/generate.ts'

/**
 * A system can repeat exactly and still behave wrongly under the supervisor. So a built-in system is listed only after its runs
 * were compared with those in containers.
 */
const SYSTEMS: readonly string[] = ['etcd', 'redis-sentinel']

export const runsInLockstep = ({ system, userSystem }: SystemSpec): boolean =>
  userSystem === undefined && SYSTEMS.includes(system)

export const serverAbilities: readonly Ability[] = [
  'partition',
  'hold',
  'delay',
  'reset',
  'processes',
  'signals',
  'freezer',
  'clock',
]

/** @param needs the abilities of each fault @throws EnvironmentError if one is lacking */
export const requireAbilities = (needs: Readonly<Record<string, readonly Ability[]>>): void => {
  for (const [fault, abilities] of Object.entries(needs))
    if (!abilities.every((one) => serverAbilities.includes(one)))
      throw new EnvironmentError(
        `fault ${fault} is not available for real systems with --cluster lockstep; use --cluster vm`,
        'unsupported',
      )
}

/** @throws EnvironmentError if the supervisor cannot inject a fault of the schedule */
export const requireFaults = (schedule: Schedule, { faults }: Catalog): void =>
  requireAbilities(listRequiredAbilities(schedule, faults))
