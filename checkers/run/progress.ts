/**
 * Checks that the system makes progress: after the last heal, it must not leave several operations unanswered for
 * longer than `withinMs`. This is bounded liveness, the only kind that a finite history can refute (Alpern and
 * Schneider, "Defining Liveness", 1985). Nothing is required while a fault is in place.
 *
 * `no-progress`: at least three operations were invoked after the last heal, and none was answered from the moment the
 * first of them was pending until the last of them had ended, or the next answer came. It is also reported if the
 * system's readiness check kept failing for that long. An answer is an ok completion, or a failure without an error.
 *
 * Each key and each node is also checked separately, because a lock that is never released blocks only one key. If
 * other operations often fail too, as contending transactions do, a longer series of failures is needed to rule out
 * chance.
 *
 * `message-storm`: a simulation was ended because its nodes exchanged messages without end.
 *
 * Unknown if the last fault was not healed, if the history has no times, or if nothing was answered after the last heal
 * and the system did not report that it was ready. O(n).
 */

import type { Anomaly, Checker, CheckerPlugin, Verdict } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { isAnswered } from '../shared/answered.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { formatEpisodeName, readEpisodes, readObservations } from '../shared/fault-events.ts'
import { makeAnomaly, pluralize } from '../shared/format.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { roundToThousandths } from '../shared/quantiles.ts'

export interface ProgressOptions {
  /** The longest allowed time without an answer, in ms. */
  readonly withinMs: number
  /**
   * Whether each key and each node must make progress separately. Turn it off if clients wait for each other, as with
   * locks.
   */
  readonly isEachPartJudged?: boolean
}

/** The default for `withinMs`. It equals the time that a run waits for the system to recover. */
const DEFAULT_WITHIN_MS = 60_000
/**
 * At least this many operations must go unanswered before a lack of progress is reported, because one may fail by
 * chance.
 */
export const MIN_FAILED_ATTEMPTS = 3

export const createProgressChecker = (options: ProgressOptions): Checker =>
  withRules(
    [runRules['no-progress']],
    defineChecker('progress', (history, meter) => checkProgress(history, meter, options)),
  )

/**
 * Whether the value of a release says that the holder of a lock dies on purpose. From then on, clients must wait for
 * its lease.
 */
export const isPlannedHolderCrash = (value: unknown): boolean => fieldsOf(value).dies === true

/** An interval in which no operation was answered. */
interface Stall {
  /** The times (ns) at which the first unanswered operation was pending and the last one ended. */
  readonly from: number
  readonly to: number
  /**
   * The history positions that bound the interval: the previous answer or heal (`after`), and the next answer
   * (`before`).
   */
  readonly after: number
  readonly before: number
}

const checkProgress = (
  history: History,
  meter: ResourceMeter,
  { withinMs, isEachPartJudged = true }: ProgressOptions,
): Verdict => {
  if (!history.timed) return { valid: 'unknown', reason: 'progress needs times, and the events have none' }
  const storm = findStorm(history)
  if (storm !== undefined) return makeVerdict([storm], [], {}, undefined)
  const all = readEpisodes(history)
  const unhealed = all.find(({ healedAt }) => healedAt === undefined)
  if (unhealed !== undefined)
    return {
      valid: 'unknown',
      reason: `the fault ${formatEpisodeName(unhealed)} was not healed: nothing is promised while it is in place`,
    }
  const healedFrom = findHealedPosition(history)
  const parts = trackStalls(history, healedFrom, meter)
  const { attempts, answered, longest } = parts[0]!.stalls
  const stats = {
    attempts,
    answered,
    longestMs: roundToThousandths(longest === undefined ? 0 : lengthMs(longest)),
    withinMs,
  }
  // Check the whole system first: if nothing is answered, reports for single keys and nodes add nothing.
  const silent = (isEachPartJudged ? parts : parts.slice(0, 1)).find(
    (part) =>
      part.stalls.longest !== undefined &&
      lengthMs(part.stalls.longest) > withinMs &&
      (part === parts[0] || !isBadLuck(history, part)),
  )
  const stuck = silent === undefined ? undefined : formatNoProgress(history, silent, withinMs)
  const serves = readObservations(history).some(({ kind }) => kind === 'recovered')
  const hasEvidence = answered > 0 || serves
  const unclear = hasEvidence
    ? undefined
    : `after the last heal ${pluralize(attempts, 'operation')} in ${stats.longestMs} ms and no word of the system: too little to tell`
  return makeVerdict([stuck, checkServiceRestored(history, withinMs)], [], stats, unclear)
}

