/** Builds the initial graph of the search from the orderings that are already known. O(reads + writes + events) */
import { NONE } from '../../../core/history/typed-arrays.ts'
import { appendTo } from '../../../core/maps.ts'
import { bucketSort, sortedIndices } from '../../../shared/sorting.ts'
import type { SearchBudget } from './budget.ts'
import { NEVER, type TransactionFootprints } from './footprints.ts'
import { EventNumbering, REAL_TIME, type RequiredOrder, readsLatest, SESSION, type VisibilityRule } from './levels.ts'
import { KNOWN_EDGE, OrderedGraph, REAL_TIME_EDGE, SESSION_EDGE } from './ordered-graph.ts'

export interface InitialGraph {
  /**
   * The graph, not yet sorted. Its nodes are numbered in this order: begins and commits, points in real time, hub nodes
   * (see `findCrowdedVersions`).
   */
  readonly graph: OrderedGraph
  /** All nodes, in the order in which the database probably executed them. */
  readonly preferred: Int32Array
}

export const buildGraph = (
  footprints: TransactionFootprints,
  view: VisibilityRule,
  given: RequiredOrder,
  budget: SearchBudget,
): InitialGraph => {
  const { size, source, writer, rank } = footprints
  const moments = new EventNumbering(view)
  const events = sortEvents(footprints)
  const points = given === REAL_TIME ? countPoints(events) : 0
  const edges = size * 4 + points + source.length * 2 + (rank === undefined ? 0 : writer.length)
  const firstHub = moments.begin(size) + points
  const crowded = readsLatest(view) ? findCrowdedVersions(footprints) : []
  const graph = new OrderedGraph(firstHub + crowded.length, edges, budget)
  const preferred = addEvents(graph, events, moments, footprints, given === REAL_TIME)
  if (given >= SESSION) addSessions(graph, footprints, moments)
  const next = rank === undefined ? findUpdates(footprints, view) : addVersionOrder(graph, footprints, rank, view)
  addReads(graph, footprints, view, next)
  for (const [at, { readers, writers }] of crowded.entries()) {
    const hub = firstHub + at
    preferred[hub] = hub
    for (const one of readers) graph.add(moments.begin(one), hub, KNOWN_EDGE)
    for (const one of writers) graph.add(hub, moments.commit(one), KNOWN_EDGE)
  }
  return { graph, preferred }
}

/** A version gets a hub node if it has more than this many readers and more than this many later writers. */
const HUB_THRESHOLD = 8

/**
 * Finds keys where many transactions read the last version whose position is known (for a register, the initial
 * version), and many others write later versions. Each of those readers precedes each of those writers. The caller
 * links them through one hub node, to avoid a quadratic number of edges.
 */
const findCrowdedVersions = (
  footprints: TransactionFootprints,
): readonly { readonly readers: readonly number[]; readonly writers: readonly number[] }[] => {
  const { size, keys, key, rank, writer, firstRead, readKey, source } = footprints
  const last = key.slice(0, keys)
  const later = new Int32Array(keys)
  const isLater = (version: number): boolean => rank === undefined || rank[version] === NEVER
  for (let at = keys; at < key.length; at++)
    if (isLater(at)) later[key[at]!]!++
    else if (rank![at]! > rank![last[key[at]!]!]!) last[key[at]!] = at
  const readers = new Map<number, number[]>()
  for (let one = 0; one < size; one++)
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++)
      if (source[at] === last[readKey[at]!]) appendTo(readers, readKey[at]!, one)
  const isCrowded = new Uint8Array(keys)
  for (const [one, { length }] of readers) if (length > HUB_THRESHOLD && later[one]! > HUB_THRESHOLD) isCrowded[one] = 1
  const writers = new Map<number, number[]>()
  for (let at = keys; at < key.length; at++)
    if (isCrowded[key[at]!] === 1 && isLater(at)) appendTo(writers, key[at]!, writer[at]!)
  return [...writers].map(([one, all]) => {
    const isWriter = new Set(all)
    return { readers: readers.get(one)!.filter((reader) => !isWriter.has(reader)), writers: all }
  })
}

/**
 * Lists all invocations and completions in history order. Transaction `t` appears as `t` when invoked and as `~t` when
 * it completes.
 */
const sortEvents = ({ size, invoked, completed }: TransactionFootprints): Int32Array => {
  let last = 0
  for (let one = 0; one < size; one++) last = Math.max(last, completed[one] === NEVER ? invoked[one]! : completed[one]!)
  // For a small subset of a long history, a comparison sort is cheaper than an array indexed by position.
  if (last > size * 64) {
    const times = [...invoked, ...completed]
    const order = sortedIndices(times).filter((at) => times[at] !== NEVER)
    return order.map((at) => (at < size ? at : ~(at - size)))
  }
  const events = new Int32Array(last + 1).fill(NEVER)
  for (let one = 0; one < size; one++) {
    events[invoked[one]!] = one
    if (completed[one] !== NEVER) events[completed[one]!] = ~one
  }
  let count = 0
  for (let at = 0; at <= last; at++) if (events[at] !== NEVER) events[count++] = events[at]!
  return events.subarray(0, count)
}

