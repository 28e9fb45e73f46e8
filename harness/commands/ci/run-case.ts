/**
 * Executes one case. A finding is also tried with further seeds, because after a code change its own seed may no longer
 * reproduce it.
 */

import { isAbandonment } from '../../../results/outcome.ts'
import { backends } from '../../backends/index.ts'
import type { Executor, Job, RunResult } from '../../executor/executor.ts'
import { measureReproduction, withSeeds } from '../../executor/reproduction.ts'
import { hasSeededBug } from '../../search/minimize/finding.ts'
import type { Case } from './case.ts'
import { concludeCase } from './case-record.ts'

/** Number of seeds to try for a finding, including its own. */
const SEEDS = { inMemory: 48, deterministic: 8 }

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
    result.verdict.outcome === 'violation' &&
    (!hasSeededBug(finding) || concludeCase(one, result).outcome === 'valid')
  if (isShown(own) || ['error', 'interrupted'].includes(own.verdict.outcome)) return own
  const seeds: number[] = []
  const validSeeds: number[] = []
  const abandonedSeeds: number[] = []
  await measureReproduction({
    executor,
    jobs: withSeeds({ spec: run, keep: 'never' }, countSeeds(one) - 1, 1),
    isEnough: () => seeds.length > 0,
    onResult: (result, { spec }) => {
      if (isShown(result)) seeds.push(spec.seed)
      else if (result.verdict.outcome === 'valid') validSeeds.push(spec.seed)
      else if (isAbandoned(result)) abandonedSeeds.push(spec.seed)
    },
    signal,
  })
  if (seeds.length === 0 && isAbandoned(own)) return own
  if (seeds.length === 0) seeds.push(...abandonedSeeds)
  // A fix can move the few calls of a finding into its fault, which leaves that seed without a verdict for good.
  if (seeds.length === 0 && own.verdict.outcome === 'unknown' && !signal.aborted)
    seeds.push(...validSeeds)
  if (seeds.length === 0) return own
  return executor.run({ spec: { ...run, seed: Math.min(...seeds) }, keep: 'unless-valid' }, signal)
}

const isAbandoned = ({ verdict }: RunResult): boolean => verdict.reasons.some(isAbandonment)

/** On a deterministic backend, any change to the code moves the schedule of a seed. In real time, one run must do. */
const countSeeds = ({ run }: Case): number => {
  const { isInMemory, isDeterministic } = backends[run.backend]
  if (isInMemory) return SEEDS.inMemory
  return isDeterministic ? SEEDS.deterministic : 1
}
