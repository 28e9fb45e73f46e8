/**
 * For tests of reference systems and the minimizer: generates runs as a hunt does, and simulates them with real
 * plug-ins.
 */

import type { RunRecord } from '../../results/contracts/run.ts'
import { type Catalog, loadCatalog } from '../base/catalog.ts'
import type { OptionTexts } from '../plugin/options.ts'
import { runInMemory } from '../run/simulate.ts'
import { drawRun as drawFromHunt, type Hunt } from '../search/hunt/draw.ts'
import { findViolation } from '../search/minimize/violation.ts'

const builtIn = await loadCatalog()

/** Returns a factory for simulated hunts of one system, with runs of `timeLimitS` simulated seconds. */
export const huntFactory =
  (system: string, timeLimitS: number) =>
  (options: OptionTexts, focus: Partial<Hunt> = {}): Hunt => ({
    system,
    backend: 'sim',
    options,
    timeLimitS,
    // The tests of seeded bugs must prove that the checkers find them, without help from inside the system.
    assertions: (options.bug ?? 'none') === 'none' ? 'on' : 'off',
    ...focus,
  })

/** Returns the run that a hunt generates for this seed. */
export const drawRun = (hunt: Hunt, seed: number): RunRecord => drawFromHunt(hunt, seed, builtIn)

/** Simulates a run in this process, so that a test can look at its history and use its own catalog. */
export const simulateRun = async (run: RunRecord, catalog: Catalog = builtIn) => {
  const simulated = await runInMemory(run, catalog)
  const { verdict, activity } = simulated
  const proofs = verdict.anomalies.map(({ checker, ...anomaly }) => ({ checker, anomaly }))
  return {
    simulated,
    verdict,
    outcome: verdict.outcome,
    verdicts: verdict.checkers,
    proofs,
    proof: proofs[0],
    activity,
    /** Returns the violation of the given anomaly type (default: any), in the form that the minimizer takes. */
    findViolation: (type?: string) => findViolation({ ...simulated, activity, tookMs: 0 }, type),
  }
}

/** Simulates the hunt's run for this seed. */
export const simulateSeed = (hunt: Hunt, seed: number) => simulateRun(drawRun(hunt, seed))

/** Runs seeds 1 to `seeds`, and returns one line of explanation for each run that is not valid. */
export const listInvalidRuns = async (hunt: Hunt, seeds: number): Promise<readonly string[]> => {
  const lines: string[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const { outcome, anomalies, reasons } = (await simulateSeed(hunt, seed)).verdict
    if (outcome !== 'valid') lines.push(`seed ${seed}: ${outcome}: ${anomalies[0]?.summary ?? reasons[0]!.message}`)
  }
  return lines
}
