/**
 * Executes one case. A finding is also tried with further seeds, because after a code change its own seed may no longer
 * reproduce it.
 */

import { INTERRUPTION } from '../../../results/outcome.ts'
import { backends } from '../../backends/index.ts'
import { type Executor, failedResult, type Job, type RunResult } from '../../executor/executor.ts'
import { hasSeededBug } from '../../search/minimize/finding.ts'
import { findNearbySeed, needsNearbySearch, SEEDS_ON_OTHER_MACHINE } from '../../search/replay/nearby.ts'
import type { Case } from './case.ts'
import { compareWithFinding, concludeCase } from './case-record.ts'

export const runCase = async (
  one: Case,
  executor: Pick<Executor, 'run' | 'backlog'>,
  signal: AbortSignal,
): Promise<RunResult> => {
  const { run, finding } = one
  const job: Job = { spec: run, isPlanned: true, keep: 'unless-valid', command: run.command }
  const own = await executor.run(job, signal)
  if (finding === undefined) return own
  // A seeded bug must show its anomalies and no others. In a correct build, any violation counts.
  const isShown = (result: RunResult): boolean =>
    result.verdict.outcome === 'violation' && (!hasSeededBug(finding) || concludeCase(one, result).outcome === 'valid')
  if (!needsNearbySearch({ own, isShown })) return own
  const seeds = countSeeds(one, own)
  const seed = await findNearbySeed({ run, own, seeds, isShown, executor, signal })
  // A search that was cut short does not show that the bug is gone.
  if (seed === undefined) return signal.aborted ? failedResult(job, INTERRUPTION, own.tookMs) : own
  return executor.run({ spec: { ...run, seed }, keep: 'unless-valid' }, signal)
}

/** On a deterministic backend, any change to the code moves the schedule of a seed. In real time, one run must do. */
const countSeeds = (one: Case, own: RunResult): number => {
  const { finding } = backends[one.run.backend].seeds
  return compareWithFinding(one, own) === undefined ? finding : SEEDS_ON_OTHER_MACHINE
}