/** A series of failures counts as a violation only if it is less likely than this to happen by chance. */
const MIN_PROBABILITY = 1e-6

/**
 * Whether the failures on one key or node could be chance. It estimates the failure rate from the other keys and nodes
 * that answered in the same interval, and computes how likely this many failures in a row are. O(n).
 */
const isBadLuck = (history: History, { stalls, isNeededBy }: Part): boolean => {
  const { type, process, key } = history.columns
  const stall = stalls.longest!
  const others = new Map<string, { failed: number; all: number }>()
  for (let position = stall.after; position < stall.before; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS || isNeededBy(position)) continue
    const name = `${history.nodeName(position)} ${key[position]}`
    const { failed = 0, all = 0 } = others.get(name) ?? {}
    others.set(name, { failed: failed + (isAnswered(history, position) ? 0 : 1), all: all + 1 })
  }
  const alive = [...others.values()].filter(({ failed, all }) => failed < all)
  const sum = (field: 'failed' | 'all') => alive.reduce((total, one) => total + one[field], 0)
  const tried = listAttempts(history, stall).filter(isNeededBy).length
  return alive.length > 0 && (sum('failed') / sum('all')) ** tried > MIN_PROBABILITY
}

/**
 * Returns the history position from which progress is required: after the last heal and after the start of the main
 * phase.
 */
const findHealedPosition = (history: History): number => {
  const { time, process } = history.columns
  const healed = Math.max(0, ...readEpisodes(history).map(({ healedAt = 0 }) => healedAt))
  const begun = readObservations(history).find((one) => one.kind === 'phase' && one.phase === 'main')
  const from = Math.max(healed, begun?.time ?? 0)
  let position = 0
  while (position < history.length && time[position]! < from) position++
  // Several events may have the same timestamp as the heal. Skip those recorded before it, because the fault was still
  // active.
  for (let at = position; at < history.length && time[at] === from; at++) if (process[at] === NEMESIS) position = at
  return position
}

/**
 * Tracks the longest interval in which a set of operations got no answer. Call `invoke` and `complete` for their events
 * in history order, starting at the last heal.
 */
class StallTracker {
  attempts = 0
  answered = 0
  /** The longest interval in which at least `MIN_FAILED_ATTEMPTS` operations went unanswered. */
  longest: Stall | undefined
  private pending = 0
  /** The time since which at least one operation has been pending continuously. */
  private busySince = 0
  // These four fields describe the current stall: the position of the previous answer, the number of operations that
  // have failed since, and its start and end times.
  private after: number
  private failed = 0
  private from: number | undefined
  private to = Number.NEGATIVE_INFINITY

  constructor(
    private readonly history: History,
    private readonly healedFrom: number,
  ) {
    this.after = healedFrom
  }

  invoke(position: number): void {
    const now = this.history.columns.time[position]!
    if (this.pending === 0) this.busySince = now
    this.attempts++
    this.pending++
    this.from ??= now
  }

  complete(position: number): void {
    const { partner, time } = this.history.columns
    const start = partner[position]!
    // An operation invoked before the heal is not counted as an attempt, but its answer still ends the stall.
    const counts = start >= this.healedFrom
    if (!isAnswered(this.history, start)) {
      if (!counts) return
      this.pending--
      this.failed++
      this.to = time[position]!
      return
    }
    this.end(position, counts ? 1 : 0)
    if (counts) {
      this.answered++
      this.pending--
    }
    this.after = position
    this.failed = 0
    this.from = this.pending > 0 ? time[position]! : undefined
    this.to = Number.NEGATIVE_INFINITY
  }

