/** Guesses the order of the blocks. A guess is verified by sorting the graph with it. */
import { NONE } from '../../core/history/history.ts'
import { binarySearch } from '../../shared/sorting.ts'
import type { BlockGraph } from './block-graph.ts'
import type { RegisterBlocks } from './blocks.ts'

/**
 * Orders the blocks by real time, which gives a legal order if the history is linearizable. A block's zone (Gibbons and
 * Korach, 1997) runs from its earliest completion to its latest invocation. In a linearizable history the forward zones
 * of a key do not overlap, so they keep their order. A backward zone, which ends before it begins, is placed at its
 * latest invocation, or after the forward zone that contains that point.
 */
export const orderByRealTime = (blocks: RegisterBlocks): Int32Array => {
  const { registers, block, counts, size, keys, key } = blocks
  const first = getLatestWriteTimes(blocks)
  const last = new Float64Array(size).fill(NONE)
  for (let op = 0; op < block.length; op++) {
    const own = block[op]!
    if (counts[op] === 1 && own !== NONE) last[own] = Math.max(last[own]!, registers.start[op]!)
  }
  const place = first.slice()
  const ordered = Int32Array.from({ length: size - keys }, (_, i) => keys + i)
  ordered.sort((a, b) => key[a]! - key[b]! || first[a]! - first[b]!)
  const forwardZones = ordered.filter((one) => first[one]! < last[one]!)
  for (const one of ordered) {
    if (first[one]! < last[one]!) continue
    const isBehind = (at: number): boolean => {
      const zone = forwardZones[at]!
      return key[zone] === key[one] ? first[zone]! >= last[one]! : key[zone]! > key[one]!
    }
    const around = forwardZones[binarySearch(0, forwardZones.length, isBehind) - 1]
    const inside = around !== undefined && key[around] === key[one] && last[one]! < last[around]!
    place[one] = inside ? last[around]! : last[one]!
  }
  const zoneKind = (one: number): number => (first[one]! < last[one]! ? 0 : 1)
  return ordered.sort((a, b) => place[a]! - place[b]! || zoneKind(a) - zoneKind(b) || last[a]! - last[b]!)
}

/**
 * Returns, for each block, the latest time at which its write can have taken effect: the block's earliest completion.
 */
export const getLatestWriteTimes = ({ registers, block, counts, size }: RegisterBlocks): Float64Array => {
  const moment = new Float64Array(size).fill(Number.POSITIVE_INFINITY)
  for (let op = 0; op < block.length; op++) {
    const own = block[op]!
    if (counts[op] === 1 && own !== NONE) moment[own] = Math.min(moment[own]!, registers.end[op]!)
  }
  return moment
}

export const getBlockOrder = (blocks: RegisterBlocks, sorted: Int32Array): Int32Array => {
  const { block, head } = blocks
  const isHead = (node: number): boolean => {
    const own = block[node] ?? NONE
    return own !== NONE && head[own] === node
  }
  return sorted.filter(isHead).map((node) => block[node]!)
}

export const addBlockOrder = (order: BlockGraph, inOrder: Int32Array, stamp: number): void => {
  const { key, keys, head } = order.blocks
  const last = new Int32Array(keys).fill(NONE)
  for (const one of inOrder) {
    if (head[one] === NONE) continue
    const before = last[key[one]!]!
    if (before !== NONE) order.add(before, one, stamp)
    last[key[one]!] = one
  }
}
