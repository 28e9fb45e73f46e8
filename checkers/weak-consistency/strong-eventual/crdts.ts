/**
 * Replicated data types: the state that follows from a set of updates, whatever the order of their delivery (Shapiro, Preguiça,
 * Baquero, Zawirski: "A comprehensive study of Convergent and Commutative Replicated Data Types", INRIA RR-7506, 2011).
 */
import { appendTo, getOwnValue } from '../../core/maps.ts'
import { canonical, type Primitive, primitive, show } from '../../core/model.ts'
import { compareNumbers } from '../../shared/exact-numbers.ts'
import { listFieldNames } from '../../shared/key-names.ts'

/** An update with the fields of its invocation and completion. */
export interface Update {
  readonly id: Primitive
  readonly f: string
  readonly fields: Readonly<Record<string, unknown>>
}

/** The states that a set of updates may lead to; several if timestamps are equal. */
export interface Expected {
  /** @param state the state that the read returned */
  readonly allows: (state: unknown) => boolean
  /** `{1, 2}` */
  readonly description: string
}

export interface Crdt {
  readonly name: string
  /** By kind of update: its required fields beside `id`. */
  readonly updates: Readonly<Record<string, readonly string[]>>
  /** Serializes a state so that equal states give equal strings. */
  readonly canonical: (state: unknown) => string
  /** The legal states after `updates`, which must have no duplicates. O(n log n) at most. */
  readonly expected: (updates: readonly Update[]) => Expected
}

const canonicalSet = (value: unknown): string =>
  Array.isArray(value)
    ? `{${[...new Set(value.map(canonical))].toSorted().join()}}`
    : canonical(value)

const expectOnly = (state: unknown, asText: (state: unknown) => string): Expected => {
  const text = asText(state)
  return { allows: (other) => asText(other) === text, description: text }
}

/** The ids of the updates that an update had observed. */
const readObserved = ({ fields }: Update): readonly Primitive[] =>
  Array.isArray(fields.observed) ? fields.observed.map(primitive) : []

/**
 * Compares two timestamps; the result is positive if `a` is later. A timestamp is a number, a string, or a list of those
 * that is compared lexicographically, such as `[12, "n1"]`.
 */
export const compareTimestamps = (a: unknown, b: unknown): number => {
  const [left, right] = [[a].flat(), [b].flat()]
  for (let at = 0; at < Math.min(left.length, right.length); at++) {
    const order = compareNumbers(left[at], right[at])
    if (order !== 0) return order
  }
  return left.length - right.length
}

/** The updates with the latest timestamp; several if it is shared. */
const findLatest = (updates: readonly Update[]): readonly Update[] => {
  let most: Update[] = []
  for (const update of updates) {
    const order =
      most.length === 0 ? 1 : compareTimestamps(update.fields.timestamp, most[0]!.fields.timestamp)
    if (order > 0) most = [update]
    else if (order === 0) most.push(update)
  }
  return most
}

const formatValue = (value: unknown): string => show(primitive(value))

const counter = (name: string, ...fs: readonly string[]): Crdt => ({
  name,
  updates: Object.fromEntries(fs.map((f) => [f, ['value']])),
  canonical,
  expected(updates) {
    const amounts = updates.map(
      ({ f, fields }) => (f === 'decrement' ? -1 : 1) * Number(fields.value),
    )
    return expectOnly(
      amounts.reduce((sum, amount) => sum + amount, 0),
      canonical,
    )
  },
})

/** A type whose state is the list of some updates' values, in any order. */
const listOf = (
  name: string,
  updates: Crdt['updates'],
  choose: (updates: readonly Update[]) => readonly Update[],
): Crdt => ({
  name,
  updates,
  canonical: canonicalSet,
  expected: (all) =>
    expectOnly(
      choose(all).map(({ fields }) => fields.value),
      canonicalSet,
    ),
})

/** Returns a predicate that is true for the updates that no update of type `kind` had observed. */
const isLeft = (all: readonly Update[], kind: string): ((update: Update) => boolean) => {
  const gone = new Set(all.filter(({ f }) => f === kind).flatMap(readObserved))
  return ({ id }) => !gone.has(id)
}

export const crdts: readonly Crdt[] = [
  counter('g-counter', 'increment'),
  counter('pn-counter', 'increment', 'decrement', 'add'),
  // An element is present if it has an add that no remove observed (§3.3.5).
  listOf('or-set', { add: ['value'], remove: ['observed'] }, (all) =>
    all.filter(({ f }) => f === 'add').filter(isLeft(all, 'remove')),
  ),
  // Keeps every write that no other write had observed (§3.2.2).
  listOf('mv-register', { write: ['value', 'observed'] }, (all) =>
    all.filter(isLeft(all, 'write')),
  ),
  // The latest write wins, by timestamp (§3.2.1). On a tie, either write may win.
  {
    name: 'lww-register',
    updates: { write: ['value', 'timestamp'] },
    canonical,
    expected(updates) {
      const values = findLatest(updates).map(({ fields }) => fields.value)
      if (values.length === 0) return expectOnly(null, canonical)
      const texts = new Set(values.map(canonical))
      return {
        allows: (state) => texts.has(canonical(state)),
        description: values.map(formatValue).join(' or '),
      }
    },
  },
  // A map of last-writer-wins registers, in which a `remove` can win too. `entry` is the map key; the state is an object.
  {
    name: 'lww-map',
    updates: { put: ['entry', 'value', 'timestamp'], remove: ['entry', 'timestamp'] },
    canonical,
    expected(updates) {
      const byEntry = new Map<string, Update[]>()
      for (const update of updates) appendTo(byEntry, String(update.fields.entry), update)
      const winners = [...byEntry].map(([entry, some]) => [entry, findLatest(some)] as const)
      return {
        allows: (state) => isAllowed(state, winners),
        description: `{${winners.flatMap(([entry, some]) => formatEntry(entry, some)).join(', ')}}`,
      }
    },
  },
]

type Winners = readonly (readonly [entry: string, winners: readonly Update[]])[]

const isAllowed = (state: unknown, winners: Winners): boolean => {
  if (typeof state !== 'object' || state === null) return false
  const map = state as Readonly<Record<string, unknown>>
  const known = new Set(winners.flatMap(([entry]) => listFieldNames(entry)))
  return (
    Object.keys(map).every((field) => known.has(field)) &&
    winners.every(([entry, some]) => {
      const field = listFieldNames(entry).find((name) => Object.hasOwn(map, name))
      return some.some(({ f, fields }) =>
        f === 'remove' || field === undefined
          ? f === 'remove' && field === undefined
          : canonical(getOwnValue(map, field)) === canonical(fields.value),
      )
    })
  )
}

const formatEntry = (entry: string, winners: readonly Update[]): readonly string[] => {
  const values = winners.map(({ f, fields }) =>
    f === 'remove' ? 'absent' : formatValue(fields.value),
  )
  return values.every((value) => value === 'absent') ? [] : [`${entry}: ${values.join(' or ')}`]
}
