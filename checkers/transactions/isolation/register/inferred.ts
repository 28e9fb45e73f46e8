/**
 * Infers the order of versions from real time and reads, for strict serializability and strong snapshot isolation.
 * A version came before another one if a transaction left the first and ended before one began that found the
 * second, or if a transaction that saw the writer of the first wrote or read the second. Pairs that others imply
 * are left out.
 */
import { NONE, OK } from '../../../core/history/history.ts'
import { Ints } from '../../../core/history/typed-arrays.ts'
import type { Edges } from '../../../shared/graph.ts'
import type { Meter } from '../../../shared/limits.ts'
import { RW, WW } from '../../../shared/relations.ts'
import { READ } from '../columns.ts'
import { Rows } from './rows.ts'
import { type Versions, writerOf } from './versions.ts'

/** So many later versions of one are followed at most: more are lost updates, which are found anyway. */
const LATER = 4

/** Dependencies, and what shows them. */
export class Inferred {
  /** How many dependencies were known before. */
  readonly known: number
  /** Of each dependency that was inferred a transaction that shows it beside the two themselves. */
  readonly shown = new Ints()
  /** Of each version the transaction that left it and ended first, or NONE. */
  leaver: Int32Array = new Int32Array(0)

  constructor(readonly edges: Edges) {
    this.known = edges.length
  }

  add(from: number, to: number, relation: number, shown: number): void {
    if (from === to) return
    this.edges.add(from, to, relation)
    this.shown.push(shown)
  }
}

/**
 * Adds them to those that are known. O(n log n), and what of each register happened at the same time
 * @param timed whether real time counts; what it tells anyway is left out then
 * @throws OutOfLimits
 */
export const inferredFrom = (
  versions: Versions,
  known: Edges,
  timed: boolean,
  meter: Meter,
): Inferred => {
  meter.hold(versions.size * 24)
  const inference = new Inference(versions, known, timed)
  if (timed) inference.leave()
  meter.poll()
  inference.find()
  if (timed) inference.orderVersions()
  inference.orderReads()
  meter.hold(versions.size * -24)
  return inference.inferred
}

class Inference {
  readonly inferred: Inferred
  /** The latest beginning among each transaction and those that it is known to have seen. */
  private readonly began: Int32Array
  /** Who left each version and ended first; who found it and had seen the latest beginning. */
  private readonly leaver: Int32Array
  private readonly finder: Int32Array
  /** The last later version that is known of each version, in the columns behind; each knows the one before it. */
  private readonly later: Int32Array
  private readonly before = new Ints()
  private readonly writer = new Ints()
  private readonly shown = new Ints()
  /** What the transaction at hand read of each register, else wrote there, and whose that is. */
  private readonly own: Int32Array
  private readonly ownOf: Int32Array

  constructor(
    private readonly versions: Versions,
    known: Edges,
    private readonly timed: boolean,
  ) {
    const { transactions, size } = versions
    this.inferred = new Inferred(known)
    this.began = transactions.invoked.slice()
    this.leaver = new Int32Array(size).fill(NONE)
    this.inferred.leaver = this.leaver
    this.finder = new Int32Array(size).fill(NONE)
    this.later = new Int32Array(size).fill(NONE)
    this.own = new Int32Array(transactions.keys)
    this.ownOf = new Int32Array(transactions.keys).fill(NONE)
  }

  /** What each transaction saw, and what that tells of the versions that it read and wrote. */
  find(): void {
    const { began, finder, versions } = this
    const { size, first, end, kind } = versions.transactions
    for (let one = 0; one < size; one++) {
      for (let at = first[one]!; at < end[one]!; at++) {
        const version = versions.version[at]!
        if (version === NONE || kind[at] !== READ) continue
        const writer = writerOf(versions, version)
        if (writer !== NONE && began[writer]! > began[one]!) began[one] = began[writer]!
      }
      if (end[one]! - first[one]! > 1) this.compare(one)
      for (let at = first[one]!; at < end[one]!; at++) {
        const version = versions.version[at]!
        if (version === NONE || kind[at] !== READ) continue
        const known = finder[version]!
        if (known === NONE || began[one]! > began[known]!) finder[version] = one
      }
    }
  }

