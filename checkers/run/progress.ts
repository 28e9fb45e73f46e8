/**
 * Checks that the system makes progress: after the last heal, it must not leave several operations unanswered for longer
 * than `withinMs`. This is bounded liveness, the only kind that a finite history can refute (Alpern and Schneider, "Defining
 * Liveness", 1985). Nothing is required while a fault is in place.
 *
 * `no-progress`: at least three operations were invoked after the last heal, and none was answered from the moment the first
 * of them was pending until the last of them had ended, or the next answer came. It is also reported if the system's
 * readiness check kept failing for that long. An answer is an ok completion, or a failure without an error.
 *
 * Each key and each node is also checked separately, because a lock that is never released blocks only one key. If other
 * operations often fail too, as contending transactions do, a longer series of failures is needed to rule out chance.
 *
 * `message-storm`: a simulation was ended because its nodes exchanged messages without end.
 *
 * Unknown if the last fault was not healed, if the history has no times, or if nothing was answered after the last heal and
 * the system did not report that it was ready. O(n).
 */
import type { Anomaly, Checker, CheckerPlugin, Verdict } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { nameEpisode, readEpisodes, readObservations } from '../shared/fault-events.ts'
import { makeAnomaly, pluralize } from '../shared/format.ts'
import type { Meter } from '../shared/limits.ts'
import { roundToThousandths } from '../shared/quantiles.ts'
import { isAnswer } from './availability.ts'

export interface ProgressOptions {
  /** The longest allowed time without an answer, in ms. */
  readonly withinMs: number
  /** Whether each key and each node must make progress separately. Turn it off if clients wait for each other, as with locks. */
  readonly isEachPartJudged?: boolean
}

/** The default bound, equal to the time that a run waits for recovery. */
const PATIENCE_MS = 60_000
/** A single operation may fail by bad luck, so this many must have been tried. */
export const ATTEMPTS = 3

export const progressWithin = (options: ProgressOptions): Checker =>
  defineChecker('progress', (history, meter) => checkProgress(history, meter, options))

/** An interval in which no operation was answered. */
interface Stretch {
  /** When the first operation was pending and the last one had ended, ns. */
  readonly from: number
  readonly to: number
  /** The events around it, as positions in the history. */
  readonly after: number
  readonly before: number
}

const checkProgress = (
  history: History,
  meter: Meter,
  { withinMs, isEachPartJudged = true }: ProgressOptions,
): Verdict => {
  if (!history.timed)
    return { valid: 'unknown', reason: 'progress needs times, and the events have none' }
  const storm = findStorm(history)
  if (storm !== undefined) return makeVerdict([storm], [], {}, undefined)
  const all = readEpisodes(history)
  const left = all.find(({ healedAt }) => healedAt === undefined)
  if (left !== undefined)
    return {
      valid: 'unknown',
      reason: `the fault ${nameEpisode(left)} was not healed: nothing is promised while it is in place`,
    }
  const calm = findCalm(history)
  const parts = listenToParts(history, calm, meter)
  const { attempts, answered, longest } = parts[0]!.silence
  const stats = {
    attempts,
    answered,
    longestMs: roundToThousandths(longest === undefined ? 0 : lengthMs(longest)),
    withinMs,
  }
  // Check the whole system first: if nothing is answered, reports for single keys and nodes add nothing.
  const silent = (isEachPartJudged ? parts : parts.slice(0, 1)).find(
    (part) =>
      part.silence.longest !== undefined &&
      lengthMs(part.silence.longest) > withinMs &&
      (part === parts[0] || !isBadLuck(history, part)),
  )
  const stuck = silent === undefined ? undefined : formatNoProgress(history, silent, withinMs)
  const serves = readObservations(history).some(({ kind }) => kind === 'recovered')
  const tells = answered > 0 || serves
  const unclear = tells
    ? undefined
    : `after the last heal ${pluralize(attempts, 'operation')} in ${stats.longestMs} ms and no word of the system: too little to tell`
  return makeVerdict([stuck, checkServiceRestored(history, withinMs)], [], stats, unclear)
}

/** A series of failures with a lower probability than this is not attributed to chance. */
const LEAST_CHANCE = 1e-6

