/**
 * Splits a matrix into shards of similar duration for several machines. Every machine computes the same split. Assigns
 * the longest cases first, each to the shard with the least work (Graham 1969: no shard takes longer than 4/3 of the
 * optimum).
 */
import type { CiRecord } from '../../results/ci/record.ts'
import { UsageError } from '../errors.ts'
import { estimateMs } from '../run/backends.ts'
import type { Case } from './case.ts'

export type Shard = NonNullable<CiRecord['shard']>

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
  for (const one of cases.toSorted((a, b) => estimateMs(b.run) - estimateMs(a.run))) {
    const least = loads.indexOf(Math.min(...loads))
    loads[least]! += estimateMs(one.run)
    parts.set(one, least + 1)
  }
  return cases.filter((one) => parts.get(one) === index)
}
