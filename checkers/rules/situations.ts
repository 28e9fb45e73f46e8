/**
 * Counts the situations that test the rules of several checkers, such as a read after a write, or two writes that
 * overlap. A plain operation reads or writes its key, and a transaction the keys of its steps.
 *
 * A count by kind and outcome is exact. One that needs the keys examines only the first `MAX_OPERATIONS`, so that it
 * takes no noticeable time, and says if it is a lower bound.
 */

import { FAIL, type History, NEMESIS, NONE, OK } from '../core/history/history.ts'
import type { Situation } from '../core/rule.ts'
import { isAnswered } from '../shared/answered.ts'
import { readEpisodes } from '../shared/fault-events.ts'

const MAX_OPERATIONS = 20_000
/** Of a longer transaction, only the first steps are examined. */
const MAX_STEPS = 16
/** An operation is compared with at most this many others that are still open. */
const MAX_RIVALS = 16
const READS: ReadonlySet<string> = new Set(['read', 'list', 'scan', 'poll'])

/** An operation whose outcome is certain. */
interface DefiniteOutcome {
  readonly f: string
  readonly process: number
  readonly isOk: boolean
  /** The history positions of its invocation and its completion. */
  readonly start: number
  readonly end: number
}

export interface DefiniteOperation extends DefiniteOutcome {
  /** What it read and wrote, in order, with repetitions. */
  readonly reads: readonly string[]
  readonly writes: readonly string[]
  /** Whether it read a key that it had read or written before. */
  readonly readsAgain: boolean
  /** Whether it has more steps than were examined. */
  readonly isCut: boolean
}

const readAccess = ({ columns, fs }: History, start: number): DefiniteOperation => {
  const [f, key, end] = [fs[columns.f[start]!]!, columns.key[start]!, columns.partner[start]!]
  const value = f === 'txn' ? columns.value.at(start) : undefined
  const steps = Array.isArray(value) ? value.slice(0, MAX_STEPS).filter(Array.isArray) : [[READS.has(f) ? 'r' : 'w']]
  const reads: string[] = []
  const writes: string[] = []
  let readsAgain = false
  for (const [kind, part] of steps) {
    const name = `${key} ${part}`
    if (kind === 'r') readsAgain ||= reads.includes(name) || writes.includes(name)
    ;(kind === 'r' ? reads : writes).push(name)
  }
  const [process, isOk] = [columns.process[start]!, columns.type[end] === OK]
  const isCut = Array.isArray(value) && value.length > MAX_STEPS
  return { f, process, isOk, start, end, reads, writes, readsAgain, isCut }
}

const startsByHistory = new WeakMap<History, Int32Array>()

/**
 * Lists the invocations of the operations that succeeded or failed for certain. It leaves out those that failed with an
 * error during a fault, because they may never have reached the system. O(events).
 */
const listDefiniteStarts = (history: History): Int32Array => {
  const known = startsByHistory.get(history)
  if (known !== undefined) return known
  const { type, process, partner, time } = history.columns
  const episodes = readEpisodes(history)
  const starts = new Int32Array(history.length)
  let [count, begun, faultyUntil] = [0, 0, -Infinity]
  for (let end = 0; end < history.length; end++) {
    if ((type[end] !== OK && type[end] !== FAIL) || process[end] === NEMESIS || partner[end] === NONE) continue
    while (begun < episodes.length && episodes[begun]!.requestedAt <= time[end]!)
      faultyUntil = Math.max(faultyUntil, episodes[begun++]!.healedAt ?? Infinity)
    if (time[end]! > faultyUntil || isAnswered(history, partner[end]!)) starts[count++] = partner[end]!
  }
  const sorted = starts.slice(0, count).sort()
  startsByHistory.set(history, sorted)
  return sorted
}

/** Counts in the whole history. */
export const countOutcomes = (history: History, isCounted: (one: DefiniteOutcome) => boolean): number => {
  const { f, type, process, partner } = history.columns
  let count = 0
  for (const start of listDefiniteStarts(history)) {
    const end = partner[start]!
    if (isCounted({ f: history.fs[f[start]!]!, process: process[start]!, isOk: type[end] === OK, start, end })) count++
  }
  return count
}

const accessesByHistory = new WeakMap<History, readonly DefiniteOperation[]>()

/** Lists the first definite operations, in the order of their invocations. */
const listAccesses = (history: History): readonly DefiniteOperation[] => {
  const found =
    accessesByHistory.get(history) ??
    Array.from(listDefiniteStarts(history).subarray(0, MAX_OPERATIONS), (start) => readAccess(history, start))
  accessesByHistory.set(history, found)
  return found
}

const countAccesses = (history: History, isCounted: (one: DefiniteOperation) => boolean): number =>
  listAccesses(history).reduce((sum, one) => sum + Number(isCounted(one)), 0)

/** Whether `listAccesses` lacks an operation or a step. */
const lacksAccesses = (history: History): boolean =>
  listDefiniteStarts(history).length > MAX_OPERATIONS || listAccesses(history).some(({ isCut }) => isCut)

