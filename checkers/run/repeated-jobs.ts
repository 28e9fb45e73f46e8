/**
 * A heal starts a killed service again. If that service is a job which the test does not declare, it then does its work
 * twice, although its deployment would never repeat it. A job and a server that fails after a restart look the same:
 * both end. In the same run without its faults, only the job does.
 */
import type { Checker, Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { findObservations, readEpisodes } from '../shared/fault-events.ts'
import { isCompletedBefore } from './tolerance.ts'

/** The services that have ended with code 0, and were not restarted. */
export const listFinishedJobs = (history: History): readonly string[] =>
  findObservations(history, 'exit').flatMap(({ node, hasFinished }) => (hasFinished ? [node] : []))

const explain = (node: string, isJob: boolean, failure: string): Verdict => {
  const after = `after that, the history shows ${failure}`
  const [code, reason] = isJob
    ? (['repeated-job', `${node} is a job, and a fault made it run twice; ${after}`] as const)
    : ([
        'stopped-working',
        `${node} ended after a fault had made it run twice; ${after}. If it is a job, list it in the test's jobs; ` +
          'if not, give it a health check or a restart policy',
      ] as const)
  return { valid: 'unknown', code, reason }
}

/**
 * Wraps a checker to drop the anomalies that a job's second run may have caused. If none remains, the verdict is
 * unknown.
 */
export const excuseRepeatedJobs = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const [control] = findObservations(history, 'control')
    const jobs = Array.isArray(control?.finished) ? control.finished : undefined
    const exit = findObservations(history, 'exit').find(
      ({ node, mayBeJob }) => mayBeJob && (jobs?.includes(node) ?? true),
    )
    const fault = exit && readEpisodes(history).find(({ targets }) => targets.includes(exit.node))
    if (exit === undefined || fault === undefined) return verdict
    const [first, ...rest] = verdict.anomalies.filter((one) => isCompletedBefore(one, fault.requestedAt, history))
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const { type, summary } = verdict.anomalies[0]
    return explain(exit.node, jobs !== undefined, `${type}: ${summary}`)
  }, check)
