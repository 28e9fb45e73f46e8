/**
 * Hash-consed immutable maps from small integers to integers. Maps with equal contents are the same object, so the
 * search can compare large states by one id.
 *
 * A map is a binary trie over the bits of its keys. Its shape depends only on its contents, and every node is interned.
 * For example, setting keys 1 and 2 in either order gives the same root node. Nodes live as long as their
 * `CanonicalMaps`.
 *
 * Cost: an update visits at most one node per bit of the largest key.
 * Source: Pugh and Teitelbaum (POPL 1989).
 */
import { internKey } from '../../core/maps.ts'
import type { Primitive } from '../../core/model.ts'

export type CanonicalMap = Empty | Leaf | Branch

interface Empty {
  readonly id: 0
  readonly least: number
}

interface Leaf {
  readonly id: number
  readonly least: number
  readonly key: number
  readonly value: number
}

interface Branch {
  readonly id: number
  readonly least: number
  /** The subtrees for the keys that have a 0, and a 1, in this level's bit. */
  readonly zero: CanonicalMap
  readonly one: CanonicalMap
}

export const EMPTY_MAP: CanonicalMap = { id: 0, least: Number.POSITIVE_INFINITY }

/** Packs two ids into one safe integer. Ids stay below 2^26, because that many nodes would not fit in memory. */
const pair = (high: number, low: number): number => high * 2 ** 26 + low

/** Creates and interns immutable maps. Maps from the same instance are equal exactly when they are the same object. */
export class CanonicalMaps {
  private readonly leaves = new Map<number, Leaf>()
  private readonly branches = new Map<number, Branch>()
  private readonly numbers = new Map<Primitive, number>()
  private readonly named: Primitive[] = []
  private lastId = 0

  /** @param weight gives each key a weight; a map's `least` is the smallest weight among its keys */
  constructor(private readonly weight: (key: number) => number = () => 0) {}

  /** Interns a primitive: equal values always get the same number. */
  number(name: Primitive): number {
    const number = internKey(this.numbers, name)
    if (number === this.named.length) this.named.push(name)
    return number
  }

  name(number: number): Primitive {
    return this.named[number]!
  }

  get(map: CanonicalMap, key: number): number | undefined {
    let at = map
    for (let bits = key; 'zero' in at; bits >>>= 1) at = (bits & 1) === 0 ? at.zero : at.one
    return 'key' in at && at.key === key ? at.value : undefined
  }

  /** Returns a map with this entry added or replaced. */
  set(map: CanonicalMap, key: number, value: number, level = 0): CanonicalMap {
    if (map === EMPTY_MAP) return this.leaf(key, value)
    if ('zero' in map)
      return ((key >>> level) & 1) === 0
        ? this.branch(this.set(map.zero, key, value, level + 1), map.one)
        : this.branch(map.zero, this.set(map.one, key, value, level + 1))
    const other = map as Leaf
    if (other.key === key) return this.leaf(key, value)
    return this.fork(other, this.leaf(key, value), level)
  }

  delete(map: CanonicalMap, key: number, level = 0): CanonicalMap {
    if ('key' in map) return map.key === key ? EMPTY_MAP : map
    if (!('zero' in map)) return map
    return ((key >>> level) & 1) === 0
      ? this.branch(this.delete(map.zero, key, level + 1), map.one)
      : this.branch(map.zero, this.delete(map.one, key, level + 1))
  }

  private fork(one: Leaf, other: Leaf, level: number): CanonicalMap {
    const bit = (one.key >>> level) & 1
    if (bit === ((other.key >>> level) & 1)) {
      const below = this.fork(one, other, level + 1)
      return bit === 0 ? this.branch(below, EMPTY_MAP) : this.branch(EMPTY_MAP, below)
    }
    return bit === 0 ? this.branch(one, other) : this.branch(other, one)
  }

  private leaf(key: number, value: number): Leaf {
    const name = pair(key, value)
    const known = this.leaves.get(name)
    if (known !== undefined) return known
    const leaf = { id: ++this.lastId, least: this.weight(key), key, value }
    this.leaves.set(name, leaf)
    return leaf
  }

  /** Returns the interned parent of two nodes. A branch that would hold only one leaf collapses to that leaf. */
  private branch(zero: CanonicalMap, one: CanonicalMap): CanonicalMap {
    if (one === EMPTY_MAP && !('zero' in zero)) return zero
    if (zero === EMPTY_MAP && !('zero' in one)) return one
    const name = pair(zero.id, one.id)
    const known = this.branches.get(name)
    if (known !== undefined) return known
    const branch = { id: ++this.lastId, least: Math.min(zero.least, one.least), zero, one }
    this.branches.set(name, branch)
    return branch
  }
}