/**
 * Whether chance can explain the failures of a key or node, given the failure rate of the other keys and nodes that answered
 * in the same interval. O(n).
 */
const isBadLuck = (history: History, { silence, isNeededBy }: Part): boolean => {
  const { type, process, key } = history.columns
  const stretch = silence.longest!
  const others = new Map<string, { failed: number; all: number }>()
  for (let position = stretch.after; position < stretch.before; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS || isNeededBy(position)) continue
    const name = `${history.nodeName(position)} ${key[position]}`
    const { failed = 0, all = 0 } = others.get(name) ?? {}
    others.set(name, { failed: failed + (isAnswer(history, position) ? 0 : 1), all: all + 1 })
  }
  const alive = [...others.values()].filter(({ failed, all }) => failed < all)
  const sum = (field: 'failed' | 'all') => alive.reduce((total, one) => total + one[field], 0)
  const tried = listAttempts(history, stretch).filter(isNeededBy).length
  return alive.length > 0 && (sum('failed') / sum('all')) ** tried > LEAST_CHANCE
}

/** The first position after both the last heal and the start of the main phase. */
const findCalm = (history: History): number => {
  const { time, process } = history.columns
  const healed = Math.max(0, ...readEpisodes(history).map(({ healedAt = 0 }) => healedAt))
  const begun = readObservations(history).find(
    (one) => one.kind === 'phase' && one.phase === 'main',
  )
  const from = Math.max(healed, begun?.time ?? 0)
  let position = 0
  while (position < history.length && time[position]! < from) position++
  // Events with the time of the heal that precede it in the file still belong to the fault.
  for (let at = position; at < history.length && time[at] === from; at++)
    if (process[at] === NEMESIS) position = at
  return position
}

/**
 * Finds the longest interval without an answer for a set of operations. Pass it their events in history order, starting at
 * the last heal.
 */
class Silence {
  attempts = 0
  answered = 0
  /** The longest interval in which at least `ATTEMPTS` operations went unanswered. */
  longest: Stretch | undefined
  private pending = 0
  /** The time since which at least one operation has been pending continuously. */
  private busySince = 0
  // The current stretch: the position of the preceding answer, the number of failed operations, and its start and end times.
  private after: number
  private failed = 0
  private from: number | undefined
  private to = Number.NEGATIVE_INFINITY

