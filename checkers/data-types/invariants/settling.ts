/**
 * Decides when a system has settled. No finite history refutes "eventually", and a system that still works off a backlog is
 * only late. So a wrong answer counts once it has stayed the same for the settling time, with all faults healed.
 */
import type { History, Operation } from '../../core/history/history.ts'
import { formatValue } from '../../core/js-values.ts'
import type { UnknownReason } from '../../shared/define-checker.ts'
import { formatTime } from '../../shared/format.ts'
import { explainMissingQuiescence, findLastFault } from '../../shared/quiescence.ts'
import { explainNoAnswer, listOperations } from './calls.ts'

/** Picks the part of an answer whose changes show that the system still makes progress. */
export type Progress = (value: unknown) => unknown

/** An invariant must hold this long at the end of a run, or for the settling time if that is shorter; ms. */
export const STABLE_MS = 2000

/** How long the last answers have all been right, ms. Undefined if the last one is wrong. */
export const measureHeldMs = (
  answers: readonly Operation[],
  holds: (answer: Operation) => boolean,
): number | undefined => {
  const first = answers[answers.findLastIndex((answer) => !holds(answer)) + 1]
  return first && (answers.at(-1)!.invoke.time - first.invoke.time) / 1e6
}

/** How long the last answers have been the same, ms. */
export const measureUnchangedMs = (answers: readonly Operation[], progress: Progress): number => {
  const stateOf = ({ completion }: Operation): string => formatValue(progress(completion!.value))
  const last = answers.at(-1)!
  const state = stateOf(last)
  const first = answers[answers.findLastIndex((answer) => stateOf(answer) !== state) + 1]!
  return (last.invoke.time - first.invoke.time) / 1e6
}

type FinalAnswers =
  | { readonly last: undefined; readonly reason: UnknownReason }
  | {
      readonly last: Operation
      readonly answers: readonly Operation[]
      /** `reason` is set if the system has not settled. */
      measure(progress: Progress): { unchangedMs: number; reason: string | undefined }
    }

/** Reads the answers to an invariant's query after the last fault. */
export const readFinalAnswers = (
  history: History,
  { name, settleMs }: { readonly name: string; readonly settleMs: number },
): FinalAnswers => {
  const lastFault = history.columns.index[findLastFault(history)] ?? -1
  const queries = listOperations(history, [name]).filter(({ invoke }) => invoke.index > lastFault)
  const answers = queries.filter(({ outcome }) => outcome === 'ok')
  const last = answers.at(-1)
  const missing = explainMissingQuiescence(history)
  if (last === undefined || missing !== undefined) {
    const reason = missing ?? explainNoAnswer(`the query of "${name}"`, queries)
    return { last: undefined, reason: { code: 'no-final-reads', reason } }
  }
  return {
    last,
    answers,
    measure: (progress) => {
      const unchangedMs = measureUnchangedMs(answers, progress)
      const waited = formatTime(last.invoke.time - queries[0]!.invoke.time)
      const reason = `"${name}" did not hold ${waited} after the last fault, but the system had not settled; allow a longer "settle" time`
      return { unchangedMs, reason: unchangedMs >= settleMs ? undefined : reason }
    },
  }
}
