/**
 * Measures the fraction of operations that were answered, and the longest gap without an answer, before, during and
 * after the faults. An operation is answered if it completed ok, or failed without an error, as a refused
 * compare-and-set does. It counts for the phase in which it was invoked.
 *
 * A gap is a time without an answer while operations are pending. Idle time, with no operation pending, is included
 * only if it lies between two unanswered operations. A gap that spans several phases is split among them.
 *
 * These are statistics, never a violation. Jepsen's `stats` reports the counts but not the gaps. O(n).
 */

import type { Checker, CheckerPlugin, Stats } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { isAnswered } from '../shared/answered.ts'
import { defineChecker } from '../shared/define-checker.ts'
import {
  type FaultPhase,
  type FaultWindow,
  faultPhases,
  findFaultWindows,
  findWindowAt,
} from '../shared/fault-windows.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { roundToThousandths } from '../shared/quantiles.ts'

export const availabilityChecker: Checker = defineChecker('availability', (history, meter) => {
  const windows = findFaultWindows(history)
  const tallies = countAnswered(history, windows, meter)
  const gapsMs = history.timed ? findLongestGaps(history, windows, meter) : {}
  const stats: Record<string, number | string> = {}
  for (const phase of faultPhases) {
    Object.assign(stats, makeStats(history, tallies, phase))
    const gapMs = gapsMs[phase]
    if (gapMs !== undefined) stats[`gapMs.${phase}`] = roundToThousandths(gapMs)
  }
  return { valid: true, stats }
})

interface Tally {
  all: number
  answered: number
}

/** Counts all operations and the answered ones, for each `f` and each fault phase. O(n). */
const countAnswered = (
  history: History,
  windows: readonly FaultWindow[],
  meter: ResourceMeter,
): readonly Readonly<Record<FaultPhase, Tally>>[] => {
  const { type, process, f, time } = history.columns
  const none = (): Tally => ({ all: 0, answered: 0 })
  const tallies = history.fs.map(() => ({ before: none(), during: none(), after: none() }))
  let window = 0
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    window = findWindowAt(windows, time[position]!, window)
    const tally = tallies[f[position]!]![windows[window]!.phase]
    tally.all++
    if (isAnswered(history, position)) tally.answered++
  }
  return tallies
}

/**
 * Builds the statistics of one phase: the share of answered operations, overall and for each `f`. Returns no statistics
 * if the phase has no operations.
 */
const makeStats = (
  { fs }: History,
  tallies: readonly Readonly<Record<FaultPhase, Tally>>[],
  phase: FaultPhase,
): Stats => {
  const invoked = fs.map((f, at) => ({ f, ...tallies[at]![phase] })).filter(({ all }) => all > 0)
  if (invoked.length === 0) return {}
  const total = invoked.reduce((sum, { all }) => sum + all, 0)
  const answers = invoked.reduce((sum, { answered }) => sum + answered, 0)
  return {
    [`operations.${phase}`]: total,
    [`answered.${phase}`]: roundToThousandths(answers / total),
    ...Object.fromEntries(
      invoked.map(({ f, all, answered }) => [`answered.${phase}.${f}`, roundToThousandths(answered / all)]),
    ),
  }
}

const findLongestGaps = (
  history: History,
  windows: readonly FaultWindow[],
  meter: ResourceMeter,
): Readonly<Partial<Record<FaultPhase, number>>> => {
  const { type, process, partner, time } = history.columns
  const longestMs: Partial<Record<FaultPhase, number>> = {}
  let window = 0
  /** Records a gap. Must be called in time order. */
  const recordGap = (from: number, to: number): void => {
    while (window < windows.length - 1 && from >= windows[window]!.to) window++
    for (let at = window; at < windows.length && windows[at]!.from < to; at++) {
      const { phase, from: begin, to: end } = windows[at]!
      const ms = (Math.min(to, end) - Math.max(from, begin)) / 1e6
      longestMs[phase] = Math.max(longestMs[phase] ?? 0, ms)
    }
  }
  /** How many operations are pending. */
  let pending = 0
  /** When the current gap began; undefined if no operation has been pending since the last answer. */
  let gapStart: number | undefined
  /**
   * `idleSince` is when the last pending operation ended unanswered. `resumedAt` is when the next operation was
   * invoked.
   */
  let idleSince = 0
  let resumedAt: number | undefined
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const now = time[position]!
    if (type[position] === INVOKE) {
      if (gapStart === undefined) gapStart = now
      else if (pending === 0) resumedAt = now
      pending++
      continue
    }
    pending--
    if (isAnswered(history, partner[position]!)) {
      if (gapStart !== undefined) recordGap(gapStart, resumedAt === undefined ? now : idleSince)
      if (resumedAt !== undefined) recordGap(resumedAt, now)
      gapStart = pending > 0 ? now : undefined
    } else if (pending === 0) idleSince = now
    resumedAt = undefined
  }
  const end = time[history.length - 1]!
  if (gapStart !== undefined) recordGap(gapStart, pending > 0 && resumedAt === undefined ? end : idleSince)
  if (resumedAt !== undefined) recordGap(resumedAt, end)
  return longestMs
}

export default {
  summary: 'share of answered operations and longest outage, before, during and after faults',
  check: availabilityChecker,
} satisfies CheckerPlugin