/** Whether the event at `at` starts a new real-time node. Consecutive completions share one node. */
const startsPoint = (events: Int32Array, at: number): boolean => events[at]! < 0 && events[at - 1]! >= 0

const countPoints = (events: Int32Array): number => {
  let count = 0
  for (let at = 0; at < events.length; at++) if (startsPoint(events, at)) count++
  return count
}

/**
 * Adds the begin-to-commit edges and, if `keepsRealTime`, real-time order. Real time is a chain of extra nodes, one per
 * point in time. Each commit links to the next point, and each begin links from the previous point.
 * @returns the order to try first: transactions in completion order, with those of unknown outcome last
 */
const addEvents = (
  graph: OrderedGraph,
  events: Int32Array,
  moments: EventNumbering,
  { size, completed }: TransactionFootprints,
  keepsRealTime: boolean,
): Int32Array => {
  const preferred = new Int32Array(graph.size)
  let count = 0
  const prefer = (one: number): void => {
    if (moments.begin(one) !== moments.commit(one)) {
      graph.add(moments.begin(one), moments.commit(one), KNOWN_EDGE)
      preferred[count++] = moments.begin(one)
    }
    preferred[count++] = moments.commit(one)
  }
  const firstPoint = moments.begin(size)
  let point = firstPoint - 1
  for (let at = 0; at < events.length; at++) {
    const event = events[at]!
    if (event < 0) prefer(~event)
    if (!keepsRealTime) continue
    if (startsPoint(events, at) && ++point > firstPoint) graph.add(point - 1, point, REAL_TIME_EDGE)
    if (event < 0) graph.add(moments.commit(~event), point, REAL_TIME_EDGE)
    else if (point >= firstPoint) graph.add(point, moments.begin(event), REAL_TIME_EDGE)
    if (event < 0 && (at + 1 === events.length || events[at + 1]! >= 0)) preferred[count++] = point
  }
  for (let one = 0; one < size; one++) if (completed[one] === NEVER) prefer(one)
  return preferred
}

const addSessions = (
  graph: OrderedGraph,
  { size, process, completed }: TransactionFootprints,
  moments: EventNumbering,
): void => {
  const last = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    const before = last.get(process[one]!)
    if (before !== undefined) graph.add(moments.commit(before), moments.begin(one), SESSION_EDGE)
    if (completed[one] !== NEVER) last.set(process[one]!, one)
  }
}

/**
 * Finds read-modify-writes. If a transaction reads a register and writes it, its write must be the next version, unless
 * the level allows lost updates.
 * @returns for each version, the transaction that writes the next version, or NONE
 */
const findUpdates = (footprints: TransactionFootprints, view: VisibilityRule): Int32Array => {
  const { size, keys, firstVersion, key, firstRead, readKey, source } = footprints
  const next = new Int32Array(key.length).fill(NONE)
  if (view === 'prefix') return next
  const lastWriter = new Int32Array(keys).fill(NONE)
  for (let one = 0; one < size; one++) {
    for (let at = firstVersion[one]!; at < firstVersion[one + 1]!; at++) lastWriter[key[at]!] = one
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++)
      if (source[at]! >= 0 && lastWriter[readKey[at]!] === one) next[source[at]!] = one
  }
  return next
}

/**
 * Adds the ww edges between the appends to each list. Appends that no read saw come last.
 * @returns for each version, the transaction that writes the next version, or NONE
 */
const addVersionOrder = (
  graph: OrderedGraph,
  { keys, key, writer }: TransactionFootprints,
  rank: Int32Array,
  view: VisibilityRule,
): Int32Array => {
  const moments = new EventNumbering(view)
  const next = new Int32Array(key.length).fill(NONE)
  let highest = 0
  for (let at = keys; at < key.length; at++) if (rank[at] !== NEVER && rank[at]! > highest) highest = rank[at]!
  const buckets = rank.slice()
  for (let at = keys; at < key.length; at++) if (rank[at] === NEVER) buckets[at] = highest + 1
  const { items } = bucketSort(buckets, highest + 2)
  const previous = items.slice(0, keys)
  for (let at = keys; at < items.length; at++) {
    const version = items[at]!
    const before = previous[key[version]!]!
    const one = writer[version]!
    const moment = view === 'prefix' ? moments.commit(one) : moments.begin(one)
    if (before >= keys) graph.add(moments.commit(writer[before]!), moment, KNOWN_EDGE)
    if (rank[version] === NEVER) continue
    next[before] = one
    previous[key[version]!] = version
  }
  return next
}

/**
 * Adds the wr and rw edges: a reader comes after the writer of the version that it read, and before the writer of the
 * next version.
 */
const addReads = (
  graph: OrderedGraph,
  { size, keys, writer, firstRead, source }: TransactionFootprints,
  view: VisibilityRule,
  next: Int32Array,
): void => {
  const moments = new EventNumbering(view)
  for (let one = 0; one < size; one++)
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++) {
      const version = source[at]!
      if (version < 0) continue
      if (version >= keys) graph.add(moments.commit(writer[version]!), moments.begin(one), KNOWN_EDGE)
      if (readsLatest(view) && next[version] !== NONE && next[version] !== one)
        graph.add(moments.begin(one), moments.commit(next[version]!), KNOWN_EDGE)
    }
}
