/**
 * Random numbers that depend on the time of the draw, not on earlier draws. With an ordinary stream, one message fewer
 * gives every later message another latency, so removing any operation loses a violation that needs lucky timing. Here
 * a removal changes only the events that it causes or delays. Both kinds have the same distribution.
 */

import { random } from '../../base/random.ts'
import type { Random } from '../../plugin/random.ts'

/** Mixes a 32-bit word into a hash, with the finalizer of MurmurHash3. */
const mix = (hash: number, word: number): number => {
  const first = Math.imul(hash ^ word ^ ((hash ^ word) >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return (second ^ (second >>> 16)) >>> 0
}

/**
 * Each number is a hash of the seed, the time (ns) and the number of earlier draws at that time. Forks work the same
 * way.
 */
export const randomByTime = (seed: number, clock: { now(): number }): Random => {
  const [highKey, lowKey] = [mix(seed, 1), mix(mix(seed, 2), 3)]
  let [time, draws] = [-1, 0]
  const hash = (key: number): number => mix(mix(mix(key, time / 2 ** 32), time), draws)
  const float = (): number => {
    draws = clock.now() === time ? draws + 1 : 0
    time = clock.now()
    // A program may use the number as a unique name, so it has all 53 bits.
    return (hash(highKey) * 2 ** 21 + (hash(lowKey) >>> 11)) / 2 ** 53
  }
  const int = (from: number, to: number): number => from + Math.floor(float() * (to - from + 1))
  const stream = (): Random => random(int(0, 2 ** 31 - 1))
  return {
    seed,
    float,
    int,
    pick: (items) => stream().pick(items),
    shuffle: (items) => stream().shuffle(items),
    fork: (label) => randomByTime(random(seed).fork(label).seed, clock),
  }
}
