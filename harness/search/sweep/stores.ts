/** The runs that each crash state of a storage engine gets. */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import { type PlannedCall, toPlannedCall } from '../../../results/contracts/schedule.ts'
import { builtIn, toKill } from '../../run/schedule/built-in.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { type FaultCase, findEndOfFaults, GAP_S, type Script } from './script.ts'

const WRITES_AFTER_KILL = 2
/** An engine may sync several writes together, so this many of the last ones are read back. */
const READS_AFTER_KILL = 4

/** A store's final reads must follow the power failure before any write does, which could hide a loss. */
export const endAtFault = (script: Script): Script => ({
  ...script,
  calls: script.calls.filter(({ at }) => at <= script.fromS),
  after: [],
})

/**
 * The first writes among some calls, without anything that reads, because a read may sync what the kill has left. More
 * writes could replace the lost values, or sync them after all.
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

/** Reads of the keys that the last of these calls have written. */
const listReadsOfLastWrites = (calls: readonly PlannedCall[]): readonly PlannedCall[] => {
  const reads = calls.flatMap((call): PlannedCall[] => {
    if (call.f !== 'txn') return ['write', 'cas'].includes(call.f) ? [{ ...call, f: 'read', value: null }] : []
    const value = (call.value as readonly Json[][]).flatMap(([kind, key]) => (kind === 'r' ? [] : [['r', key!, null]]))
    return value.length > 0 ? [{ ...call, value }] : []
  })
  return reads.slice(-READS_AFTER_KILL)
}

/** The last write once more. A transaction cannot be repeated, because its checker needs unique values. */
const listRetry = (calls: readonly PlannedCall[]): readonly PlannedCall[] => {
  const last = calls.findLast(({ f }) => f !== 'read')
  return last && last.f !== 'txn' ? listBlindWrites([last]) : []
}

/** Adds calls after the recovery, and then cuts the power. */
const thenCutPower = (script: Script, later: readonly PlannedCall[], timeoutMs: number): Script => {
  // The clients whose calls were cut off must be free again.
  const startS = findEndOfFaults(script) + timeoutMs / 1000
  const findTime = (nth: number): number => roundToTenthMs(startS + nth * GAP_S)
  const calls = [...script.calls, ...later.map((call, nth) => toPlannedCall(call, findTime(nth)))]
  const failure = { at: findTime(later.length), for: 0.1, ...builtIn.powerFailure() }
  return { ...script, calls, episodes: [...script.episodes, failure] }
}

/**
 * Writes after the recovery, and cuts the power again. A log that keeps its torn end puts these writes behind it, where
 * the next recovery does not look.
 */
export const writeAfterRecovery = ({ goal, script }: FaultCase, reserve: readonly PlannedCall[], timeoutMs: number) => {
  const writes = listBlindWrites(reserve)
  const kill = writes.length > 0 && toKill(script.episodes.at(-1)!)
  const episodes = kill ? script.episodes.with(-1, kill) : script.episodes
  return {
    goal: { ...goal, unit: 'recovered state', way: 'with more writes and another power failure' },
    script: thenCutPower({ ...script, episodes }, kill ? writes : reserve, timeoutMs),
    rank: goal.place.endsWith('torn') ? -4 : 0,
  }
}

/**
 * Makes calls between a kill and a power failure. If the recovery does not sync its log, a read shows a write that can
 * still be lost. And a retry of that write may be acknowledged without a sync, because it seems to change nothing.
 * Returns nothing for a crash state that no kill leaves.
 */
export const callAfterKill = ({ goal, script }: FaultCase, timeoutMs: number): readonly FaultCase[] => {
  const kill = toKill(script.episodes.at(-1)!)
  if (kill === undefined) return []
  const killed = { ...script, episodes: script.episodes.with(-1, kill) }
  const ways = { reads: listReadsOfLastWrites(script.calls), 'a retry': listRetry(script.calls) }
  return Object.entries(ways).flatMap(([what, calls]) => {
    const way = `with ${what} and a power failure`
    const after = thenCutPower(killed, calls, timeoutMs)
    return calls.length > 0 ? { goal: { ...goal, unit: 'recovered state', way }, script: after, rank: 0 } : []
  })
}
