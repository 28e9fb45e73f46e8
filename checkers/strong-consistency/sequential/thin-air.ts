/**
 * Finds thin-air reads (ThinAirRead in Bouajjani, Enea and Hamza, POPL 2017): operations that observed a value that the
 * register cannot hold in any order. A value is possible if it is initial, written, or installed by a compare-and-set
 * that expects a possible value. For example, compare-and-sets from 1 to 2 and from 2 to 1 make neither value possible.
 * Values may repeat.
 */
import { NONE } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'

export interface ThinAirReads {
  readonly reads: number
  /** For the first thin-air read of each key, up to ten keys: the positions of the invocations that prove it. */
  readonly cores: readonly (readonly number[])[]
}

const MAX_KEYS_SHOWN = 10

/** Finds the reads of values that no write can have produced. O(n). */
export const findThinAirReads = (registers: RegisterColumns): ThinAirReads => {
  const { size, observed, end, key } = registers
  const possible = findPossibleVersions(registers)
  const first = new Map<number, number>()
  let reads = 0
  for (let op = 0; op < size; op++) {
    if (observed[op] === NONE || possible[observed[op]!] === 1 || end[op] === NEVER) continue
    reads++
    if (!first.has(key[op]!)) first.set(key[op]!, op)
  }
  const shown = [...first.values()].slice(0, MAX_KEYS_SHOWN)
  return { reads, cores: shown.map((op) => findCore(registers, op)) }
}

const findPossibleVersions = ({ size, observed, installed, versions }: RegisterColumns): Uint8Array => {
  const possible = new Uint8Array(versions.size).fill(1, 0, versions.keys)
  /** Maps each version to the versions that compare-and-sets replaced it with. */
  const successors = new Map<number, number[]>()
  for (let op = 0; op < size; op++)
    if (installed[op] !== NONE)
      if (observed[op] === NONE) possible[installed[op]!] = 1
      else appendTo(successors, observed[op]!, installed[op]!)
  const reached = [...successors.keys()].filter((version) => possible[version] === 1)
  // The loop also visits the versions that it adds.
  for (const version of reached)
    for (const next of successors.get(version) ?? [])
      if (possible[next] === 0) {
        possible[next] = 1
        reached.push(next)
      }
  return possible
}

/**
 * Returns the proof of a thin-air read: the read and, transitively, the compare-and-sets that installed what it saw.
 */
const findCore = ({ size, observed, installed, start }: RegisterColumns, op: number): number[] => {
  const ops = new Set([op])
  const wanted = new Set([observed[op]!])
  for (let before = -1; before < wanted.size;) {
    before = wanted.size
    for (let other = 0; other < size; other++) {
      if (installed[other] === NONE || !wanted.has(installed[other]!)) continue
      ops.add(other)
      wanted.add(observed[other]!)
    }
  }
  return [...ops].sort((a, b) => a - b).map((one) => start[one]!)
}
