/** Keeps the triggers that wait for another episode valid when the minimizer removes episodes. */
import type { PlannedEpisode, Trigger } from '../../../results/contracts/schedule.ts'
import { findAwaitedEpisode } from '../../run/schedule/times.ts'

/**
 * Renumbers the triggers of the episodes that are left. An episode that waited for a removed one begins as that one
 * did, and an episode that ended with a removed one lasts for its full length.
 * @param kept some of the objects in `all`
 */
export const relinkEpisodes = (all: readonly PlannedEpisode[], kept: readonly PlannedEpisode[]): PlannedEpisode[] => {
  const findAwaited = (trigger: Trigger | undefined) => all[findAwaitedEpisode(trigger, all) ?? -1]
  const renumber = (trigger: Trigger): Trigger | undefined => {
    const awaited = findAwaited(trigger)
    if (awaited === undefined || !('episode' in trigger)) return trigger
    if (!kept.includes(awaited)) return undefined
    return typeof trigger.episode === 'number' ? { ...trigger, episode: kept.indexOf(awaited) } : trigger
  }
  // A valid schedule has no cycles, so this recursion ends.
  const findStart = ({ at = 0, when }: PlannedEpisode): Pick<PlannedEpisode, 'at' | 'when'> => {
    if (when === undefined) return { at }
    const trigger = renumber(when)
    return trigger === undefined ? findStart(findAwaited(when)!) : { when: trigger }
  }
  return kept.map((episode) => {
    const { at: _, when, until, ...rest } = episode
    if (when === undefined && until === undefined) return episode
    const end = until && renumber(until)
    return { ...findStart(episode), ...rest, ...(end && { until: end }) }
  })
}
