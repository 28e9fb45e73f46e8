/**
 * Executes one case. A finding is also tried with further seeds, because after a code change its own seed may no longer
 * reproduce it.
 */

import { listChangedInputs } from '../../backends/vm/machine.ts'
import type { Executor, Job, RunResult } from '../../executor/executor.ts'
import { measureReproduction, withSeeds } from '../../executor/reproduction.ts'
import { backends } from '../../run/backends.ts'
import { hasSeededBug } from '../../search/minimize/finding.ts'
import type { Case } from './case.ts'
import { concludeCase } from './case-record.ts'

/** Number of seeds to try for a finding, including its own. In the virtual machine each run takes 15 s or more. */
const SEEDS = { inMemory: 48, machine: 8, lockstep: 8 }

export const runCase = async (
  one: Case,
  executor: Pick<Executor, 'run' | 'backlog'>,
  signal: AbortSignal,
): Promise<RunResult> => {
  const { run, finding } = one
  const job: Job = { spec: run, keep: 'unless-valid', command: run.command }
  const own = await executor.run(job, signal)
  if (finding === undefined) return own
  // A seeded bug must show its anomalies and no others. In a correct build, any violation counts.
  const isShown = (result: RunResult): boolean =>
    result.verdict.outcome === 'violation' &&
    (!hasSeededBug(finding) || concludeCase(one, result).outcome === 'valid')
  if (isShown(own) || ['error', 'interrupted'].includes(own.verdict.outcome)) return own
  const seeds: number[] = []
  await measureReproduction({
    executor,
    jobs: withSeeds({ spec: run, keep: 'never' }, countSeeds(one, own) - 1, 1),
    isEnough: () => seeds.length > 0,
    onResult: (result, { spec }) => void (isShown(result) && seeds.push(spec.seed)),
    signal,
  })
  if (seeds.length === 0) return own
  return executor.run({ spec: { ...run, seed: Math.min(...seeds) }, keep: 'unless-valid' }, signal)
}

/**
 * Returns how many seeds to try for a finding. The virtual machine is deterministic, so it gets only one seed unless its
 * inputs have changed.
 */
const countSeeds = ({ run, finding }: Case, own: RunResult): number => {
  if (backends[run.cluster].isInMemory) return SEEDS.inMemory
  // Any change to the program moves its schedule, and a run is cheap.
  if (run.cluster === 'lockstep') return SEEDS.lockstep
  const changed = listChangedInputs(finding?.machine?.inputs, own.run?.machine?.inputs)
  return changed.length > 0 ? SEEDS.machine : 1
}
