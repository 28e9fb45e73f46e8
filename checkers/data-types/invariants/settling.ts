/**
 * Decides when a system has settled. No finite history refutes "eventually", and a system that still works off a
 * backlog is only late. So a wrong answer counts once it has stayed the same for the settling time, with all faults
 * healed.
 */
import type { Verdict } from '../../core/checker.ts'
import type { History, Operation } from '../../core/history/history.ts'
import { formatValue } from '../../core/js-values.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { findObservations } from '../../shared/fault-events.ts'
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

/** The answers of one replica to an invariant's query, after the last fault. */
export interface FinalAnswers {
  readonly last: Operation
  readonly answers: readonly Operation[]
  /** `reason` is set if a wrong answer proves nothing yet. */
  measure(progress: Progress): { unchangedMs: number; reason: string | undefined }
}

interface Settling {
  readonly name: string
  readonly settleMs: number
  readonly deadlineMs?: number | undefined
}

/**
 * An effect that has not come proves nothing unless the whole deployment runs, and each scheduled job has run between
 * these times, ns.
 */
const explainMissingPart = (history: History, from: number, to: number): string | undefined => {
  const [omitted] = findObservations(history, 'omitted')
  if (omitted) return `schism has left out ${omitted.parts.join(', ')}`
  const all = findObservations(history, 'scheduled-job')
  const jobs = [...new Set(all.map(({ node }) => node))]
  // An effect may pass through the jobs in any order. So there is a round for each, in which all must run.
  let start = from
  for (const _ of jobs) {
    const done = all.filter(({ ended, time }) => ended?.hasSucceeded && time - ended.upMs * 1e6 >= start && time <= to)
    const ends = jobs.map((job) => done.find(({ node }) => node === job)?.time)
    const idle = jobs[ends.indexOf(undefined)]
    const when = start === from ? 'meanwhile' : 'after the other jobs'
    if (idle !== undefined) return `the job ${idle} had not run successfully ${when}; allow a longer "settle" time`
    start = Math.max(...(ends as number[]))
  }
  return undefined
}

const judgeQueries = (
  history: History,
  { name, settleMs, deadlineMs = Infinity }: Settling,
  queries: readonly Operation[],
  judge: (final: FinalAnswers) => Verdict,
): Verdict => {
  const answers = queries.filter(({ outcome }) => outcome === 'ok')
  const last = answers.at(-1)
  const missing = explainMissingQuiescence(history)
  if (last === undefined || missing !== undefined) {
    const reason = missing ?? explainNoAnswer(`the query of "${name}"`, queries)
    return { valid: 'unknown', code: 'no-final-reads', reason, stats: {} }
  }
  const waited = `"${name}" did not hold ${formatTime(last.invoke.time - queries[0]!.invoke.time)} after the last fault`
  const measure: FinalAnswers['measure'] = (progress) => {
    const unchangedMs = measureUnchangedMs(answers, progress)
    const doubt =
      unchangedMs < settleMs && last.invoke.time - queries[0]!.invoke.time < deadlineMs * 1e6
        ? `the system had not settled; allow a longer "settle" time than ${formatTime(settleMs * 1e6)}`
        : explainMissingPart(history, last.invoke.time - unchangedMs * 1e6, last.invoke.time)
    return { unchangedMs, reason: doubt && `${waited}, but ${doubt}` }
  }
  return judge({ last, answers, measure })
}

/**
 * Judges the answers to an invariant's query after the last fault, and returns the worst verdict. With several
 * replicas, the value of a query names the one that it asks. Taken together, the answers of two replicas that differ
 * for good would look like progress.
 */
export const judgeEachReplica = (
  history: History,
  settling: Settling,
  judge: (final: FinalAnswers) => Verdict,
): Verdict => {
  const lastFault = history.columns.index[findLastFault(history)] ?? -1
  const queries = listOperations(history, [settling.name]).filter(({ invoke }) => invoke.index > lastFault)
  const replicas = [...new Set(queries.map(({ invoke }) => invoke.value))]
  const verdicts = (replicas.length > 0 ? replicas : [null]).map((replica) => {
    const own = queries.filter(({ invoke }) => invoke.value === replica)
    const verdict = judgeQueries(history, settling, own, judge)
    if (verdict.valid !== false || typeof replica !== 'string') return verdict
    const anomalies = verdict.anomalies.map((one) => ({
      ...one,
      summary: `asking ${replica}: ${one.summary}`,
    }))
    return makeVerdict(anomalies, [], verdict.stats ?? {}, undefined)
  })
  const find = (valid: Verdict['valid']) => verdicts.find((verdict) => verdict.valid === valid)
  return find(false) ?? find('unknown') ?? verdicts[0]!
}
