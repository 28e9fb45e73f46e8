/** The final phase of a test: it asks the queries until the system has settled. */
import type { Call, Operation } from '../../../checkers/core/history/history.ts'
import { UnsupportedOperationError } from '../../../checkers/core/model.ts'
import { formatOption, type OptionDeclaration } from '../../../checkers/core/options.ts'
import { measureHeldMs, measureUnchangedMs, STABLE_MS } from '../../../checkers/data-types/invariants/settling.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Generator } from '../../plugin/generator.ts'
import { later, once, sequence } from '../../run/generators/index.ts'
import { chooseLatePauseNs, MAX_SETTLING_TIMES } from '../../run/generators/patience.ts'
import type { CallLog } from './call-log.ts'
import type { Invariant, TestWithActions } from './types.ts'

export const settleOption = {
  type: 'duration',
  summary: 'how long the application may go without progress after the last fault',
  unit: 'ms',
  min: 100,
  max: 3_600_000,
  default: 30_000,
} as const satisfies OptionDeclaration

export const formatSettle = (ms: number): string => formatOption(settleOption, ms)

export interface Waits {
  readonly settleMs: number
  /** The test's promise: an effect that is missing for this long is a violation. */
  readonly deadlineMs?: number | undefined
}

/**
 * The pause between two rounds of final queries. It grows while no answer changes, because a hunt pays for each round
 * in each run.
 */
const POLL_MS = { shortest: 500, longest: 5000 }
/** A pause is at least this many times as long as the round before it. */
const PAUSES_PER_ROUND = 2

/** One query at one replica, with its answers in the final phase. */
export interface Asked {
  readonly call: Call
  readonly invariant: Invariant
  readonly answers: readonly Operation[]
}

/** @param servers the replicas that clients call. If there are several, each gets every query */
export const listQueries = (
  test: TestWithActions,
  answers: readonly Operation[],
  servers: readonly string[],
): readonly Asked[] =>
  Object.entries(test.invariants ?? {}).flatMap(([f, invariant]) =>
    (invariant.query === undefined ? [] : servers.length > 1 ? servers : [null]).map((value) => ({
      call: { f, value },
      invariant,
      answers: answers.filter(({ invoke }) => invoke.f === f && invoke.value === value),
    })),
  )

const measureWatchedMs = (answers: readonly Operation[]): number =>
  (answers.at(-1)!.invoke.time - answers[0]!.invoke.time) / 1e6

const measureLatencyMs = (answer: Operation | undefined): number =>
  answer === undefined ? 0 : (answer.completion!.time - answer.invoke.time) / 1e6

/** Whether more answers could change an invariant's verdict. */
const needsAnswer = (
  { invariant: { settling, actions: sources }, answers }: Asked,
  actions: readonly Operation[],
  waitedMs: number,
  settleMs: number,
  extraMs: number,
): boolean => {
  const last = answers.at(-1)
  if (last === undefined) return waitedMs < settleMs
  if (settling === undefined || waitedMs >= MAX_SETTLING_TIMES * settleMs + extraMs) return false
  try {
    if (settling.isDecided?.(last, actions)) return false
    const heldMs = measureHeldMs(answers, (one) => settling.holds(one, actions))
    // Only a call that was made can take effect late.
    const mayBreakLate = actions.some(({ invoke }) => sources.length === 0 || sources.includes(invoke.f))
    if (heldMs !== undefined)
      return heldMs < Math.min(STABLE_MS, settleMs) || (mayBreakLate && measureWatchedMs(answers) < settleMs)
    const { progress = (value) => value } = settling
    return measureUnchangedMs(answers, (value) => progress(value, actions)) < settleMs
  } catch (error) {
    // The checker reports why the answer cannot be judged.
    if (error instanceof UnsupportedOperationError) return false
    throw error
  }
}

/** Returns the time until the next round. That round falls on the end of a wait, so that no run gets longer. */
const choosePauseMs = (asked: readonly Asked[], settleMs: number): number => {
  const pauses = asked.map(({ answers }) => {
    const unchangedMs = answers.length === 0 ? 0 : measureUnchangedMs(answers, (value) => value)
    // An answer that flaps must not look stable.
    if (unchangedMs < STABLE_MS) return 0
    const ends = [settleMs - unchangedMs, settleMs - measureWatchedMs(answers)]
    return Math.min(3 * unchangedMs, ...ends.filter((ms) => ms > 0))
  })
  const roundMs = asked.reduce((sum, { answers }) => sum + measureLatencyMs(answers.at(-1)), 0)
  // Slow queries must not keep the application busy, because its work is what a run costs.
  const restMs = Math.min(PAUSES_PER_ROUND * roundMs, settleMs / 2)
  return Math.ceil(Math.max(POLL_MS.shortest, restMs, Math.min(POLL_MS.longest, ...pauses)))
}