  /** Whoever saw a writer saw all that it wrote: what else was read or written of those registers came later. */
  private compare(one: number): void {
    const { own, ownOf, versions } = this
    const { first, end, kind, key } = versions.transactions
    for (let at = first[one]!; at < end[one]!; at++) {
      const version = versions.version[at]!
      if (version === NONE) continue
      if (ownOf[key[at]!] === one) this.order(own[key[at]!]!, version, one)
      else own[key[at]!] = version
      ownOf[key[at]!] = one
    }
    for (let at = first[one]!; at < end[one]!; at++) {
      const version = versions.version[at]!
      const seen = version === NONE || kind[at] !== READ ? NONE : writerOf(versions, version)
      if (seen === NONE || seen === one) continue
      for (let write = first[seen]!; write < end[seen]!; write++) {
        if (versions.version[write] !== write || kind[write] === READ) continue
        if (ownOf[key[write]!] === one && own[key[write]!] !== write)
          this.order(write, own[key[write]!]!, one)
      }
    }
  }

  /** One version came before another one, unless time says so anyway. */
  private order(version: number, other: number, shown: number): void {
    const { versions, leaver } = this
    const { completed, invoked } = versions.transactions
    const [from, writer] = [writerOf(versions, version), writerOf(versions, other)]
    if (from === NONE || writer === NONE || from === writer) return
    const left = leaver[version]!
    if (left !== NONE && completed[left]! < invoked[writer]!) return
    this.later[version] = this.before.push(this.later[version]!)
    this.writer.push(writer)
    this.shown.push(shown)
    if (writer !== shown) this.inferred.add(from, writer, WW, shown)
  }

  /** Who left each version first. */
  leave(): void {
    const { versions, leaver, own } = this
    const { size, first, end, key, completed, outcome } = versions.transactions
    for (let one = 0; one < size; one++) {
      if (outcome[one] !== OK) continue
      for (let at = first[one]!; at < end[one]!; at++) {
        const version = versions.version[at]!
        if (version !== NONE) own[key[at]!] = version
      }
      for (let at = first[one]!; at < end[one]!; at++) {
        const version = versions.version[at]!
        if (version === NONE || own[key[at]!] !== version) continue
        const known = leaver[version]!
        if (known === NONE || completed[one]! < completed[known]!) leaver[version] = one
      }
    }
  }

  /** Each version that was found after others had been left came later than those. */
  orderVersions(): void {
    const { versions, leaver, finder, began } = this
    const { completed, invoked } = versions.transactions
    const left = new Rows(
      versions,
      leaver.map((one) => (one === NONE ? NONE : completed[one]!)),
    )
    for (let version = 0; version < versions.version.length; version++) {
      const found = finder[version]!
      const writer = found === NONE ? NONE : writerOf(versions, version)
      if (writer === NONE) continue
      let bound = invoked[writer]!
      const [start, end] = left.until(version, began[found]!)
      for (let at = end - 1; at >= start; at--) {
        const other = left.versions[at]!
        const from = writerOf(versions, other)
        if (completed[leaver[other]!]! < bound) break
        if (other === version || from === NONE) continue
        this.order(other, version, found)
        bound = Math.max(bound, invoked[from]!)
      }
    }
  }

  /** Who read a version came before the writers of all later ones. */
  orderReads(): void {
    const { versions, leaver, inferred } = this
    const { completed, invoked, kind, owner, outcome } = versions.transactions
    const begun = new Int32Array(versions.size).fill(NONE)
    for (let at = 0; at < owner.length; at++)
      if (writerOf(versions, at) !== NONE) begun[at] = invoked[owner[at]!]!
    const written = new Rows(versions, begun)
    for (let read = 0; read < versions.version.length; read++) {
      const version = versions.version[read]!
      if (version === NONE || kind[read] !== READ || version >= owner.length) continue
      const reader = owner[read]!
      let known = this.later[version]!
      for (let many = 0; known !== NONE && many < LATER; many++) {
        const writer = this.writer.items[known]!
        if (!this.timed || completed[reader]! > invoked[writer]!)
          inferred.add(reader, writer, RW, this.shown.items[known]!)
        known = this.before.items[known]!
      }
      const left = leaver[version]!
      if (left === NONE) continue
      let bound = completed[reader]!
      const [, start] = written.until(version, completed[left]!)
      for (let at = start; at < written.end(version); at++) {
        const writer = owner[written.versions[at]!]!
        if (invoked[writer]! > bound) break
        if (writer === reader) continue
        inferred.add(reader, writer, RW, left)
        if (outcome[writer] === OK) bound = Math.min(bound, completed[writer]!)
      }
    }
  }
}
