/** Measures the failovers of a run, so that a hunt can time the faults of later runs. */
import type { History } from '../../checkers/core/history/history.ts'
import { type Episode, findObservations, readEpisodes } from '../../checkers/shared/fault-events.ts'

/**
 * Returns the duration of each failover that ended while its fault was still active, and the only one; s. Costs
 * O(events × episodes).
 */
export const measureFailovers = (history: History): readonly number[] => {
  const leaders = findObservations(history, 'primaries')
  const successes = [...history].flatMap(({ process, type, time }) =>
    process !== 'nemesis' && type === 'ok' ? [time] : [],
  )
  const episodes = readEpisodes(history).filter((one) => one.installedAt !== undefined && !one.effects.isCommand)
  return episodes.flatMap((episode) => {
    if (episode.healedAt === undefined || !actsAlone(episode, episodes)) return []
    const ns = leaders.length > 0 ? measureElection(episode, leaders) : measureOutage(episode, successes)
    return ns === undefined ? [] : [ns / 1e9]
  })
}

/**
 * A second fault would be taken for a slow failover. A latency that lasts from the start of the run counts as part of
 * the network.
 */
const actsAlone = (episode: Episode, all: readonly Episode[]): boolean =>
  all.every(
    (other) =>
      other === episode ||
      (other === all[0] && other.effects.slows === 'links') ||
      other.requestedAt >= episode.healedAt! - HANDOVER_NS ||
      (other.healedAt ?? Infinity) <= episode.requestedAt,
  )

/** The next episode may begin while the evidence of a heal is collected. */
const HANDOVER_NS = 0.1e9

/** When the fault was in place, ns. `installedAt` is later, because it includes the time for collecting evidence. */
const findStart = ({ requestedAt, installMs = 0 }: Episode): number => requestedAt + installMs * 1e6

/** The time from a fault on the leader until another node leads, ns. */
const measureElection = (
  episode: Episode,
  leaders: readonly { readonly time: number; readonly primaries: readonly string[] }[],
): number | undefined => {
  const start = findStart(episode)
  const before = leaders.findLast(({ time }) => time <= start)?.primaries ?? []
  if (!before.some((name) => episode.targets.includes(name))) return undefined
  const change = leaders.find(({ time, primaries }) => time > start && primaries.some((name) => !before.includes(name)))
  return change && change.time < episode.healedAt! ? change.time - start : undefined
}

/** Shorter gaps between successful operations occur without a failover, ns. */
const MIN_OUTAGE_NS = 1e9

/**
 * For a system that does not report its leader: the longest time without a successful operation that ended before the
 * heal, ns. Clients may wait for a timeout before they try again, so this can be longer than the election.
 */
const measureOutage = (episode: Episode, successes: readonly number[]): number | undefined => {
  const start = findStart(episode)
  // `healedAt` includes the time for collecting evidence, in which the heal itself may end the outage.
  const end = episode.healedAt! - MIN_OUTAGE_NS
  const during = successes.filter((time) => time > start && time < end)
  const longest = during.reduce((most, time, place) => Math.max(most, time - (during[place - 1] ?? start)), 0)
  return longest >= MIN_OUTAGE_NS ? longest : undefined
}
