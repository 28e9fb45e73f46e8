/**
 * Replicated data types: the state that follows from a set of updates, whatever the order of their delivery (Shapiro,
 * Preguiça, Baquero, Zawirski: "A comprehensive study of Convergent and Commutative Replicated Data Types", INRIA
 * RR-7506, 2011).
 */
import { appendTo, getOwnValue } from '../../core/maps.ts'
import { canonical, type Primitive, primitive, show } from '../../core/model.ts'
import { compareNumbers } from '../../shared/exact-numbers.ts'
import { listPossibleFieldNames } from '../../shared/key-names.ts'

/** An update with the fields of its invocation and completion. */
export interface CrdtUpdate {
  readonly id: Primitive
  readonly f: string
  readonly fields: Readonly<Record<string, unknown>>
}

/** The states that a set of updates may produce. There can be several if timestamps are tied. */
export interface AllowedStates {
  /** Whether a read may return this state. */
  readonly allows: (state: unknown) => boolean
  /** The expected state as text for messages, e.g. "{1, 2}". */
  readonly description: string
}

export interface CrdtDefinition {
  readonly name: string
  /** Maps each update type (such as `add`) to the fields that it requires besides `id`. */
  readonly updates: Readonly<Record<string, readonly string[]>>
  /** Serializes a state so that equal states give equal strings. */
  readonly canonical: (state: unknown) => string
  /** The legal states after `updates`, which must have no duplicates. O(n log n) at most. */
  readonly expected: (updates: readonly CrdtUpdate[]) => AllowedStates
}

const canonicalSet = (value: unknown): string =>
  Array.isArray(value) ? `{${[...new Set(value.map(canonical))].toSorted().join()}}` : canonical(value)

const expectOnly = (state: unknown, asText: (state: unknown) => string): AllowedStates => {
  const text = asText(state)
  return { allows: (other) => asText(other) === text, description: text }
}

/** Reads an update's `observed` field: the IDs of the updates that its replica had seen. */
const readObserved = ({ fields }: CrdtUpdate): readonly Primitive[] =>
  Array.isArray(fields.observed) ? fields.observed.map(primitive) : []

/**
 * Compares two timestamps; the result is positive if `a` is later. A timestamp is a number, a string, or a list of
 * those that is compared lexicographically, such as `[12, "n1"]`.
 */
export const compareTimestamps = (a: unknown, b: unknown): number => {
  const [left, right] = [[a].flat(), [b].flat()]
  for (let at = 0; at < Math.min(left.length, right.length); at++) {
    const order = compareNumbers(left[at], right[at])
    if (order !== 0) return order
  }
  return left.length - right.length
}

/** Finds the updates with the latest timestamp. It returns more than one if there is a tie. */
const findLatest = (updates: readonly CrdtUpdate[]): readonly CrdtUpdate[] => {
  let latest: CrdtUpdate[] = []
  for (const update of updates) {
    const order = latest.length === 0 ? 1 : compareTimestamps(update.fields.timestamp, latest[0]!.fields.timestamp)
    if (order > 0) latest = [update]
    else if (order === 0) latest.push(update)
  }
  return latest
}

const formatValue = (value: unknown): string => show(primitive(value))

const counter = (name: string, ...fs: readonly string[]): CrdtDefinition => ({
  name,
  updates: Object.fromEntries(fs.map((f) => [f, ['value']])),
  canonical,
  expected(updates) {
    const amounts = updates.map(({ f, fields }) => (f === 'decrement' ? -1 : 1) * Number(fields.value))
    return expectOnly(
      amounts.reduce((sum, amount) => sum + amount, 0),
      canonical,
    )
  },
})

/** Defines a CRDT whose state is an unordered list: the values of the updates that `choose` selects. */
const setLikeCrdt = (
  name: string,
  updates: CrdtDefinition['updates'],
  choose: (updates: readonly CrdtUpdate[]) => readonly CrdtUpdate[],
): CrdtDefinition => ({
  name,
  updates,
  canonical: canonicalSet,
  expected: (all) =>
    expectOnly(
      choose(all).map(({ fields }) => fields.value),
      canonicalSet,
    ),
})

/** Returns a filter that drops each update that appears in the `observed` field of an update of type `kind`. */
const notObservedBy = (all: readonly CrdtUpdate[], kind: string): ((update: CrdtUpdate) => boolean) => {
  const observed = new Set(all.filter(({ f }) => f === kind).flatMap(readObserved))
  return ({ id }) => !observed.has(id)
}

export const crdtDefinitions: readonly CrdtDefinition[] = [
  counter('g-counter', 'increment'),
  counter('pn-counter', 'increment', 'decrement', 'add'),
  // An element is present if it has an add that no remove observed (§3.3.5).
  setLikeCrdt('or-set', { add: ['value'], remove: ['observed'] }, (all) =>
    all.filter(({ f }) => f === 'add').filter(notObservedBy(all, 'remove')),
  ),
  // A multi-value register keeps every write that no other write had observed (§3.2.2).
  setLikeCrdt('mv-register', { write: ['value', 'observed'] }, (all) => all.filter(notObservedBy(all, 'write'))),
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
  // A map of last-writer-wins registers, in which a `remove` can win too. `entry` is the map key; the state is an
  // object.
  {
    name: 'lww-map',
    updates: { put: ['entry', 'value', 'timestamp'], remove: ['entry', 'timestamp'] },
    canonical,
    expected(updates) {
      const byEntry = new Map<string, CrdtUpdate[]>()
      for (const update of updates) appendTo(byEntry, String(update.fields.entry), update)
      const winners = [...byEntry].map(([entry, some]) => [entry, findLatest(some)] as const)
      return {
        allows: (state) => isAllowedMapState(state, winners),
        description: `{${winners.flatMap(([entry, some]) => formatEntry(entry, some)).join(', ')}}`,
      }
    },
  },
]

type Winners = readonly (readonly [entry: string, winners: readonly CrdtUpdate[]])[]

const isAllowedMapState = (state: unknown, winners: Winners): boolean => {
  if (typeof state !== 'object' || state === null) return false
  const map = state as Readonly<Record<string, unknown>>
  const known = new Set(winners.flatMap(([entry]) => listPossibleFieldNames(entry)))
  return (
    Object.keys(map).every((field) => known.has(field)) &&
    winners.every(([entry, some]) => {
      const field = listPossibleFieldNames(entry).find((name) => Object.hasOwn(map, name))
      return some.some(({ f, fields }) =>
        f === 'remove' || field === undefined
          ? f === 'remove' && field === undefined
          : canonical(getOwnValue(map, field)) === canonical(fields.value),
      )
    })
  )
}

const formatEntry = (entry: string, winners: readonly CrdtUpdate[]): readonly string[] => {
  const values = winners.map(({ f, fields }) => (f === 'remove' ? 'absent' : formatValue(fields.value)))
  return values.every((value) => value === 'absent') ? [] : [`${entry}: ${values.join(' or ')}`]
}
