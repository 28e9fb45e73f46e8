/** For tests of reference systems: what a hunt draws and plays, with the real plug-ins. */
import type { RunRecord } from '../../results/run.ts'
import { loadCatalog } from '../catalog.ts'
import { summarizeTrial } from '../hunt/summary.ts'
import { drawTrial, type HuntTarget, playTrial, type Trial } from '../hunt/trial.ts'
import type { OptionTexts } from '../plugin/options.ts'

const catalog = await loadCatalog()

/** Hunt targets of one system, in runs of so many simulated seconds. */
export const targetsOf =
  (system: string, timeLimitS: number) =>
  (options: OptionTexts, focus: Partial<HuntTarget> = {}): HuntTarget => ({
    ...{ system, options, timeLimitS },
    ...focus,
  })

/** What a hunt draws from a seed. */
export const drawRun = (target: HuntTarget, seed: number): RunRecord =>
  drawTrial(target, seed, catalog)

/** A run, played in the simulation and judged. */
export const playRun = (run: RunRecord): Promise<Trial> => playTrial(run, catalog)

/** One trial of a hunt. */
export const playSeed = (target: HuntTarget, seed: number): Promise<Trial> =>
  playRun(drawRun(target, seed))

/** Why runs from seeds 1 to `seeds` are not valid, a line for each: a run that failed or showed nothing is none. */
export const complaints = async (target: HuntTarget, seeds: number): Promise<readonly string[]> => {
  const lines: string[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const { outcome, says } = summarizeTrial(await playSeed(target, seed))
    if (outcome !== 'valid') lines.push(`seed ${seed}: ${outcome}: ${says}`)
  }
  return lines
}