  constructor(
    private readonly history: History,
    private readonly calm: number,
  ) {
    this.after = calm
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
    // Answers to operations from before the heal end a stretch, too.
    const counts = start >= this.calm
    if (!isAnswer(this.history, start)) {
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
   * Ends the current stretch at the next answer, or at the end of the history.
   * @param answers how many pending operations get an answer now
   */
  end(before: number, answers: number): void {
    const { history, from, after } = this
    if (from === undefined) return
    const last = history.columns.time[Math.min(before, history.length - 1)]!
    // Operations invoked after an idle period do not prove that the system was unresponsive during that period.
    const isWaiting = this.pending > 0 && (this.failed === 0 || this.busySince <= this.to)
    const tried = this.failed + (isWaiting ? this.pending - answers : 0)
    if (tried < ATTEMPTS) return
    const found = { from, to: isWaiting ? last : this.to, after, before }
    if (this.longest === undefined || lengthMs(found) > lengthMs(this.longest)) this.longest = found
  }
}

/** Operations that need the same part of the system: all, those on one key, or those at one node. */
interface Part {
  /** Empty for the whole system. */
  readonly name: string
  /** Whether the operation invoked at `start` depends on this part. */
  readonly isNeededBy: (start: number) => boolean
  readonly silence: Silence
}

/** Tracks unanswered intervals for the whole system (the first part), for each key and for each node. O(n). */
const listenToParts = (history: History, calm: number, meter: Meter): readonly Part[] => {
  const { type, process, partner, key } = history.columns
  const parts = new Map<string, Part>()
  const partOf = (name: string, isNeededBy: Part['isNeededBy']): Part => {
    const known = parts.get(name)
    if (known !== undefined) return known
    const part = { name, isNeededBy, silence: new Silence(history, calm) }
    parts.set(name, part)
    return part
  }
  const all = partOf('', () => true)
  for (let position = calm; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const start = type[position] === INVOKE ? position : partner[position]!
    const node = history.nodeName(start)
    const ownKey = key[start]!
    const needed = [
      all,
      ...(ownKey === NONE
        ? []
        : [partOf(`key ${history.keys[ownKey]}`, (other) => key[other] === ownKey)]),
      ...(node === undefined
        ? []
        : [partOf(`node ${node}`, (other) => history.nodeName(other) === node)]),
    ]
    for (const { silence } of needed)
      if (type[position] === INVOKE) silence.invoke(position)
      else silence.complete(position)
  }
  for (const { silence } of parts.values()) silence.end(history.length, 0)
  return [...parts.values()]
}

const lengthMs = ({ from, to }: Stretch): number => (to - from) / 1e6

const formatNoProgress = (
  history: History,
  { name, isNeededBy, silence }: Part,
  withinMs: number,
): Anomaly => {
  const { index } = history.columns
  const stretch = silence.longest!
  const tried = listAttempts(history, stretch).filter(isNeededBy)
  const last = findLastAnswer(history, stretch.after, isNeededBy)
  const before =
    last === undefined
      ? 'nothing was answered before'
      : `the last answer was to operation ${index[last]}, at ${history.moment(history.columns.partner[last]!)}`
  const lastOf = (some: readonly number[]): readonly number[] =>
    some.length === 0
      ? []
      : [some.reduce((a, b) => (findEnd(history, b) > findEnd(history, a) ? b : a))]
  // Include the last operation that failed: it shows that the still pending ones belong to the same interval.
  const ended = tried.filter((position) => findEnd(history, position) < stretch.before)
  const shown = [...new Set([tried[0]!, ...lastOf(tried), ...lastOf(ended), ...tried])]
  const next = stretch.before < history.length ? [history.columns.partner[stretch.before]!] : []
  const proof = [...(last === undefined ? [] : [last]), ...shown.slice(0, ATTEMPTS), ...next]
  const summary =
    `nothing ${name === '' ? '' : `on ${name} `}was answered for ${formatSeconds(lengthMs(stretch))} ${formatLastHeal(history)}, from ` +
    `${formatSeconds(stretch.from / 1e6)} to ${formatSeconds(stretch.to / 1e6)}, while ${pluralize(tried.length, 'operation')} ` +
    `were tried; ${before}; at most ${formatSeconds(withinMs)} are promised`
  return makeAnomaly(history, 'no-progress', summary, proof)
}

/** Operations of a stretch that were not answered, in the order of their invocations. */
const listAttempts = (history: History, { after, before, to }: Stretch): readonly number[] => {
  const { type, process, time } = history.columns
  const tried: number[] = []
  for (let position = findCalm(history); position < before; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS || time[position]! > to) continue
    const end = findEnd(history, position)
    const isItsAnswer = end === before && isAnswer(history, position)
    if (end > after && !isItsAnswer) tried.push(position)
  }
  return tried
}

/** The completion; the end of the history for an operation that never completed. */
const findEnd = ({ columns, length }: History, position: number): number =>
  columns.partner[position] === NONE ? length : columns.partner[position]!

/** The operation with the last answer up to a position. */
const findLastAnswer = (
  history: History,
  position: number,
  isNeededBy: Part['isNeededBy'] = () => true,
): number | undefined => {
  const { type, process, partner } = history.columns
  for (let at = position; at >= 0; at--) {
    if (process[at] === NEMESIS || type[at] === INVOKE) continue
    if (isNeededBy(partner[at]!) && isAnswer(history, partner[at]!)) return partner[at]!
  }
  return undefined
}

/** A message storm counts even during a fault, because no fault makes correct nodes send messages endlessly. */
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
    : `after the last fault (${nameEpisode(last)}) was healed at ${formatSeconds(last.healedAt! / 1e6)}`
}

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`

export default {
  summary: 'does the system answer again after the last fault?',
  check: progressWithin({ withinMs: PATIENCE_MS }),
  configurable: defineOptions(
    {
      'within-ms': {
        type: 'integer',
        summary: 'longest time without an answer after the last fault',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: PATIENCE_MS,
      },
    },
    ({ 'within-ms': withinMs }) => progressWithin({ withinMs }),
  ),
} satisfies CheckerPlugin
