/** Runs one case on a worker thread, writes its report, and deletes large files of valid runs. */

import { stripVTControlCharacters } from 'node:util'
import type { Briefly } from '../../results/report/proof-context.ts'
import type { RunRecord, VerdictRecord } from '../../results/run.ts'
import { writeWhole } from '../../results/store.ts'
import type { Catalog } from '../catalog.ts'
import { failuresOf } from '../errors.ts'
import { isSeeded } from '../hunt/finding.ts'
import { isFixed, replayFinding, type StoredFinding, showsFinding } from '../hunt/replay.ts'
import type { Budget } from '../judge/limits.ts'
import { withOwnWorkloads } from '../judge/own-workloads.ts'
import { planRun } from '../run/plan.ts'
import { Progress } from '../run/progress.ts'
import type { TestRequest } from '../run/request.ts'
import { runTest } from '../run/run.ts'
import { createEnvironment, type GivenSystem, resolveSystem } from '../user-systems/resolve.ts'
import { listChangedInputs } from '../vm/machine.ts'
import { RUN_SUMMARY, removeLargeFiles } from './artifacts.ts'

export interface CaseJob {
  readonly name: string
  readonly given: GivenSystem
  readonly request: TestRequest
  readonly cluster: 'docker' | 'sim' | 'vm' | 'own'
  readonly finding?: StoredFinding
  /** Folder of all runs. */
  readonly store: string
  /** Limits for the checkers. */
  readonly budget: Budget
}

export interface PlayedCase extends Briefly {
  readonly folder: string
  readonly run: RunRecord
  readonly verdict: VerdictRecord
  /** The text report. */
  readonly detail: string
}

/**
 * Number of seeds to try when replaying a finding, starting with its own. After a code change, another seed may be
 * needed for the same message order.
 */
const SEEDS = 48

/** The same for a finding of the machine whose inputs have changed. Each seed takes a quarter of a minute or more. */
const MACHINE_SEEDS = 8

/** @throws UsageError, EnvironmentError if the case cannot start */
export const playCase = async (
  job: CaseJob,
  known: Catalog,
  signal: AbortSignal,
): Promise<PlayedCase> => {
  const { finding, request } = job
  for (let seeds = 1; ; seeds++) {
    const played = await playOnce(
      { ...job, request: { ...request, seed: request.seed + seeds - 1 } },
      known,
      signal,
    )
    const changed = listChangedInputs(finding?.plan.machine?.inputs, played.run.machine?.inputs)
    if (changed.length === 0 || !['valid', 'unknown'].includes(played.verdict.outcome))
      return played
    if (seeds === MACHINE_SEEDS)
      return {
        ...played,
        detail: `${played.detail}\nnot seen with ${seeds} seeds; these inputs have changed: ${changed.join(', ')}`,
      }
  }
}

const playOnce = async (job: CaseJob, known: Catalog, signal: AbortSignal): Promise<PlayedCase> => {
  const own = await withOwnWorkloads(known, [job.request.workload ?? ''])
  const resolved = await resolveSystem(job.given, {
    ...{ catalog: own, folder: process.cwd() },
    // A worker of a queue has its own environment.
    variables: job.request.variables ?? {},
  })
  const { catalog } = resolved
  const run = planRun(await findRequest(job, catalog), catalog)
  const result = await runTest({
    run,
    catalog,
    environment: await createEnvironment(
      resolved,
      job.cluster === 'sim' ? { ...run, cluster: 'sim' } : run,
    ),
    store: job.store,
    budget: job.budget,
    progress: new Progress('quiet'),
    signal,
    reportMode: 'report-unless-valid',
  })
  const { folder, verdict, reportText } = result
  const { text, ...brief } = reportText
  const detail = stripVTControlCharacters(text)
  const isGood = verdict.outcome === 'valid' || isFixed(verdict, job.finding)
  const problems = failuresOf(() => {
    writeWhole(folder, RUN_SUMMARY, `${detail}\n`)
    if (isGood) removeLargeFiles(folder)
  })
  return { folder, run: result.run, verdict, ...brief, detail: [detail, ...problems].join('\n') }
}

/** For a finding, searches the first seed that reproduces it, because the code may have changed since. */
const findRequest = async (
  { request, finding, cluster }: CaseJob,
  catalog: Catalog,
): Promise<TestRequest> => {
  if (finding === undefined || cluster !== 'sim') return request
  const isWanted = isSeeded(finding.plan)
  for await (const trial of replayFinding(finding, catalog, SEEDS))
    if (isWanted ? showsFinding(trial, finding.plan) : trial.proof !== undefined)
      return { ...request, seed: trial.run.seed }
  return request
}
