/** The two runs that each crash state of a storage engine gets. */
import { type PlannedCall, toPlannedCall } from '../../../results/schedule.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { type Branch, findEndOfFaults, GAP_S, type Script } from './script.ts'

/** The calls of a store's sample in this last time follow its recovery, because values must not repeat; s. */
export const RESERVE_S = 0.4

/** A store's final reads must follow the power failure before any write does, which could hide a loss. */
export const endAtFault = (script: Script): Script => ({
  ...script,
  calls: script.calls.filter(({ at }) => at <= script.fromS),
  after: [],
})

/**
 * Writes after the recovery, and cuts the power again. A log that keeps its torn end puts these writes behind it, where
 * the next recovery does not look.
 */
export const writeAfterRecovery = ({ goal, script }: Branch, reserve: readonly PlannedCall[], timeoutMs: number) => {
  // The clients whose calls were cut off must be free again.
  const startS = findEndOfFaults(script) + timeoutMs / 1000
  const findTime = (nth: number): number => roundToTenthMs(startS + nth * GAP_S)
  const calls = [...script.calls, ...reserve.map((call, nth) => toPlannedCall(call, findTime(nth)))]
  const plan = { targets: 'all', keeps: {} }
  const failure = { at: findTime(reserve.length), for: 0.1, fault: 'lose-unsynced', plan }
  return {
    goal: { ...goal, unit: 'recovered state', way: 'with more writes and another power failure' },
    script: { ...script, calls, episodes: [...script.episodes, failure] },
    rank: goal.place.endsWith('torn') ? -4 : 0,
  }
}