  /**
   * Ends the current stall at the next answer, or at the end of the history.
   * @param answers how many pending operations get an answer now
   */
  end(before: number, answers: number): void {
    const { history, from, after } = this
    if (from === undefined) return
    const last = history.columns.time[Math.min(before, history.length - 1)]!
    // Operations invoked after an idle period do not prove that the system was unresponsive during that period.
    const isWaiting = this.pending > 0 && (this.failed === 0 || this.busySince <= this.to)
    const tried = this.failed + (isWaiting ? this.pending - answers : 0)
    if (tried < MIN_FAILED_ATTEMPTS) return
    const found = { from, to: isWaiting ? last : this.to, after, before }
    if (this.longest === undefined || lengthMs(found) > lengthMs(this.longest)) this.longest = found
  }
}

/** A part of the system whose progress is checked separately: the whole system, one key, or one node. */
interface Part {
  /** For example `key 3` or `node n1`; empty for the whole system. */
  readonly name: string
  /** Whether the operation invoked at `start` depends on this part. */
  readonly isNeededBy: (start: number) => boolean
  readonly stalls: StallTracker
}

/**
 * Tracks periods without an answer. Returns a part for the whole system first, then one for each key and node. O(n).
 */
const trackStalls = (history: History, healedFrom: number, meter: ResourceMeter): readonly Part[] => {
  const { type, process, partner, key, f, value } = history.columns
  const parts = new Map<string, Part>()
  const getPart = (name: string, isNeededBy: Part['isNeededBy']): Part => {
    const known = parts.get(name)
    if (known !== undefined) return known
    const part = { name, isNeededBy, stalls: new StallTracker(history, healedFrom) }
    parts.set(name, part)
    return part
  }
  const all = getPart('', () => true)
  for (let position = healedFrom; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    if (history.fs[f[position]!] === 'release' && isPlannedHolderCrash(value.at(position))) break
    const start = type[position] === INVOKE ? position : partner[position]!
    const node = history.nodeName(start)
    const ownKey = key[start]!
    const needed = [
      all,
      ...(ownKey === NONE ? [] : [getPart(`key ${history.keys[ownKey]}`, (other) => key[other] === ownKey)]),
      ...(node === undefined ? [] : [getPart(`node ${node}`, (other) => history.nodeName(other) === node)]),
    ]
    for (const { stalls } of needed)
      if (type[position] === INVOKE) stalls.invoke(position)
      else stalls.complete(position)
  }
  for (const { stalls } of parts.values()) stalls.end(history.length, 0)
  return [...parts.values()]
}

const lengthMs = ({ from, to }: Stall): number => (to - from) / 1e6

const formatNoProgress = (history: History, { name, isNeededBy, stalls }: Part, withinMs: number): Anomaly => {
  const { index } = history.columns
  const stall = stalls.longest!
  const tried = listAttempts(history, stall).filter(isNeededBy)
  const last = findLastAnswer(history, stall.after, isNeededBy)
  const before =
    last === undefined
      ? 'nothing was answered before'
      : `the last answer was to operation ${index[last]}, at ${history.moment(history.columns.partner[last]!)}`
  const lastToEnd = (some: readonly number[]): readonly number[] =>
    some.length === 0 ? [] : [some.reduce((a, b) => (findEnd(history, b) > findEnd(history, a) ? b : a))]
  // Add the last failed operation to the proof. It shows that the operations still pending belong to the same stall.
  const ended = tried.filter((position) => findEnd(history, position) < stall.before)
  const shown = [...new Set([tried[0]!, ...lastToEnd(tried), ...lastToEnd(ended), ...tried])]
  const next = stall.before < history.length ? [history.columns.partner[stall.before]!] : []
  const proof = [...(last === undefined ? [] : [last]), ...shown.slice(0, MIN_FAILED_ATTEMPTS), ...next]
  const summary =
    `nothing ${name === '' ? '' : `on ${name} `}was answered for ${formatSeconds(lengthMs(stall))} ${formatLastHeal(history)}, from ` +
    `${formatSeconds(stall.from / 1e6)} to ${formatSeconds(stall.to / 1e6)}, while ${pluralize(tried.length, 'operation')} ` +
    `were tried; ${before}; at most ${formatSeconds(withinMs)} are promised`
  return makeAnomaly(history, 'no-progress', summary, proof)
}

