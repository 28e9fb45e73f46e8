/**
 * Splits a history by key, like Jepsen's `independent`. Operations without a key are treated as one more object if they
 * have the same `f`s as the keyed operations; otherwise the history is rejected.
 */
import { type History, INVOKE, type Key, NEMESIS, NONE } from '../core/history/history.ts'
import { UnsupportedOperationError } from '../core/model.ts'

/** The subhistory of one key, including all nemesis events. */
export interface KeyHistory {
  /** Undefined for the operations without a key. */
  readonly key: Key | undefined
  readonly history: History
  /** For each event of `history`, its position in the full history. */
  readonly positions: Int32Array
}

/** Whether some operation of a client has a key. */
export const hasKeys = ({ keys, columns: { key, process } }: History): boolean =>
  keys.length > 0 && key.some((one, position) => one !== NONE && process[position] !== NEMESIS)

/**
 * Yields each key's subhistory lazily. O(events + keys · nemesis events).
 * @throws UnsupportedOperationError if some operations have no key and it is unclear which object they apply to
 */
export function* splitByKey(history: History): Generator<KeyHistory, void> {
  const groups = numberKeys(history)
  rejectMissingKeys(history, groups)
  const { ends, order, places, nemesis } = sortByKey(history, groups)
  for (const [group, end] of ends.entries()) {
    const own = order.subarray(ends[group - 1] ?? 0, end)
    if (own.length === 0) continue
    const positions = nemesis.length === 0 ? own : mergeSorted(own, nemesis)
    const key = history.keys[group]
    yield { key, history: history.part(positions, places, key), positions }
  }
}

/**
 * Returns the key number of each event: `keys.length` if its operation has no key, and NONE for the nemesis. A key that
 * appears only on the completion applies to the whole operation.
 */
const numberKeys = ({ keys, length, columns }: History): Int32Array => {
  const { type, process, partner, key } = columns
  const groups = new Int32Array(length).fill(NONE)
  for (let position = 0; position < length; position++) {
    if (process[position] === NEMESIS) continue
    const other = partner[position]!
    if (type[position] !== INVOKE) groups[position] = groups[other]!
    else if (key[position] !== NONE) groups[position] = key[position]!
    else groups[position] = other === NONE || key[other] === NONE ? keys.length : key[other]!
  }
  return groups
}

const rejectMissingKeys = ({ keys, fs, columns: { f, index } }: History, groups: Int32Array): void => {
  const keyed = new Set<number>()
  const unkeyed = new Map<number, number>()
  groups.forEach((group, position) => {
    const kind = f[position]!
    if (group === keys.length && !unkeyed.has(kind)) unkeyed.set(kind, position)
    else if (group !== NONE && group !== keys.length) keyed.add(kind)
  })
  const [firstUnkeyed] = [...unkeyed].toSorted(([a], [b]) => Number(keyed.has(a)) - Number(keyed.has(b)))
  if (firstUnkeyed === undefined || keyed.size === 0) return
  if (keyed.has(firstUnkeyed[0]) && keyed.size === unkeyed.size) return
  throw new UnsupportedOperationError(
    `operation ${index[firstUnkeyed[1]]}: ${fs[firstUnkeyed[0]]} without a key, and other operations have one: ` +
      'expected a key with all of them, or the same kinds of operations with and without one',
  )
}

/** Sorts client events by group, and computes each one's position in its subhistory, counting the nemesis events. */
const sortByKey = ({ keys, length }: History, groups: Int32Array) => {
  const ends = new Int32Array(keys.length + 1)
  for (const group of groups) if (group !== NONE) ends[group]!++
  for (let group = 1; group < ends.length; group++) ends[group]! += ends[group - 1]!
  const next = Int32Array.from(ends, (_, group) => ends[group - 1] ?? 0)
  const order = new Int32Array(ends.at(-1)!)
  const places = new Int32Array(length)
  const nemesis: number[] = []
  groups.forEach((group, position) => {
    if (group === NONE) nemesis.push(position)
    else {
      places[position] = next[group]! - (ends[group - 1] ?? 0) + nemesis.length
      order[next[group]!++] = position
    }
  })
  return { ends, order, places, nemesis }
}

/** Merges two ascending lists. */
const mergeSorted = (own: Int32Array, others: readonly number[]): Int32Array => {
  const all = new Int32Array(own.length + others.length)
  for (let place = 0, at = 0, other = 0; place < all.length; place++)
    all[place] = other === others.length || own[at]! < others[other]! ? own[at++]! : others[other++]!
  return all
}