/** Whether an operation began while more than `MAX_RIVALS` others were open. */
const isCrowded = (history: History): boolean => {
  let ends: number[] = []
  return listAccesses(history).some(({ start, end }) => {
    ends = ends.filter((other) => other > start)
    return ends.push(end) > MAX_RIVALS + 1
  })
}

/** The situation that the kind and the outcome of an operation pass a test. */
export const operations = (text: string, isCounted: (one: DefiniteOutcome) => boolean): Situation => ({
  text,
  count: (history) => countOutcomes(history, isCounted),
})

/** The situation that the reads and writes of an operation pass a test. */
export const accesses = (text: string, isCounted: (one: DefiniteOperation) => boolean): Situation => ({
  text,
  count: (history) => countAccesses(history, isCounted),
  isLowerBound: lacksAccesses,
})

/** Returns a copy of a situation for a rule that applies only to histories with an operation `f`. */
export const ifInvoked = (f: string, situation: Situation): Situation => ({
  ...situation,
  count: (history, stats) => (history.fs.includes(f) ? situation.count(history, stats) : undefined),
})

/**
 * The situation that two operations overlap in time, and pass a test in either order. One of them may have failed,
 * because a system can keep a rule by aborting it.
 */
export const overlaps = (text: string, isPair: (a: DefiniteOperation, b: DefiniteOperation) => boolean): Situation => ({
  text,
  needsTwoClients: true,
  isLowerBound: (history) => lacksAccesses(history) || isCrowded(history),
  count(history) {
    let open: DefiniteOperation[] = []
    return countAccesses(history, (b) => {
      open = open.filter(({ end }) => end > b.start).slice(-MAX_RIVALS)
      const isFound = open.some((a) => (a.isOk || b.isOk) && (isPair(a, b) || isPair(b, a)))
      open.push(b)
      return isFound
    })
  },
})

/**
 * The situation that a read succeeds after another operation has ended.
 * @param listEarlier the keys that an operation makes interesting for later reads
 * @param scope `process`: both operations must be of one process
 */
export const readsAfter = (
  text: string,
  listEarlier: (one: DefiniteOperation) => readonly string[],
  scope?: 'process',
): Situation => ({
  text,
  isLowerBound: lacksAccesses,
  count(history) {
    const endByKey = new Map<string, number>()
    return countAccesses(history, (one) => {
      const name = (key: string): string => (scope ? `${one.process} ${key}` : key)
      const findEnd = (key: string): number => endByKey.get(name(key)) ?? Infinity
      const isFound = one.isOk && one.reads.some((key) => findEnd(key) < one.start)
      for (const key of listEarlier(one)) endByKey.set(name(key), Math.min(findEnd(key), one.end))
      return isFound
    })
  },
})

/**
 * The situation that a read succeeds after some process has made a write that followed an operation of the given kind.
 */
const readsAfterWriteThatFollows = (text: string, kind: 'reads' | 'writes'): Situation => ({
  text,
  isLowerBound: lacksAccesses,
  count(history) {
    const processes = new Set<number>()
    let from = Infinity
    return countAccesses(history, (one) => {
      if (!one.isOk) return false
      if (one.writes.length > 0 && processes.has(one.process)) from = Math.min(from, one.end)
      if (one[kind].length > 0) processes.add(one.process)
      return one.reads.length > 0 && one.start > from
    })
  },
})

/** The keys that both lists have. */
export const intersect = (some: readonly string[], others: readonly string[]): string[] => [
  ...new Set(some.filter((key) => others.includes(key))),
]

export const successfulOperations = operations('an operation that succeeded', ({ isOk }) => isOk)

export const reads = accesses('a read that succeeded', (one) => one.isOk && one.reads.length > 0)

export const readsAfterWrite = readsAfter('a read after an acknowledged write', (one) => (one.isOk ? one.writes : []))

export const readsAfterFailure = readsAfter('a read after a write that had failed', (one) =>
  one.isOk ? [] : one.writes,
)

export const readsAfterOwnWrite = readsAfter(
  'a read of what the same client had written',
  (one) => (one.isOk ? one.writes : []),
  'process',
)

export const repeatedReads = readsAfter(
  'a second read by the same client',
  (one) => (one.isOk ? one.reads : []),
  'process',
)

export const readsAfterTwoWrites = readsAfterWriteThatFollows('a read after two writes of one client', 'writes')

export const readsAfterDependentWrite = readsAfterWriteThatFollows(
  'a read after a client had read and then written',
  'reads',
)

export const overlappingWrites = overlaps(
  'a write that overlapped another operation on its key',
  (a, b) => intersect(a.writes, [...b.reads, ...b.writes]).length > 0,
)

/** Applies only if the operations went to several replicas: nodes, or else processes. */
export const readsOfReplicas: Situation = {
  text: 'a read of a replica that others can be compared with',
  count: (history, stats) => (history.nodeNames.length === 1 ? undefined : Number(stats.reads ?? 0)),
}