/** Returns the positions of the operations that went unanswered during a stall, in invocation order. */
const listAttempts = (history: History, { after, before, to }: Stall): readonly number[] => {
  const { type, process, time } = history.columns
  const tried: number[] = []
  for (let position = findHealedPosition(history); position < before; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS || time[position]! > to) continue
    const end = findEnd(history, position)
    const isItsAnswer = end === before && isAnswered(history, position)
    if (end > after && !isItsAnswer) tried.push(position)
  }
  return tried
}

/** Returns the position of an operation's completion, or the length of the history if it never completed. */
const findEnd = ({ columns, length }: History, position: number): number =>
  columns.partner[position] === NONE ? length : columns.partner[position]!

/** Finds the last answer at or before `position`, and returns the position of that operation's invocation. */
const findLastAnswer = (
  history: History,
  position: number,
  isNeededBy: Part['isNeededBy'] = () => true,
): number | undefined => {
  const { type, process, partner } = history.columns
  for (let at = position; at >= 0; at--) {
    if (process[at] === NEMESIS || type[at] === INVOKE) continue
    if (isNeededBy(partner[at]!) && isAnswered(history, partner[at]!)) return partner[at]!
  }
  return undefined
}

/**
 * Reports a message storm. It is a violation even during a fault, because correct nodes never exchange messages
 * endlessly.
 */
const findStorm = (history: History): Anomaly | undefined => {
  const storm = readObservations(history).find((one) => one.kind === 'storm')
  if (storm?.kind !== 'storm') return undefined
  const last = findLastAnswer(history, history.length - 1)
  const summary =
    `the nodes exchanged messages without end: ${storm.events} events within ${formatSeconds(storm.withinMs)}, at ` +
    formatSeconds(storm.time / 1e6)
  return makeAnomaly(history, 'message-storm', summary, last === undefined ? [] : [last])
}

const checkServiceRestored = (history: History, withinMs: number): Anomaly | undefined => {
  const waited = readObservations(history).find((one) => one.kind === 'unrecovered')
  if (waited?.kind !== 'unrecovered' || waited.afterMs <= withinMs) return undefined
  const last = findLastAnswer(history, history.length - 1)
  const summary =
    `the system did not serve ${formatSeconds(waited.afterMs)} ${formatLastHeal(history)}, as it says itself ` +
    `(${waited.reason}); at most ${formatSeconds(withinMs)} are promised`
  return makeAnomaly(history, 'no-progress', summary, last === undefined ? [] : [last])
}

const formatLastHeal = (history: History): string => {
  const last = readEpisodes(history).reduce<ReturnType<typeof readEpisodes>[number] | undefined>(
    (latest, one) => ((one.healedAt ?? 0) >= (latest?.healedAt ?? 0) ? one : latest),
    undefined,
  )
  return last === undefined
    ? 'without any fault'
    : `after the last fault (${formatEpisodeName(last)}) was healed at ${formatSeconds(last.healedAt! / 1e6)}`
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`

export default {
  summary: 'does the system answer again after the last fault?',
  check: createProgressChecker({ withinMs: DEFAULT_WITHIN_MS }),
  configurable: defineOptions(
    {
      'within-ms': {
        type: 'integer',
        summary: 'longest time without an answer after the last fault',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: DEFAULT_WITHIN_MS,
      },
    },
    ({ 'within-ms': withinMs }) => createProgressChecker({ withinMs }),
  ),
} satisfies CheckerPlugin
