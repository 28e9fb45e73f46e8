/** What a run needs from its backend, and the refusals that all backends share. */
import type { Schedule } from '../../results/contracts/schedule.ts'
import { formatSystem } from '../../results/contracts/user-system.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { Fault } from '../plugin/fault.ts'
import type { RunRequirements, Target } from './backend.ts'

type Needs = Readonly<Record<string, readonly Ability[]>>

/** Maps each fault of a schedule to the abilities that its episodes need. */
export const listRequiredAbilities = ({ episodes }: Schedule, faults: ReadonlyMap<string, Fault>): Needs => {
  const needs: Record<string, readonly Ability[]> = {}
  for (const { fault: name, plan } of episodes) {
    const fault = faults.get(name)!
    const known = needs[name] ?? fault.needs
    needs[name] = [...new Set([...known, ...(fault.needsFor?.(plan) ?? [])])]
  }
  return needs
}

/** Returns the first fault that needs more than these abilities. Unknown names are left to the planning of the run. */
export const findImpossibleFault = (
  { target: { catalog }, faults = [], schedule }: RunRequirements,
  abilities: readonly Ability[],
): string | undefined => {
  const needs: Needs = schedule
    ? listRequiredAbilities(schedule, catalog.faults)
    : Object.fromEntries(faults.map((name) => [name, catalog.faults.get(name)?.needs ?? []]))
  return Object.keys(needs).find((name) => needs[name]!.some((one) => !abilities.includes(one)))
}

/** Whether an episode waits for one of these kinds of event. */
export const hasTriggerOfKind = ({ episodes }: Schedule, ...kinds: readonly string[]): boolean =>
  episodes.some(({ when, until, aim }) =>
    [when, until, aim].some((one) => one !== undefined && 'on' in one && kinds.includes(one.on)),
  )

/** What a backend sees of the nodes. Each level includes those before it. */
const SIGHTS = ['nothing', 'log lines', 'messages', 'unsynced writes'] as const
type Sight = (typeof SIGHTS)[number]

const findNeededSight = (schedule: Schedule): Sight => {
  if (!hasTriggerOfKind(schedule, 'send', 'receive')) return hasTriggerOfKind(schedule, 'log') ? 'log lines' : 'nothing'
  const triggers = schedule.episodes.flatMap(({ when, until, aim }) => [when, until, aim])
  return triggers.some((one) => one && 'unsynced' in one) ? 'unsynced writes' : 'messages'
}

/** Refuses a fault that needs another ability, and a trigger on events that the backend does not see. */
export const whyFaultsUnsupported = (
  demand: RunRequirements,
  abilities: readonly Ability[],
  sight: Sight,
): string | undefined => {
  const fault = findImpossibleFault(demand, abilities)
  if (fault !== undefined) return `cannot inject the fault ${fault} into ${demand.target.spec.system}`
  const needed = demand.schedule ? findNeededSight(demand.schedule) : 'nothing'
  return SIGHTS.indexOf(needed) > SIGHTS.indexOf(sight)
    ? `cannot trigger a fault on ${needed} of ${demand.target.spec.system}`
    : undefined
}

/** The first command-line option or argument that selects the system, such as `--program`. */
export const findSystemArgument = ({ spec }: Target): string => {
  const argv = formatSystem(spec.userSystem ?? spec.system)
  return argv.find((word) => word.startsWith('--')) ?? argv[0]!
}

/** The refusal of a kind of system that the backend never runs. */
export const describeUnsupportedTarget = (target: Target): string =>
  target.source === undefined
    ? `cannot be combined with ${findSystemArgument(target)}`
    : `cannot run ${target.spec.system}`
