/**
 * Relaxes checkers for scripted runs, such as the replay of a finding. A script makes only a few calls, and on a
 * correct system they may all fail, so it needs fewer successful operations than a full workload. `recovery.ts` still
 * requires the system to be serving.
 */

import type { Checker } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { isAnswered } from '../shared/answered.ts'
import { readEpisodes } from '../shared/fault-events.ts'
import { readActionProbe } from './stopped-actions.ts'

/**
 * Makes a checker accept a run in which some kind of operation never succeeded, or in which reads saw nothing.
 * @param reads the operations without side effects
 */
export const relaxForScript = (check: Checker, reads: readonly string[]): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== 'unknown') return verdict
    const { code, reason: _, ...rest } = verdict
    const isEnough =
      code === 'too-few-operations' ||
      code === 'check-cannot-fail' ||
      (code === 'vacuous' && (hasRead(history, reads) || readActionProbe(history) !== undefined))
    if (!isEnough || refusesWrites(history, reads)) return verdict
    const failed = code === 'too-few-operations' ? listFailedKinds(history) : []
    if (failed.length === 0) return { ...rest, valid: true }
    const excuse = { name: 'planned-calls', count: 1, detail: failed.join(', ') } as const
    return { ...rest, valid: true, excuses: [...(rest.excuses ?? []), excuse] }
  }, check)

/** A kind of call that the plan does not make needs no excuse. */
const listFailedKinds = (history: History): readonly string[] =>
  [...Map.groupBy(history.operations(), ({ invoke }) => invoke.f)].flatMap(([f, calls]) =>
    calls.some(({ outcome }) => outcome === 'ok') ? [] : f,
  )

/** Whether the system answered none of the attempted writes, in a run without faults. */
const refusesWrites = (history: History, reads: readonly string[]): boolean => {
  const { type, process, f } = history.columns
  let hasTried = false
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    if (reads.includes(history.fs[f[position]!]!)) continue
    if (isAnswered(history, position)) return false
    hasTried = true
  }
  return hasTried && readEpisodes(history).length === 0
}

const hasRead = (history: History, reads: readonly string[]): boolean => {
  for (const { type, f } of history) if (type === 'ok' && reads.includes(f)) return true
  return false
}
