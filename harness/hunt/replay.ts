/**
 * Replays stored findings in the simulation. A seed reproduces the identical run only with the same version of the
 * system. After a code change, another seed may be needed for the same message order, so the following seeds are tried
 * too.
 */
import { join } from 'node:path'
import { type FindingPlan, findingFiles } from '../../results/finding.ts'
import type { VerdictRecord } from '../../results/run.ts'
import type { Catalog } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { OptionTexts } from '../plugin/options.ts'
import { planRun } from '../run/plan.ts'
import { makeReplayRequest, readFinding } from '../run/request.ts'
import { playTrial, type Trial } from './trial.ts'

/** A stored finding with its folder. */
export interface StoredFinding {
  readonly folder: string
  readonly plan: FindingPlan
}

/** @throws UsageError if the folder does not contain a readable finding */
export const loadFinding = (folder: string): StoredFinding => {
  const plan = readFinding(join(folder, findingFiles.plan))
  if (plan === undefined) throw new UsageError(`${folder}: not a finding`)
  return { folder, plan }
}

/** Runs one trial per seed, starting with the finding's own; `options` override those of the finding. */
export const replayFinding = async function* (
  finding: StoredFinding,
  catalog: Catalog,
  seeds: number,
  options: OptionTexts = {},
): AsyncGenerator<Trial> {
  const request = makeReplayRequest(finding, catalog)
  const asked = { ...request, cluster: 'sim' as const, options: { ...request.options, ...options } }
  for (let nth = 0; nth < seeds; nth++)
    yield playTrial(planRun({ ...asked, seed: finding.plan.seed + nth }, catalog), catalog)
}

/** Whether a trial reproduces the finding. */
export const showsFinding = ({ verdicts }: Trial, { violates }: FindingPlan): boolean => {
  const verdict = verdicts[violates.checker]
  return verdict?.valid === false && verdict.anomalies.some(({ type }) => type === violates.anomaly)
}

/**
 * Whether a finding no longer reproduces. Findings are so short that their runs count as vacuous, so only the checker
 * that found the violation decides.
 */
export const isFixed = (verdict: VerdictRecord, finding: StoredFinding | undefined): boolean =>
  finding !== undefined &&
  verdict.outcome === 'unknown' &&
  verdict.checkers[finding.plan.violates.checker]?.valid === true
