/** Checks that the planned faults took effect. If one did not, the run is no evidence that the system tolerates it. */
import type { Checker } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import {
  type Episode,
  nameEpisode,
  readEpisodes,
  readSkippedEpisodes,
  readUnnoticedEpisodes,
} from '../shared/fault-events.ts'
import { pluralize } from '../shared/format.ts'

export interface PlannedFaults {
  /** The number of episodes in the schedule. */
  readonly planned: number
  /** Whether one episode is enough, because overlapping faults may prevent each other. */
  readonly isLenient: boolean
  /** If true, a fault counts as ineffective when the system could not have noticed any of its episodes. */
  readonly mustBeNoticed?: boolean
}

export const faultsTookEffect =
  ({ planned, isLenient, mustBeNoticed }: PlannedFaults): Checker =>
  (history) => {
    const episodes = readEpisodes(history)
    const held = episodes.filter(tookEffect)
    const unnoticed = mustBeNoticed ? findUnnoticed(held, history) : []
    const effective = held.length - unnoticed.length
    const stats = { planned, effective }
    if (effective >= planned) return { valid: true, stats }
    const count = `${effective} of ${pluralize(planned, 'planned fault')} took effect`
    if (isLenient && effective > 0) return { valid: true, stats }
    const code = unnoticed.length > 0 ? 'fault-unnoticed' : 'fault-without-effect'
    const reason = `${count}: ${unnoticed[0] ?? explainMissing(episodes, history)}`
    return { valid: 'unknown', code, reason, stats }
  }

/**
 * Returns the warnings for faults whose episodes all went unnoticed. A single unnoticed episode is fine, because some links
 * are idle by design, such as those between two replicas of one primary.
 */
const findUnnoticed = (episodes: readonly Episode[], history: History): readonly string[] => {
  const warnings = readUnnoticedEpisodes(history)
  const noticed = new Set(
    episodes.filter(({ episode }) => !warnings.has(episode)).map(({ fault }) => fault),
  )
  return episodes.flatMap(({ fault, episode }) =>
    noticed.has(fault) ? [] : [String(warnings.get(episode))],
  )
}

const tookEffect = ({ installedAt, evidence }: Episode): boolean =>
  installedAt !== undefined && evidence?.held === true && evidence.changesNothing !== true

/** Explains the first planned episode that did not take effect. */
const explainMissing = (episodes: readonly Episode[], history: History): string => {
  const idle = episodes.find((episode) => !tookEffect(episode))
  if (idle !== undefined) {
    const why = idle.evidence?.summary ?? 'the run ended during its injection'
    return `${nameEpisode(idle)} had no effect: ${why}`
  }
  const [skipped] = readSkippedEpisodes(history)
  return skipped === undefined
    ? 'the run ended before the others'
    : `${nameEpisode(skipped)} was not injected: ${skipped.reason}`
}
