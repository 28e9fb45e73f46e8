/**
 * Measures how a real system reacted to the faults of a run, so that a hunt can time and aim the faults of later runs.
 */
import type { History } from '../../checkers/core/history/history.ts'
import { type Episode, findObservations, readEpisodes } from '../../checkers/shared/fault-events.ts'
import type { LogLine } from '../../results/report/log-excerpt.ts'
import { tally } from '../../results/tally.ts'

export interface Reactions {
  /** The duration of each failover that ended while its fault was still active, and the only one; s. */
  readonly failoversS: readonly number[]
  /** Phrase → how often the nodes logged it during the main phase. A phrase has only letters and spaces. */
  readonly phrases: Readonly<Record<string, number>>
}

/** Costs O(events × episodes + log lines). */
export const measureReactions = (history: History, lines: readonly LogLine[]): Reactions => {
  const leaders = findObservations(history, 'primaries')
  const successes = [...history].flatMap(({ process, type, time }) =>
    process !== 'nemesis' && type === 'ok' ? [time] : [],
  )
  const episodes = readEpisodes(history).filter(({ installedAt }) => installedAt !== undefined)
  const failoversS = episodes.flatMap((episode) => {
    if (episode.healedAt === undefined || !actsAlone(episode, episodes)) return []
    const ns = leaders.length > 0 ? measureElection(episode, leaders) : measureOutage(episode, successes)
    return ns === undefined ? [] : [ns / 1e9]
  })
  return { failoversS, phrases: countPhrases(history, lines) }
}

/**
 * A second fault would be taken for a slow failover. A latency that lasts from the start of the run counts as part of
 * the network.
 */
const actsAlone = (episode: Episode, all: readonly Episode[]): boolean =>
  all.every(
    (other) =>
      other === episode ||
      (other === all[0] && other.fault === 'slow') ||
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

/** Limits the size of the result if a system logs ever new words. */
const MAX_PHRASES = 200

const countPhrases = (history: History, lines: readonly LogLine[]): Reactions['phrases'] => {
  const phases = findObservations(history, 'phase')
  const from = phases.find(({ phase }) => phase === 'main')?.time ?? 0
  const to = phases.find(({ phase }) => phase === 'recovery')?.time ?? Number.POSITIVE_INFINITY
  const phrases = lines.flatMap(({ at = -1, text }) => (at > from && at < to ? findPhrase(text) : []))
  return Object.fromEntries([...tally(phrases)].slice(0, MAX_PHRASES))
}

/** The longest series of two to six plain words in a line. Unlike times, names and numbers, it recurs in other runs. */
const findPhrase = (text: string): readonly string[] =>
  (text.match(/\b[a-z]{2,20}(?: [a-z]{2,20}){1,5}\b/gi) ?? []).toSorted((a, b) => b.length - a.length).slice(0, 1)