/** Whether each final answer holds. No action follows it, so that does not change. */
const judged = new WeakMap<Operation, boolean>()

/** Undefined also if the answers cannot be judged. The checker reports why. */
const findLastWrong = ({ invariant: { settling }, answers }: Asked, actions: readonly Operation[]) => {
  try {
    return settling && answers.findLast((one) => !judged.getOrInsertComputed(one, () => settling.holds(one, actions)))
  } catch (error) {
    if (error instanceof UnsupportedOperationError) return undefined
    throw error
  }
}

/** How the queries stand, if one was still wrong after the settling time. */
const describeSettling = (all: readonly Asked[], actions: readonly Operation[], settleMs: number) => {
  const late = all.flatMap((asked) => {
    const { answers } = asked
    const wrong = findLastWrong(asked, actions)
    if (wrong === undefined || wrong.invoke.time - answers[0]!.invoke.time < milliseconds(settleMs)) return []
    const right = answers[answers.indexOf(wrong) + 1]
    return { isWrong: right === undefined, at: (right ?? wrong).invoke.time }
  })
  if (late.length === 0) return undefined
  const at = Math.max(...late.map((one) => one.at))
  return { outcome: late.some(({ isWrong }) => isWrong) ? 'stuck' : 'recovered', at } as const
}

/**
 * Asks the queries in rounds. A round begins when the one before has ended. If an answer is wrong when they would end,
 * they go on for the whole extra time of the run, because an effect that comes late may also come twice.
 */
export const generateFinalQueries = (
  test: TestWithActions,
  log: CallLog,
  { settleMs, deadlineMs }: Waits,
  servers: readonly string[],
): Generator => {
  const earlier = log.answers.length
  /** @param extraUntilMs the end of the extra time, once that has begun */
  const round = (begun?: number, extraUntilMs?: number): Generator => ({
    step(context) {
      const { time, free, threads, patience } = context
      if (free.length < threads.length) return { kind: 'pending', next: this }
      const waitedMs = (time - (begun ?? time)) / 1e6
      const all = listQueries(test, log.answers.slice(earlier), servers)
      const settling = waitedMs >= settleMs ? describeSettling(all, log.actions, settleMs) : undefined
      if (settling) patience?.report(settling)
      const isStuck = settling?.outcome === 'stuck'
      const watchedMs = Math.min(...all.map(({ answers }) => (answers[1] ? measureWatchedMs(answers) : Infinity)))
      const untilDeadlineMs = (deadlineMs ?? Infinity) - watchedMs
      if (isStuck && untilDeadlineMs <= 0) return { kind: 'done' }
      const open = all.filter((one) => needsAnswer(one, log.actions, waitedMs, settleMs, extraUntilMs ?? 0))
      const extraMs = deadlineMs === undefined ? (patience?.extraNs ?? 0) / 1e6 : untilDeadlineMs
      const untilMs = extraUntilMs ?? (open.length === 0 && isStuck ? waitedMs + extraMs : undefined)
      const isExtra = waitedMs < (untilMs ?? 0)
      if (open.length === 0 && !isExtra) return { kind: 'done' }
      // An invariant that holds is asked again while others do not, because the system has not settled yet.
      const asked = all.filter((one) => open.includes(one) || one.invariant.settling)
      const calls = sequence(...asked.map(({ call }) => once(call)))
      const lateMs = chooseLatePauseNs(milliseconds(waitedMs), asked.length) / 1e6
      const usualMs = isExtra ? lateMs : choosePauseMs(asked, settleMs)
      const pauseMs = untilDeadlineMs > 0 ? Math.min(usualMs, Math.ceil(untilDeadlineMs)) : usualMs
      const paced = begun === undefined ? calls : later(milliseconds(pauseMs), calls)
      return sequence(paced, round(begun ?? time, untilMs)).step(context)
    },
    update() {
      return this
    },
  })
  return round()
}
