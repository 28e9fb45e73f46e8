/**
 * Brute-force test oracles for unique IDs, counter bounds, queues and locks, written straight from their definitions.
 */
import type { History, Operation } from '../core/history/history.ts'

const operations = (history: History): readonly Operation[] => [...history.operations()]
const isOk = ({ outcome }: Operation): boolean => outcome === 'ok'

/** The IDs that were returned more than once. */
export const findDuplicateIds = (history: History): readonly unknown[] => {
  const ids = operations(history)
    .filter(isOk)
    .map(({ completion }) => completion!.value)
  return [...new Set(ids.filter((id, at) => ids.indexOf(id) !== at))]
}

/**
 * Counts the counter reads that lie below or above every possible sum. A sum includes each add that was acknowledged
 * before the read began, and any subset of the concurrent and indeterminate adds.
 */
export const countReadsOutOfBounds = (
  history: History,
  initial = 0,
): { readonly tooLow: number; readonly tooHigh: number } => {
  let tooLow = 0
  let tooHigh = 0
  for (const read of operations(history).filter((one) => one.invoke.f === 'read' && isOk(one))) {
    const adds = operations(history).filter(
      ({ invoke, outcome }) =>
        invoke.f === 'add' &&
        invoke.key === read.invoke.key &&
        outcome !== 'fail' &&
        invoke.index < read.completion!.index,
    )
    const certain = (add: Operation): boolean => isOk(add) && add.completion!.index < read.invoke.index
    let sums = [initial]
    for (const add of adds) {
      const amount = add.invoke.value as number
      const sumsWithAdd = sums.map((sum) => sum + amount)
      sums = certain(add) ? sumsWithAdd : [...sums, ...sumsWithAdd]
    }
    const value = read.completion!.value as number
    if (value < Math.min(...sums)) tooLow++
    if (value > Math.max(...sums)) tooHigh++
  }
  return { tooLow, tooHigh }
}

/**
 * Tries every way to match dequeues with enqueues, and returns the lowest cost. `weigh` computes the cost of a matching
 * from the enqueues and dequeues that it leaves unmatched.
 */
const minimizeUnmatched = (
  enqueued: readonly Operation[],
  dequeued: readonly Operation[],
  weigh: (enqueued: readonly Operation[], dequeued: readonly Operation[]) => number,
): number => {
  const [out, ...rest] = dequeued
  if (out === undefined) return weigh(enqueued, [])
  const choices = enqueued
    .filter((put) => put.invoke.index < out.completion!.index)
    .map((put) =>
      minimizeUnmatched(
        enqueued.filter((other) => other !== put),
        rest,
        weigh,
      ),
    )
  const skipped = minimizeUnmatched(enqueued, rest, (left, dequeuesLeft) => weigh(left, [...dequeuesLeft, out]))
  return Math.min(skipped, ...choices)
}

export interface QueueOutcomes {
  readonly lost: number
  readonly waiting: number
  readonly unexpected: readonly unknown[]
  readonly duplicated: readonly unknown[]
}

/**
 * Classifies the elements of a queue. A drain, a failed dequeue and a dequeue of null all show that the queue was
 * empty.
 */
