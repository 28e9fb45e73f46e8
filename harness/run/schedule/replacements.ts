/** Finds the episodes of a schedule that follow each other without a heal (see `Fault.replaces`). */
import type { Schedule } from '../../../results/contracts/schedule.ts'
import type { Fault } from '../../plugin/fault.ts'
import { startsWhenPreviousEnds } from './times.ts'

/** Groups episodes that replace each other without a heal in between. Every other episode forms its own group. */
export const groupReplacements = (
  { episodes }: Schedule,
  faults: ReadonlyMap<string, Fault>,
): readonly (readonly number[])[] => {
  const next = new Map<number, number>()
  for (const [place, { fault: name, plan }] of episodes.entries()) {
    const fault = faults.get(name)!
    if (!fault.replaces && !fault.replacesFor?.(plan)) continue
    const before = episodes.findIndex((_, other) => startsWhenPreviousEnds(place, other, episodes))
    if (before !== -1) next.set(before, place)
  }
  const later = new Set(next.values())
  const firsts = [...episodes.keys()].filter((place) => !later.has(place))
  return firsts.map((first) => {
    const chain = [first]
    for (let place = next.get(first); place !== undefined; place = next.get(place)) chain.push(place)
    return chain
  })
}
