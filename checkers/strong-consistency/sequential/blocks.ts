/**
 * Splits a register history with unique values into blocks. A block is a write, the reads of its value, the
 * compare-and-set that replaced it, and so on. In a legal order, no other write to the key falls inside a block. Each
 * key's first block starts with the initial value.
 *
 * An operation of unknown outcome counts only if a counted operation observed its value.
 */
import { type Key, NONE } from '../../core/history/history.ts'
import { internKey } from '../../core/maps.ts'
import { NEVER } from '../../shared/part.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'
import { bucketSort } from '../../shared/sorting.ts'

export interface RegisterBlocks {
  readonly registers: RegisterColumns
  /** For each operation, 1 if it certainly took effect: it completed, or such an operation observed its value. */
  readonly counts: Uint8Array
  /** For each indeterminate operation that took effect, an operation that observed its value. */
  readonly shownBy: Int32Array
  /** For each operation, the version that it installed, or NONE. */
  readonly installed: Int32Array
  /** For each version, the operation that installed it, or NONE. */
  readonly producer: Int32Array
  /**
   * The block of each operation. NONE if the operation may not have taken effect, or only shows that a value was
   * absent.
   */
  readonly block: Int32Array
  /** The number of blocks. Block k is the initial block of key k. */
  readonly size: number
  /** Number of keys. */
  readonly keys: number
  /** The write that starts each block, or NONE for a key's initial block. */
  readonly head: Int32Array
  readonly key: Int32Array
  readonly chains: ProcessChains
}

/**
 * The operations that took effect, grouped by process. `op[offset[c] … offset[c + 1] - 1]` lists process c's in program
 * order.
 */
export interface ProcessChains {
  readonly size: number
  readonly offset: Int32Array
  readonly op: Int32Array
  /** For each operation, the number of its process and its index among that process's operations. */
  readonly of: Int32Array
  readonly place: Int32Array
}

/** Returns the operation that installed each version, or a message if a value was installed twice. O(n). */
export const findProducers = (registers: RegisterColumns): Int32Array | string => {
  const { size, observed, installed, versions } = registers
  const producer = new Int32Array(versions.size).fill(NONE)
  for (let op = 0; op < size; op++) {
    const version = installed[op]!
    if (version === NONE || version === observed[op]) continue
    if (version < versions.keys) return `the initial value of ${describeKey(registers, op)} is written`
    if (producer[version] !== NONE)
      return `${String(versions.value(version))} is written more than once to ${describeKey(registers, op)}`
    producer[version] = op
  }
  return producer
}

const describeKey = (registers: RegisterColumns, op: number): string => {
  const key: Key | undefined = getKeyName(registers, registers.key[op]!)
  return key === undefined ? 'the register' : `key ${key}`
}

/**
 * Groups the operations into blocks: a write, the reads of its value, the compare-and-set that replaced it, and so on.
 * O(n).
 */
export const createBlocks = (registers: RegisterColumns, producer: Int32Array): RegisterBlocks => {
  const { size, observed, versions } = registers
  const { counts, shownBy } = findEffectiveOperations(registers, producer)
  const installed = registers.installed.map((version, op) => (version === observed[op] ? NONE : version))
  const heads: number[] = []
  const keys: number[] = []
  const open = (head: number, ofKey: number): number => {
    keys.push(ofKey)
    return heads.push(head) - 1
  }
  for (let initial = 0; initial < versions.keys; initial++) open(NONE, initial)
  const blockOf = new Int32Array(versions.size).fill(NONE)
  for (let initial = 0; initial < versions.keys; initial++) blockOf[initial] = initial
  // Follows a chain of compare-and-sets back to its write, and assigns the whole chain to that write's block.
  const resolve = (version: number): number => {
    const walked: number[] = []
    let at = version
    while (blockOf[at] === NONE) {
      blockOf[at] = VISITING
      walked.push(at)
      const from = producer[at] === NONE ? NONE : observed[producer[at]!]!
      if (from === NONE) break
      at = from
    }
    // Compare-and-sets that each expect another's value form a cycle, which becomes a block without a head.
    const known = blockOf[at]!
    const block = known >= 0 ? known : open(producer[at]!, versions.key(at))
    for (const one of walked) blockOf[one] = block
    return block
  }
  const block = new Int32Array(size).fill(NONE)
  for (let op = 0; op < size; op++) {
    const version = installed[op] === NONE ? observed[op]! : installed[op]!
    if (counts[op] === 1 && version !== NONE) block[op] = resolve(version)
  }
  return {
    registers,
    counts,
    shownBy,
    installed,
    producer,
    block,
    key: Int32Array.from(keys),
    size: heads.length,
    keys: versions.keys,
    head: findHeads(heads, observed),
    chains: createChains(registers.process, counts),
  }
}

const VISITING = -2

/** Returns the write that starts each block. A block that starts with a compare-and-set is a cycle, and gets NONE. */
const findHeads = (heads: readonly number[], observed: Int32Array): Int32Array =>
  Int32Array.from(heads, (op) => (op !== NONE && observed[op] === NONE ? op : NONE))

const findEffectiveOperations = (
  { size, end, observed }: RegisterColumns,
  producer: Int32Array,
): Pick<RegisterBlocks, 'counts' | 'shownBy'> => {
  const counts = new Uint8Array(size)
  const shownBy = new Int32Array(size).fill(NONE)
  for (let op = 0; op < size; op++) {
    if (end[op] === NEVER) continue
    counts[op] = 1
    for (let at = op; observed[at] !== NONE;) {
      const source = producer[observed[at]!]!
      if (source === NONE || end[source] !== NEVER || counts[source] === 1) break
      counts[source] = 1
      shownBy[source] = at
      at = source
    }
  }
  return { counts, shownBy }
}

const createChains = (process: Int32Array, counts: Uint8Array): ProcessChains => {
  const chains = new Map<number, number>()
  const of = process.map((one, op) => {
    if (counts[op] === 0) return NONE
    return internKey(chains, one)
  })
  const { offset, items } = bucketSort(of, chains.size)
  const place = new Int32Array(process.length)
  items.forEach((op, at) => {
    place[op] = at - offset[of[op]!]!
  })
  return { size: chains.size, offset, op: items, of, place }
}
