/** A run that breaks a promise, without its history: small enough to pass between threads. */

import { type Json, readObservations } from '../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../results/run.ts'
import type { ExecutedSchedule, PlannedCall } from '../../results/schedule.ts'
import type { Proof, Trial } from './trial.ts'

/** A call of a client in the main phase, with the `index` of its invocation in the history. */
export type RecordedCall = PlannedCall & { readonly index: number }

export interface Violation {
  readonly run: RunRecord
  readonly proof: Proof
  /** All calls of the main phase, so that they can be repeated. The workload generates the final reads itself. */
  readonly calls: readonly RecordedCall[]
  readonly executed: ExecutedSchedule
}

/**
 * The violation that a trial shows, if any.
 * @param anomaly the type of anomaly to look for; absent: the first one
 */
export const violationOf = (trial: Trial, anomaly?: string): Violation | undefined => {
  const { run, proofs, simulated } = trial
  const proof = proofs.find((one) => anomaly === undefined || one.anomaly.type === anomaly)
  if (proof === undefined) return undefined
  return { run, proof, calls: recordedCalls(trial), executed: simulated.executed }
}

/** `invalid`: the run has no verdict on the anomaly. */
export type ReplayedTrial = Violation | 'valid' | 'invalid'

/**
 * What a run says about an anomaly that an earlier one has shown.
 * @param checker the one that found it. With it, another violation is returned too, and the run is valid only if it says so
 */
export const judgeReplay = (trial: Trial, anomaly: string, checker?: string): ReplayedTrial => {
  const found = violationOf(trial, anomaly) ?? (checker ? violationOf(trial) : undefined)
  const isJudged = checker === undefined || trial.verdicts[checker]?.valid === true
  return found ?? (isJudged && trial.outcome !== 'failed' ? 'valid' : 'invalid')
}

const recordedCalls = ({ run, simulated: { history } }: Trial): readonly RecordedCall[] => {
  const phases = readObservations(history).filter((one) => one.kind === 'phase')
  const begun = phases.find(({ phase }) => phase === 'main')?.time ?? 0
  const over = phases.find(({ phase }) => phase === 'recovery')?.time ?? Number.POSITIVE_INFINITY
  return [...history.operations()]
    .map(({ invoke }) => invoke)
    .filter(({ time }) => time >= begun && time < over)
    .map(({ index, time, process, f, key, value }) => ({
      index,
      at: (time - begun) / 1e9,
      thread: (process as number) % run.concurrency,
      f,
      ...(key === undefined ? {} : { key: key as string | number }),
      value: value as Json,
    }))
}
