/** Whether the planned faults took effect. A run says nothing about a fault that did not. */
import type { Checker } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import {
  type Episode,
  nameEpisode,
  readEpisodes,
  readSkippedEpisodes,
} from '../shared/fault-events.ts'
import { pluralize } from '../shared/format.ts'

export interface PlannedFaults {
  /** The number of episodes in the schedule. */
  readonly planned: number
  /** Whether one episode is enough, because overlapping faults may prevent each other. */
  readonly isLenient: boolean
}

export const faultsTookEffect =
  ({ planned, isLenient }: PlannedFaults): Checker =>
  (history) => {
    const episodes = readEpisodes(history)
    const effective = episodes.filter(tookEffect).length
    const stats = { planned, effective }
    if (effective >= planned) return { valid: true, stats }
    const count = `${effective} of ${pluralize(planned, 'planned fault')} took effect`
    const reason = `${count}: ${explainMissing(episodes, history)}`
    return isLenient && effective > 0
      ? { valid: true, stats }
      : { valid: 'unknown', code: 'fault-without-effect', reason, stats }
  }

const tookEffect = ({ installedAt, evidence }: Episode): boolean =>
  installedAt !== undefined && evidence?.held === true && evidence.changesNothing !== true

/** Why the first of the other episodes did not take effect. */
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
