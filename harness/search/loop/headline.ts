/** Says how far a search has got, for the first line of a hunt. */
import { printableLine } from '../../../results/report/text.ts'
import type { LeastCoverage } from '../hunt/least.ts'
import { describeLevelReached } from './levels.ts'
import type { SearchSummary } from './search.ts'

const list = (names: readonly string[]): string => printableLine(names.join(', '), 200)

/** @example ['hit by partition, kill, but not by pause, a clock fault'] */
export const describeFaultsHit = ({ hit, missing }: LeastCoverage): readonly string[] => {
  if (hit.length === 0) return missing.length === 0 ? [] : [`not hit by ${list(missing)}`]
  return [`hit by ${list(hit)}${missing.length === 0 ? '' : `, but not by ${list(missing)}`}`]
}

/** The part that the least search requires comes first. */
const describeReach = ({ sweep, least }: SearchSummary): readonly string[] => {
  if (least === undefined) return []
  const faults = describeFaultsHit(least)
  const open = least.breadth?.waiting ? [least.breadth] : sweep?.levels
  const levels = open ? [describeLevelReached(open)] : []
  if (least.level === 0) return faults[0] || levels[0] ? [...faults, ...levels] : ['no fault was required']
  return [levels[0] ?? `level ${least.level} has had no case`, ...faults]
}

/** @param result such as "no violation" */
export const formatHeadline = (result: string, search: SearchSummary): string =>
  [result, ...describeReach(search)].join('; ')
