/** Checks that the planned faults took effect. If one did not, the run is no evidence that the system tolerates it. */
import type { Checker } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { type Episode, formatEpisodeName, readEpisodes } from '../shared/fault-events.ts'
import { pluralize } from '../shared/format.ts'
import { areNodesSilent, readSkippedEpisodes, readUnnoticedEpisodes, tookEffect } from '../shared/idle-episodes.ts'

export interface PlannedFaults {
  /** The number of episodes in the schedule. */
  readonly planned: number
  /** If true, it is enough that one episode took effect. Use this when overlapping faults may prevent each other. */
  readonly isLenient: boolean
  /** The system must have met some episode. If this is set, also one of each fault that cannot miss by chance. */
  readonly mustBeNoticed?: boolean
  readonly nodes?: number
}

export const createFaultEffectChecker =
  ({ planned: plannedEpisodes, isLenient, mustBeNoticed, nodes = 1 }: PlannedFaults): Checker =>
  (history) => {
    const all = readEpisodes(history)
    const commands = all.filter(({ effects }) => effects.isCommand)
    const episodes = all.filter(({ effects }) => !effects.isCommand)
    const planned = plannedEpisodes - commands.length
    const held = episodes.filter(tookEffect)
    const unfired = findUnnoticed(held, readUnnoticedEpisodes(history, 'unfired'))
    const warnings = readUnnoticedEpisodes(history)
    const effective = held.filter(({ episode }) => !warnings.has(episode)).length
    const isVain = effective === 0 && !areNodesSilent(history, nodes)
    const which = isVain ? 'all' : mustBeNoticed ? 'misaimed' : 'unfired'
    const unnoticed = findUnnoticed(held, readUnnoticedEpisodes(history, which))
    const stats = { planned, effective }
    const untested = findUntestedCommand(commands)
    // A hunt counts a command only in the runs that have accepted it.
    if (untested !== undefined && (!isLenient || (planned === 0 && !commands.some(tookEffect))))
      return { valid: 'unknown', code: 'fault-without-effect', reason: untested, stats }
    if (effective >= planned) return { valid: true, stats }
    const count = `${effective} of ${pluralize(planned, 'planned fault')} took effect`
    if (held.length - unnoticed.length >= (isLenient ? 1 : planned))
      return { valid: true, stats, excuses: [{ name: 'idle-fault', count: planned - effective }] }
    const code = unnoticed.length > unfired.length ? 'fault-unnoticed' : 'fault-without-effect'
    const reason = `${count}: ${unnoticed[0] ?? explainMissing(episodes, history)}`
    return { valid: 'unknown', code, reason, stats }
  }

/**
 * Returns a warning for each episode of a fault that the system never noticed. One noticed episode per fault is enough,
 * because some links carry no traffic by design, such as a link between two replicas of one primary.
 */
const findUnnoticed = (episodes: readonly Episode[], warnings: ReadonlyMap<number, string>): readonly string[] => {
  const noticed = new Set(episodes.filter(({ episode }) => !warnings.has(episode)).map(({ fault }) => fault))
  return episodes.flatMap(({ fault, episode }) => (noticed.has(fault) ? [] : [String(warnings.get(episode))]))
}

/** A system may refuse a command, but one that it has never accepted has not been tested. */
const findUntestedCommand = (commands: readonly Episode[]): string | undefined => {
  const accepted = new Set(commands.filter(tookEffect).map(({ fault }) => fault))
  const refused = commands.find(({ fault }) => !accepted.has(fault))
  return refused && `${refused.fault} never succeeded: ${refused.evidence?.summary ?? 'the run ended first'}`
}

/** Explains why the first ineffective or missing episode did not take effect. */
const explainMissing = (episodes: readonly Episode[], history: History): string => {
  const ineffective = episodes.find((episode) => !tookEffect(episode))
  if (ineffective !== undefined) {
    const why = ineffective.evidence?.summary ?? 'the run ended during its injection'
    return `${formatEpisodeName(ineffective)} had no effect: ${why}`
  }
  const [skipped] = readSkippedEpisodes(history)
  return skipped === undefined
    ? 'the run ended before the others'
    : `${formatEpisodeName(skipped)} was not injected: ${skipped.reason}`
}
