/**
 * Decides whether registers are linearizable when no value is written twice to the same key.
 *
 * A block is a write, the reads of its value, the compare-and-set that replaces that value, the reads of the new value,
 * and so on. No other write can take effect inside a block, so a linearization is an order of whole blocks. Block A
 * must precede block B if an operation of A completes before an operation of B is invoked. A key is linearizable if and
 * only if each block respects real time internally and no two blocks must each precede the other.
 *
 * Example: write 1, write 2 and a read of 1 run one after another. The block {write 1, read 1} must come both before
 * and after the block {write 2}, so the history is not linearizable.
 *
 * Cost: linear in the length of the history.
 * Source: Gibbons and Korach, "Testing shared memories" (SIAM J. Comput. 1997), extended with compare-and-set.
 * docs/concepts/algorithms.md has the proof.
 */
import { NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import { LIMIT_CHECK_MASK, type VersionChains } from './version-chains.ts'

/**
 * Splits each register's operations into blocks (a write and all operations that depend on it) and checks that the
 * blocks can be ordered.
 */
export class WriteBlocks {
  /** Maps the position of each block's last invocation to 1 + the block's first version. Other entries are 0. */
  private readonly heads: Int32Array
  /**
   * The position of each block's earliest completion, indexed by the block's first version. NONE for the initial value.
   */
  private readonly first: Int32Array
  /** The position of each block's latest invocation, or NONE, indexed by the block's first version. */
  private readonly last: Int32Array

  /**
   * Builds and compares the blocks, and records any contradictions in `chains`. O(operations).
   * @throws LimitExceededError
   */
  constructor(private readonly chains: VersionChains) {
    const { history, versions } = chains.registers
    this.heads = new Int32Array(history.length)
    this.first = new Int32Array(versions.size)
    this.last = new Int32Array(versions.size)
    this.followChains()
    this.compareBlocks()
  }

  private get bytes(): number {
    return this.heads.byteLength + this.first.byteLength * 2
  }

  /**
   * Assigns each block a linearization point. Returns an array that maps that position to 1 + the block's first
   * version, and other positions to 0. From left to right, it lists the blocks of each linearizable key in a legal
   * order.
   */
  places(): Int32Array {
    const places = new Int32Array(this.heads.length)
    this.heads.forEach((head, position) => {
      if (head > 0) places[Math.min(this.first[head - 1]!, position)] = head
    })
    return places
  }

  private followChains(): void {
    const { chains } = this
    const { observed, end, versions } = chains.registers
    const { producer } = chains
    const { size, keys: initial } = versions
    const reached = new Uint8Array(size)
    for (let version = 0; version < size; version++) {
      if ((version & LIMIT_CHECK_MASK) === 0) chains.poll(this.bytes)
      const op = producer[version]!
      if (version >= initial) {
        if (op === NONE || observed[op] !== NONE) continue
        if (end[op] === NEVER && !chains.counts(op)) continue
      }
      if (chains.isOpen(versions.key(version))) this.followChain(version, reached)
    }
    for (let version = initial; version < size; version++)
      if (reached[version] === 0 && producer[version] !== NONE)
        if (chains.counts(producer[version]!) && chains.isOpen(versions.key(version))) this.reportCycle(version)
  }

  /**
   * Checks real-time order within the block that starts at `head`, and records its earliest completion and latest
   * invocation.
   */
  private followChain(head: number, reached: Uint8Array): void {
    const { chains } = this
    const { start, end, installed, versions } = chains.registers
    const { consumer, firstEnd, lastStart } = chains
    let first = NEVER
    let last = NONE
    let installer = chains.producer[head]!
    for (let version = head; ; version = installed[installer]!) {
      reached[version] = 1
      if (installer !== NONE) {
        const ended = end[installer]!
        if (ended < last) {
          chains.contradict(versions.key(head), [ended, last])
          return
        }
        if (start[installer]! > last) last = start[installer]!
        if (ended < first) first = ended
      }
      const seen = firstEnd[version]!
      if (seen < last) {
        chains.contradict(versions.key(head), [seen, last])
        return
      }
      if (lastStart[version]! > last) last = lastStart[version]!
      if (seen < first) first = seen
      installer = consumer[version]!
      if (installer === NONE) break
    }
    const isInitial = head < versions.keys
    this.first[head] = isInitial ? NONE : first
    this.last[head] = last
    if (!isInitial) this.heads[last] = head + 1
  }

  /**
   * Reports a cycle of compare-and-sets: each expects a value that another installed, and no write starts the chain.
   */
  private reportCycle(from: number): void {
    const { chains } = this
    const { observed, start, versions } = chains.registers
    const seen = new Set<number>()
    let version = from
    for (; !seen.has(version); version = observed[chains.producer[version]!]!) seen.add(version)
    const all = [...seen]
    const starts = all.slice(all.indexOf(version)).map((one) => start[chains.producer[one]!]!)
    chains.contradict(versions.key(from), starts)
  }

  /**
   * Finds two blocks that must each precede the other, sweeping from the latest block to the earliest. Each block needs
   * only one comparison: with the already visited block of its key that has the earliest completion.
   */
  private compareBlocks(): void {
    const { chains, heads, first, last } = this
    const { versions } = chains.registers
    const earliest = new Int32Array(versions.keys).fill(NONE)
    for (let position = heads.length - 1; position >= 0; position--) {
      if ((position & LIMIT_CHECK_MASK) === 0) chains.poll(this.bytes)
      const block = heads[position]! - 1
      if (block < 0) continue
      const key = versions.key(block)
      if (first[block]! < last[key]!) this.reportConflict(key, key, block)
      const other = earliest[key]!
      if (other !== NONE) {
        if (first[other]! < position && first[block]! < last[other]!) this.reportConflict(key, other, block)
        if (first[block]! > first[other]!) continue
      }
      earliest[key] = block
    }
  }

  private reportConflict(key: number, one: number, other: number): void {
    const { chains, first, last } = this
    chains.contradict(key, [first[one]!, last[one]!, first[other]!, last[other]!])
  }
}

/**
 * Returns the operations of all keys that have no contradiction, in an order that is legal for each key. Omits failed
 * compare-and-sets that did not report the value they saw. O(operations).
 */
export const findLegalOrder = (chains: VersionChains, blocks: WriteBlocks): Int32Array => {
  const { size, versions, installed } = chains.registers
  const { reader, next } = listReaders(chains)
  const order = new Int32Array(size)
  let length = 0
  const emit = (head: number): void => {
    let version = head
    for (let installer = chains.producer[head]!; ; version = installed[installer]!) {
      if (installer !== NONE) order[length++] = installer
      for (let op = reader[version]!; op !== NONE; op = next[op]!) order[length++] = op
      installer = chains.consumer[version]!
      if (installer === NONE) return
    }
  }
  for (let key = 0; key < versions.keys; key++) if (chains.isOpen(key)) emit(key)
  for (const place of blocks.places()) {
    const head = place - 1
    if (head >= 0 && chains.isOpen(versions.key(head))) emit(head)
  }
  return order.subarray(0, length)
}

/** Builds a linked list of each version's readers, in invocation order. */
const listReaders = ({ registers }: VersionChains): { reader: Int32Array; next: Int32Array } => {
  const { size, end, observed, installed, versions } = registers
  const reader = new Int32Array(versions.size).fill(NONE)
  const next = new Int32Array(size)
  for (let op = size - 1; op >= 0; op--) {
    const version = observed[op]!
    if (version === NONE || end[op] === NEVER) continue
    if (installed[op] !== NONE && installed[op] !== version) continue
    next[op] = reader[version]!
    reader[version] = op
  }
  return { reader, next }
}
