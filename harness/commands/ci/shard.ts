/**
 * Splits a matrix into shards of similar duration for several machines. Every machine computes the same split.
 *
 * This is longest-processing-time-first scheduling: sort the cases by estimated duration, longest first, and give each
 * to the shard with the least work so far.
 *
 * Example: cases of 5, 4, 3, 3 and 3 minutes on two shards give 5 + 3 and 4 + 3 + 3. That takes 10 minutes; the optimum
 * is 9.
 *
 * Costs O(n log n + n × shards) for n cases. By the estimates, no shard takes longer than 4/3 of the optimum (Graham
 * 1969).
 */

import { UsageError } from '../../base/errors.ts'
import type { Shard } from '../../search/memory/order.ts'
import { type Case, estimateCaseMs } from './case.ts'

/** Parses a shard such as `2/3`. @throws UsageError */
export const parseShard = (text: string): Shard => {
  const [, index, of] = /^(\d+)\/(\d+)$/.exec(text) ?? []
  const shard = { index: Number(index), of: Number(of) }
  if (shard.index >= 1 && shard.index <= shard.of && shard.of <= 10_000) return shard
  throw new UsageError(`--shard ${text}: expected PART/PARTS, such as 1/3`)
}

/** The cases of a shard, in their original order. */
export const selectShard = (cases: readonly Case[], { index, of }: Shard): readonly Case[] => {
  const loads = new Array<number>(of).fill(0)
  const parts = new Map<Case, number>()
  // The sort is stable, so cases of equal length keep the order of the matrix.
  for (const one of cases.toSorted((a, b) => estimateCaseMs(b) - estimateCaseMs(a))) {
    const least = one.hunt?.shard ? one.hunt.shard.index - 1 : loads.indexOf(Math.min(...loads))
    loads[least]! += estimateCaseMs(one)
    parts.set(one, least + 1)
  }
  return cases.filter((one) => parts.get(one) === index)
}
