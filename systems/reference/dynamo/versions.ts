/**
 * Object versions, and how they merge. Registers and set elements keep the `latest` value by stamp. Carts keep `siblings`
 * (Dynamo, section 4.4): each has a vector clock, and is dropped only when another clock dominates it. For example, {a: 1}
 * and {b: 1} are concurrent and both survive, until {a: 1, b: 1, c: 1} replaces them. A merge is commutative, associative
 * and idempotent, so replicas that have exchanged all versions agree.
 */
import type { Json } from '../../../harness/index.ts'

/** Compared by count, and then by actor. */
export type Stamp = readonly [count: number, actor: string]
/** Actor → how many of its writes are included. */
export type VectorClock = Readonly<Record<string, number>>

export interface Sibling {
  readonly clock: VectorClock
  readonly value: Json
}

export type Stored =
  /** A tombstone has the value null. */
  | { readonly kind: 'latest'; readonly stamp: Stamp; readonly value: Json }
  | { readonly kind: 'siblings'; readonly siblings: readonly Sibling[] }

/** Objects by key, as messages carry them. */
export type Objects = Readonly<Record<string, Stored>>

export type Supersedes = (one: VectorClock, other: VectorClock) => boolean

export const merge = (a: Stored | undefined, b: Stored, supersedes: Supersedes): Stored => {
  if (a === undefined || a === b) return b
  if (a.kind === 'latest' && b.kind === 'latest') return compareStamps(a, b) >= 0 ? a : b
  if (a.kind === 'latest' || b.kind === 'latest') throw new Error('two kinds of object in one key')
  const byClock = new Map([...a.siblings, ...b.siblings].map((one) => [textOf(one.clock), one]))
  const all = [...byClock.values()]
  const siblings = all.filter(
    (one) => !all.some((two) => two !== one && supersedes(two.clock, one.clock)),
  )
  return { kind: 'siblings', siblings }
}

const compareStamps = ({ stamp: a }: { stamp: Stamp }, { stamp: b }: { stamp: Stamp }): number =>
  a[0] - b[0] || (a[1] < b[1] ? -1 : a[1] > b[1] ? 1 : 0)

/** A string that identifies a version of an object, so that replicas can compare versions without values. */
export const versionTag = (stored: Stored | undefined): string => {
  if (stored === undefined) return ''
  if (stored.kind === 'latest') return stored.stamp.join()
  return stored.siblings
    .map(({ clock }) => textOf(clock))
    .sort()
    .join(';')
}

/** Whether a clock includes everything in another one, and more. */
export const dominates: Supersedes = (one, other) =>
  Object.entries(other).every(([actor, count]) => (one[actor] ?? 0) >= count) &&
  Object.entries(one).some(([actor, count]) => count > (other[actor] ?? 0))

/** DY5: compares vector clocks as if they were numbers. */
export const isLarger: Supersedes = (one, other) => {
  const [a, b] = [one, other].map((clock) => Object.values(clock).reduce((sum, n) => sum + n, 0))
  return a! > b! || (a === b && textOf(one) > textOf(other))
}

/** The smallest clock that includes all of these. */
export const mergeClocks = (clocks: readonly VectorClock[]): VectorClock => {
  const merged: Record<string, number> = {}
  for (const clock of clocks)
    for (const [actor, count] of Object.entries(clock))
      merged[actor] = Math.max(count, merged[actor] ?? 0)
  return merged
}

const textOf = (clock: VectorClock): string =>
  Object.entries(clock)
    .map((entry) => entry.join(':'))
    .sort()
    .join()
