/**
 * Object versions, and how they merge. Registers and set elements keep the `latest` value by stamp. Carts keep
 * `siblings` (Dynamo, section 4.4): each has a vector clock, and is dropped only when another clock dominates it. For
 * example, {a: 1} and {b: 1} are concurrent and both survive, until {a: 1, b: 1, c: 1} replaces them. A merge is
 * commutative, associative and idempotent, so replicas that have exchanged all versions agree.
 */
import type { Json } from '../../../harness/index.ts'

/** The logical timestamp of a write. Stamps are compared by count, and then by actor. */
export type Stamp = readonly [count: number, actor: string]
/** For each actor, the number of its writes that a version includes. */
export type VectorClock = Readonly<Record<string, number>>

export interface Sibling {
  readonly clock: VectorClock
  readonly value: Json
}

export type VersionedObject =
  /** A tombstone has the value null. */
  | { readonly kind: 'latest'; readonly stamp: Stamp; readonly value: Json }
  | { readonly kind: 'siblings'; readonly siblings: readonly Sibling[] }

/** Objects by key, as messages carry them. */
export type ObjectsByKey = Readonly<Record<string, VersionedObject>>

export type ClockComparison = (one: VectorClock, other: VectorClock) => boolean

export const merge = (
  a: VersionedObject | undefined,
  b: VersionedObject,
  supersedes: ClockComparison,
): VersionedObject => {
  if (a === undefined || a === b) return b
  if (a.kind === 'latest' && b.kind === 'latest') return compareStamps(a, b) >= 0 ? a : b
  if (a.kind === 'latest' || b.kind === 'latest') throw new Error('two kinds of object in one key')
  const byClock = new Map([...a.siblings, ...b.siblings].map((one) => [formatClock(one.clock), one]))
  const all = [...byClock.values()]
  const siblings = all.filter((one) => !all.some((two) => two !== one && supersedes(two.clock, one.clock)))
  return { kind: 'siblings', siblings }
}

const compareStamps = ({ stamp: a }: { stamp: Stamp }, { stamp: b }: { stamp: Stamp }): number =>
  a[0] - b[0] || (a[1] < b[1] ? -1 : a[1] > b[1] ? 1 : 0)

/** A string that identifies a version of an object, so that replicas can compare versions without values. */
export const versionTag = (stored: VersionedObject | undefined): string => {
  if (stored === undefined) return ''
  if (stored.kind === 'latest') return stored.stamp.join()
  return stored.siblings
    .map(({ clock }) => formatClock(clock))
    .sort()
    .join(';')
}

/** Whether vector clock `one` is strictly later than `other`: no entry is smaller, and at least one is larger. */
export const dominates: ClockComparison = (one, other) =>
  Object.entries(other).every(([actor, count]) => (one[actor] ?? 0) >= count) &&
  Object.entries(one).some(([actor, count]) => count > (other[actor] ?? 0))

/** DY5: compares vector clocks as if they were numbers. */
export const hasLargerSum: ClockComparison = (one, other) => {
  const [a, b] = [one, other].map((clock) => Object.values(clock).reduce((sum, n) => sum + n, 0))
  return a! > b! || (a === b && formatClock(one) > formatClock(other))
}

/** Returns the entry-wise maximum of the vector clocks. */
export const mergeClocks = (clocks: readonly VectorClock[]): VectorClock => {
  const merged: Record<string, number> = {}
  for (const clock of clocks)
    for (const [actor, count] of Object.entries(clock)) merged[actor] = Math.max(count, merged[actor] ?? 0)
  return merged
}

const formatClock = (clock: VectorClock): string =>
  Object.entries(clock)
    .map((entry) => entry.join(':'))
    .sort()
    .join()
