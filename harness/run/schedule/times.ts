/** Computes the earliest start of each episode before the run, to detect impossible schedules. */
import type { PlannedEpisode, Trigger } from '../../../results/contracts/schedule.ts'

/** Rounds seconds to hundredths, for readability. */
export const roundSeconds = (s: number): number => Math.round(s * 100) / 100

/** Whether one time (s) is before another, ignoring rounding errors. */
export const isBefore = (a: number, b: number): boolean => a < b - 1e-6

/** The index of the episode that a trigger refers to; undefined if it does not exist or the trigger names none. */
export const findAwaitedEpisode = (
  trigger: Trigger | undefined,
  episodes: readonly PlannedEpisode[],
): number | undefined => {
  if (trigger === undefined || !('episode' in trigger)) return undefined
  const { episode } = trigger
  if (typeof episode === 'number') return episodes[episode] === undefined ? undefined : episode
  const place = episodes.findIndex(({ name }) => name === episode)
  return place === -1 ? undefined : place
}

/**
 * The earliest start of each episode, in s from the start of the main phase; undefined if it can never start because it
 * depends on itself, possibly through other episodes.
 */
export const earliestStarts = (episodes: readonly PlannedEpisode[]): readonly (number | undefined)[] => {
  const known = new Map<number, number | undefined>()
  const startOf = (place: number): number | undefined => {
    if (known.has(place)) return known.get(place)
    known.set(place, undefined)
    const { at, when } = episodes[place]!
    const before = findAwaitedEpisode(when, episodes)
    let start: number | undefined = at ?? 0
    if (before !== undefined) {
      start = startOf(before)
      // An episode with `until` may end early, so its heal can come as soon as it starts.
      const { for: length, until, lasts } = episodes[before]!
      const healed = when !== undefined && 'on' in when && when.on === 'healed'
      if (start !== undefined && healed && (until ?? lasts) === undefined) start += length
    }
    const found = start === undefined ? undefined : start + (when?.plus ?? 0)
    known.set(place, found)
    return found
  }
  return episodes.map((_, place) => startOf(place))
}

/**
 * Whether an episode of the same fault starts exactly when the previous one ends: at the same time, or as soon as it is
 * healed.
 */
export const startsWhenPreviousEnds = (place: number, before: number, episodes: readonly PlannedEpisode[]): boolean => {
  const next = episodes[place]!
  const last = episodes[before]!
  if (next.fault !== last.fault || (next.aim ?? last.aim) !== undefined) return false
  if (next.at !== undefined) {
    if (last.at === undefined || last.until !== undefined) return false
    const end = last.at + last.for
    return !isBefore(end, next.at) && !isBefore(next.at, end)
  }
  const { when } = next
  return (
    when !== undefined &&
    'on' in when &&
    when.on === 'healed' &&
    (when.plus ?? 0) === 0 &&
    findAwaitedEpisode(when, episodes) === before
  )
}
