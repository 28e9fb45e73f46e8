/** Reads the fault episodes of a history that never began, or that the system could not notice. */
import type { History } from '../core/history/history.ts'
import { type Episode, type FaultRecord, findObservations, type Observation, readEpisodes } from './fault-events.ts'

/** An episode that was never injected, because its trigger did not occur. */
export interface SkippedEpisode {
  readonly episode: number
  readonly fault: string
  readonly reason: string
}

/** All episodes of a history that were planned and never began. O(events). */
export const readSkippedEpisodes = (history: History): readonly SkippedEpisode[] =>
  [...history.nemesis()].flatMap(({ f, value }) => {
    const record = value as FaultRecord | Observation
    if (typeof record !== 'object' || record === null || 'kind' in record) return []
    if (record.phase !== 'skipped') return []
    return [{ episode: record.episode, fault: f, reason: String(record.reason) }]
  })

/**
 * Returns the fault episodes that the system could not notice, as a map from episode number to the explanation.
 * O(events).
 * @param which `unfired`: only those that never fired. `misaimed`: all but those that may miss by chance
 */
export const readUnnoticedEpisodes = (
  history: History,
  which: 'all' | 'unfired' | 'misaimed' = 'all',
): ReadonlyMap<number, string> =>
  new Map(
    findObservations(history, 'warning').flatMap(({ unnoticedEpisode, hasNotFired, mayMiss, message }) =>
      unnoticedEpisode === undefined || (which === 'unfired' && !hasNotFired) || (which === 'misaimed' && mayMiss)
        ? []
        : [[unnoticedEpisode, message] as const],
    ),
  )

/** Whether schism's probe has shown the fault in place, and it was able to change something. */
export const tookEffect = ({ installedAt, evidence }: Episode): boolean =>
  installedAt !== undefined && evidence?.held !== false && evidence?.changesNothing !== true

/** The episodes that count: they took effect, and the system has met them. O(events). */
export const readMetEpisodes = (history: History): readonly Episode[] => {
  const unnoticed = readUnnoticedEpisodes(history)
  return readEpisodes(history).filter((one) => tookEffect(one) && !unnoticed.has(one.episode))
}

/**
 * Whether the backend has counted the messages between the nodes, and there was none. Such nodes have no place for a
 * fault on their links, so none can miss.
 */
export const areNodesSilent = (history: History, nodes: number): boolean =>
  nodes > 1 && findObservations(history, 'messages').at(-1)?.betweenServers === 0

/** Whether the episode is an operator's command that the system has not accepted. */
export const isRefusedCommand = ({ effects, evidence }: Episode): boolean =>
  effects.isCommand === true && evidence?.changesNothing === true
