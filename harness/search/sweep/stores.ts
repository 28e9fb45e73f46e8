/** The two runs that each crash state of a storage engine gets. */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import { type PlannedCall, toPlannedCall } from '../../../results/contracts/schedule.ts'
import { builtIn, toKill } from '../../run/schedule/built-in.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { type FaultCase, findEndOfFaults, GAP_S, type Script } from './script.ts'

const WRITES_AFTER_KILL = 2

/** A store's final reads must follow the power failure before any write does, which could hide a loss. */
export const endAtFault = (script: Script): Script => ({
  ...script,
  calls: script.calls.filter(({ at }) => at <= script.fromS),
  after: [],
})

/**
 * The first writes among some calls, without anything that reads. After a kill, even SQLite may show a write that it
 * has never acknowledged, and lose that later. More writes could replace the lost values, or sync them after all.
 */
const listBlindWrites = (calls: readonly PlannedCall[]): readonly PlannedCall[] =>
  calls
    .flatMap((call) => {
      if (call.f === 'cas') return { ...call, f: 'write', value: (call.value as readonly Json[])[1]! }
      if (call.f !== 'txn') return call.f === 'write' ? call : []
      const value = (call.value as readonly Json[][]).filter(([kind]) => kind !== 'r')
      return value.length > 0 ? { ...call, value } : []
    })
    .slice(0, WRITES_AFTER_KILL)

/**
 * Writes after the recovery, and cuts the power again. A log that keeps its torn end puts these writes behind it, where
 * the next recovery does not look.
 */
export const writeAfterRecovery = ({ goal, script }: FaultCase, reserve: readonly PlannedCall[], timeoutMs: number) => {
  const writes = listBlindWrites(reserve)
  const kill = writes.length > 0 && toKill(script.episodes.at(-1)!)
  const later = kill ? writes : reserve
  // The clients whose calls were cut off must be free again.
  const startS = findEndOfFaults(script) + timeoutMs / 1000
  const findTime = (nth: number): number => roundToTenthMs(startS + nth * GAP_S)
  const calls = [...script.calls, ...later.map((call, nth) => toPlannedCall(call, findTime(nth)))]
  const failure = { at: findTime(later.length), for: 0.1, ...builtIn.powerFailure() }
  return {
    goal: { ...goal, unit: 'recovered state', way: 'with more writes and another power failure' },
    script: { ...script, calls, episodes: [...(kill ? script.episodes.with(-1, kill) : script.episodes), failure] },
    rank: goal.place.endsWith('torn') ? -4 : 0,
  }
}
