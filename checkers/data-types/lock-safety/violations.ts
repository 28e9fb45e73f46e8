/**
 * Finds overlapping holders and invalid fencing tokens.
 *
 * To find overlaps, it sweeps the holdings in the order in which they began. For each lock it keeps the holding that
 * ends last, and the one that ends last among the other owners. A new holding overlaps another owner's exactly when it
 * overlaps one of these two. For example, if A holds the lock from 1 to 9 and B from 2 to 3, a holding of C from 5 to 6
 * is compared with A's. O(n).
 */
import type { Anomaly } from '../../core/checker.ts'
import { type History, NONE } from '../../core/history/history.ts'
import { makeAnomaly } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { LockHolding } from './holdings.ts'

export interface LockViolations {
  readonly count: number
  readonly anomaly: Anomaly | undefined
}

export const findTwoHolders = (
  history: History,
  held: readonly LockHolding[],
  meter: ResourceMeter,
): LockViolations => {
  const longest = new Map<number, readonly [LockHolding, LockHolding | undefined]>()
  let count = 0
  let first: readonly [LockHolding, LockHolding] | undefined
  for (const holding of held) {
    meter.step()
    const [one, other] = longest.get(holding.key) ?? [undefined, undefined]
    const rival = one?.owner === holding.owner ? other : one
    const certain = holding.from < holding.until
    if (certain && rival !== undefined && holding.from < rival.until) {
      count++
      first ??= [rival, holding]
    }
    longest.set(holding.key, findLongestTwo(holding, one, other))
  }
  return { count, anomaly: first === undefined ? undefined : formatTwoHolders(history, first) }
}

const findLongestTwo = (
  holding: LockHolding,
  one: LockHolding | undefined,
  other: LockHolding | undefined,
): readonly [LockHolding, LockHolding | undefined] => {
  const [best, ...rest] = [holding, one, other]
    .filter((some) => some !== undefined)
    .sort((a, b) => b.until - a.until) as [LockHolding, ...LockHolding[]]
  return [best, rest.find(({ owner }) => owner !== best.owner)]
}

/** A proof needs a renewal only if the lease had expired at the position of the overlap. */
const dropNeedlessRenewal = (holding: LockHolding, overlap: number): LockHolding =>
  overlap < holding.leaseEnd ? { ...holding, renewed: NONE, until: Math.min(holding.until, holding.leaseEnd) } : holding

const formatTwoHolders = (history: History, [first, second]: readonly [LockHolding, LockHolding]): Anomaly => {
  const rival = dropNeedlessRenewal(first, second.from)
  const holding = dropNeedlessRenewal(second, second.from)
  const summary =
    `${formatLockName(history, holding)} had two holders at ${history.moment(holding.from)}: process ${rival.process} ` +
    `acquired it at ${history.moment(rival.from)} and ${formatEnd(history, rival)}, and process ` +
    `${holding.process} acquired it at ${history.moment(holding.from)}`
  const renewals = [rival.renewed, holding.renewed].filter((position) => position !== NONE)
  return makeAnomaly(history, 'two-holders', summary, [rival.start, holding.start, ...renewals])
}

const formatEnd = (history: History, { until, renewed }: LockHolding): string => {
  if (until === history.length) return 'did not release it'
  const verb = renewed === NONE ? 'held it at least' : 'was told that its lease was renewed'
  return `${verb} until ${history.moment(until)}`
}

export const formatLockName = ({ keys }: History, { key }: Pick<LockHolding, 'key'>): string =>
  key === NONE ? 'the lock' : `lock ${keys[key]}`

/**
 * Checks that fencing tokens increase, so that a store that has seen a token can reject older holders. The token of an
 * acquire must not be
 * - smaller than a token that was granted before its invocation;
 * - the token of another owner;
 * - a token that its owner got before it released the lock.
 *
 * An owner that did not release the lock may get the same token again, because it may still be the holder. That
 * includes an owner whose release failed or whose lease has expired. O(n log n). Holdings must be in the order in which
 * they began.
 */

export const checkFencingTokens = (
  history: History,
  held: readonly LockHolding[],
  meter: ResourceMeter,
): LockViolations => {
  const fenced = held.filter(({ token }) => token !== undefined && typeof token !== 'string')
  const byStart = fenced.toSorted((a, b) => a.start - b.start)
  const largest = new Map<number, LockHolding>()
  /** The latest holding for each pair of lock and token. */
  const latest = new Map<string, LockHolding>()
  let count = 0
  let first: readonly [LockHolding, LockHolding] | undefined
  let completed = 0
  for (const holding of byStart) {
    meter.step()
    for (; completed < fenced.length && fenced[completed]!.from < holding.start; completed++) {
      const before = fenced[completed]!
      const highest = largest.get(before.key)
      if (highest === undefined || highest.token! < before.token!) largest.set(before.key, before)
    }
    const name = `${holding.key} ${holding.token}`
    const highest = largest.get(holding.key)
    const same = latest.get(name)
    latest.set(name, holding)
    const isSmaller = highest !== undefined && highest.token! > holding.token!
    const isReused = same !== undefined && !mayStillHold(same, holding)
    if (!isSmaller && !isReused) continue
    count++
    first ??= [isSmaller ? highest : same!, holding]
  }
  return { count, anomaly: first === undefined ? undefined : formatFencingOrder(history, first) }
}

/** Whether the owner may have held the lock continuously until it got the same token again. */
const mayStillHold = (before: LockHolding, again: LockHolding): boolean =>
  before.owner === again.owner && again.released < before.from

const formatFencingOrder = (history: History, [rival, holding]: readonly [LockHolding, LockHolding]): Anomaly => {
  const isBefore = rival.from < holding.start
  // For one owner, the release in between is part of the proof.
  const isSameOwnerAndToken = rival.owner === holding.owner && rival.token === holding.token
  const when = isBefore
    ? `although process ${rival.process} had got ${rival.token} at ${history.moment(rival.from)}, before it began`
    : `and so was process ${rival.process} at ${history.moment(rival.from)}`
  const summary =
    `process ${holding.process} acquired ${formatLockName(history, holding)} at ` +
    `${history.moment(holding.from)} and was given the token ${holding.token}, ${when}` +
    (isSameOwnerAndToken ? `, and had released it at ${history.moment(holding.released)}` : '')
  const proof = [rival.start, ...(isSameOwnerAndToken ? [holding.released] : []), holding.start]
  return makeAnomaly(history, 'fencing-order', summary, proof)
}
