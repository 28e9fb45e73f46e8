/** The final phase of a test: it asks the queries until the system has settled. */
import type { Call, Operation } from '../../../checkers/core/history/history.ts'
import { UnsupportedOperationError } from '../../../checkers/core/model.ts'
import { measureHeldMs, measureUnchangedMs, STABLE_MS } from '../../../checkers/data-types/invariants/settling.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Generator } from '../../plugin/generator.ts'
import { later, once, sequence } from '../../run/generators/index.ts'
import type { Journal } from './journal.ts'
import type { Invariant, TestWithActions } from './types.ts'

/** A system that still makes progress gets this many settling times. */
const MAX_SETTLING_TIMES = 10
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
  { invariant: { settling, actions: judged }, answers }: Asked,
  actions: readonly Operation[],
  waitedMs: number,
  settleMs: number,
): boolean => {
  const last = answers.at(-1)
  if (last === undefined) return waitedMs < settleMs
  if (settling === undefined || waitedMs >= MAX_SETTLING_TIMES * settleMs) return false
  try {
    if (settling.isDecided?.(last, actions)) return false
    const heldMs = measureHeldMs(answers, (one) => settling.holds(one, actions))
    // Only a call that was made can take effect late.
    const mayBreakLate = actions.some(({ invoke }) => judged.length === 0 || judged.includes(invoke.f))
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

/** Asks the queries in rounds. A round begins when the one before has ended. */
export const generateFinalQueries = (
  test: TestWithActions,
  journal: Journal,
  settleMs: number,
  servers: readonly string[],
): Generator => {
  const earlier = journal.answers.length
  const round = (begun?: number): Generator => ({
    step(context) {
      if (context.free.length < context.threads.length) return { kind: 'pending', next: this }
      const waitedMs = (context.time - (begun ?? context.time)) / 1e6
      const all = listQueries(test, journal.answers.slice(earlier), servers)
      const open = all.filter((one) => needsAnswer(one, journal.actions, waitedMs, settleMs))
      if (open.length === 0) return { kind: 'done' }
      // An invariant that holds is asked again while others do not, because the system has not settled yet.
      const asked = all.filter((one) => open.includes(one) || one.invariant.settling)
      const calls = sequence(...asked.map(({ call }) => once(call)))
      const paced = begun === undefined ? calls : later(milliseconds(choosePauseMs(asked, settleMs)), calls)
      return sequence(paced, round(begun ?? context.time)).step(context)
    },
    update() {
      return this
    },
  })
  return round()
}