export const classifyQueueElements = (history: History): QueueOutcomes => {
  const all = operations(history)
  const enqueues = all.filter(({ invoke, outcome }) => invoke.f === 'enqueue' && outcome !== 'fail')
  const listDequeues = (element: unknown): readonly Operation[] =>
    all.filter(isOk).flatMap((one) => {
      const { f } = one.invoke
      const { value } = one.completion!
      const given = f === 'dequeue' ? [value] : f === 'drain' ? (value as unknown[]) : []
      return given.filter((other) => other === element).map(() => one)
    })
  const isEmpty = ({ invoke: { f }, outcome, completion }: Operation): boolean =>
    (f === 'drain' && outcome === 'ok') ||
    (f === 'dequeue' && (outcome === 'fail' || (outcome === 'ok' && completion!.value === null)))
  const empty = all.findLast(isEmpty)
  const isDequeuedLater = all.some(
    (one) =>
      one.invoke.f === 'dequeue' &&
      isOk(one) &&
      one.completion!.value !== null &&
      one.invoke.index > (empty?.completion?.index ?? -1),
  )
  const emptyAt = empty === undefined || isDequeuedLater ? -1 : empty.invoke.index
  const elements = new Set(
    all.flatMap(({ invoke, outcome, completion }) =>
      invoke.f === 'enqueue' ? [invoke.value] : outcome === 'ok' ? [completion!.value].flat() : [],
    ),
  )
  elements.delete(null)
  let lost = 0
  let waiting = 0
  const unexpected: unknown[] = []
  const duplicated: unknown[] = []
  for (const element of elements) {
    const enqueued = enqueues.filter(({ invoke }) => invoke.value === element)
    const dequeued = listDequeues(element)
    const ackedBy = (until: number): readonly Operation[] =>
      enqueued.filter((put) => isOk(put) && put.completion!.index < until)
    const countUnmatched = (some: readonly Operation[]): number =>
      minimizeUnmatched(some, dequeued, (left) => left.length)
    lost += countUnmatched(ackedBy(emptyAt))
    waiting += countUnmatched(ackedBy(Number.POSITIVE_INFINITY)) - countUnmatched(ackedBy(emptyAt))
    if (dequeued.some((out) => !enqueued.some((put) => put.invoke.index < out.completion!.index)))
      unexpected.push(element)
    const later = dequeued.filter((out) => out.completion!.index > (enqueued[0]?.invoke.index ?? Infinity))
    if (minimizeUnmatched(enqueued, later, (_, left) => left.length) > 0) duplicated.push(element)
  }
  const open = all.filter(({ invoke, outcome }) => invoke.f !== 'enqueue' && outcome === 'info')
  const maybeRemoved = open.some(({ invoke }) => invoke.f === 'drain') ? Number.POSITIVE_INFINITY : open.length
  return { lost: Math.max(0, lost - maybeRemoved), waiting, unexpected, duplicated }
}

/** Whether two processes ever hold the same lock at once. A lease starts when the acquire is invoked. */
export const hasTwoHolders = (history: History, leaseMs = Number.POSITIVE_INFINITY): boolean => {
  const all = operations(history)
  const isRenewed = ({ index, key, process }: Operation['invoke']): boolean => {
    const next = all.find(
      ({ invoke, outcome }) =>
        invoke.index > index &&
        invoke.key === key &&
        invoke.process === process &&
        (invoke.f === 'release' ? outcome !== 'fail' : outcome === 'ok'),
    )
    return next?.outcome === 'ok' && JSON.stringify(next.completion!.value) === '{"renewed":true}'
  }
  return [...history].some((event) =>
    history.keys.concat([undefined as never]).some((key) => {
      const holders = all.filter(
        ({ invoke, completion, outcome }) =>
          invoke.f === 'acquire' &&
          invoke.key === key &&
          outcome === 'ok' &&
          completion!.index <= event.index &&
          (event.time < invoke.time + leaseMs * 1e6 || isRenewed(invoke)) &&
          !all.some(
            (release) =>
              release.invoke.f === 'release' &&
              release.outcome !== 'fail' &&
              release.invoke.key === key &&
              release.invoke.process === invoke.process &&
              release.invoke.index > completion!.index &&
              release.invoke.index <= event.index,
          ),
      )
      return new Set(holders.map(({ invoke }) => invoke.process)).size > 1
    }),
  )
}

/**
 * Whether fencing tokens went backwards in real time, or a token was reused by another process or after its release.
 */
export const hasFencingViolation = (history: History): boolean => {
  type Token = number | string | null
  const readToken = ({ completion }: Operation): bigint | null => {
    const value = completion!.value as Token | { readonly token: Token }
    const token = typeof value === 'object' && value !== null ? value.token : value
    return token === null ? null : BigInt(token)
  }
  const all = operations(history).filter(isOk)
  const acquires = all.filter((one) => one.invoke.f === 'acquire' && readToken(one) !== null)
  const isBefore = (one: Operation, other: Operation): boolean => one.completion!.index < other.invoke.index
  return acquires.some((late) =>
    acquires.some((early) => {
      if (early === late || early.invoke.key !== late.invoke.key) return false
      const [a, b] = [readToken(early)!, readToken(late)!]
      if (isBefore(early, late) && a > b) return true
      if (a !== b) return false
      const { process, key } = early.invoke
      return (
        process !== late.invoke.process ||
        all.some(
          (one) =>
            one.invoke.f === 'release' &&
            one.invoke.process === process &&
            one.invoke.key === key &&
            isBefore(early, one) &&
            isBefore(one, late),
        )
      )
    }),
  )
}
