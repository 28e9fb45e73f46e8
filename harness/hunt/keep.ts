/**
 * Saves the result of a hunt as a finding. Repeats a simulated run to store it with a report; one in containers is already
 * stored.
 */
import { join } from 'node:path'
import type { ViolationShare } from '../../results/ci/record.ts'
import { type FindingPlan, findingFiles, type HuntRecord } from '../../results/finding.ts'
import { runFolder } from '../../results/store.ts'
import type { Catalog } from '../catalog.ts'
import { simulatedEnvironment } from '../cluster/sim/sim.ts'
import { Progress } from '../run/progress.ts'
import { type RunResult, runTest } from '../run/run.ts'
import { makeFinding, saveFinding, writeFinding } from './finding.ts'
import type { Minimized } from './minimize.ts'
import { measureRun } from './size.ts'

export interface MinimizedViolation extends Minimized {
  /** The number of runs and the time until the violation, ms. */
  readonly hunted: { readonly trials: { readonly length: number }; readonly tookMs: number }
  /** Duration of minimizing, ms. */
  readonly shrinkMs: number
}

export interface KeepOptions {
  readonly catalog: Catalog
  /** Folder of all runs. */
  readonly store: string
  /** Findings folder to which to add this finding, if any. */
  readonly findings?: string
  readonly budget: { readonly budgetMs: number; readonly memoryBytes: number }
}

export interface KeptRun extends RunResult {
  readonly plan: FindingPlan
  readonly record: HuntRecord
  /** Its folder in the findings folder. */
  readonly finding?: string
  /** In containers: how often the minimized run showed the anomaly. */
  readonly repeated?: ViolationShare
}

/** Repeats the minimized run and stores it. @throws StoreError if it cannot be written */
export const keepRun = async (
  found: MinimizedViolation,
  keeping: KeepOptions,
): Promise<KeptRun> => {
  const { run } = found.smallest
  const { catalog, store, budget, findings } = keeping
  const planFile = join(runFolder(store, run.id), findingFiles.plan)
  const result = await runTest({
    run: { ...run, command: `npx schism test ${run.system} --cluster sim --plan ${planFile}` },
    catalog,
    environment: simulatedEnvironment(run),
    store,
    budget,
    progress: new Progress('quiet'),
    signal: new AbortController().signal,
  })
  return keepStored(found, result, findings)
}

/** Adds the finding to the folder of the minimized run, and to the findings folder, if any. */
export const keepStored = (
  found: MinimizedViolation,
  result: RunResult,
  findings: string | undefined,
): KeptRun => {
  const plan = makeFinding(found.smallest.run, found.smallest.proof)
  const record = recordHunt(found)
  writeFinding(result.folder, plan, record)
  if (findings === undefined) return { ...result, plan, record }
  const finding = saveFinding(result.folder, findings, plan, result.verdict)
  return { ...result, plan, record, finding }
}

const recordHunt = ({ hunted, first, smallest, shrinkMs }: MinimizedViolation): HuntRecord => ({
  version: 1,
  runs: hunted.trials.length,
  seed: first.run.seed,
  huntS: Math.round(hunted.tookMs / 100) / 10,
  shrinkS: Math.round(shrinkMs / 100) / 10,
  runsAMinute: Math.round((hunted.trials.length / hunted.tookMs) * 60_000),
  before: measureRun(first),
  after: measureRun(smallest),
})
