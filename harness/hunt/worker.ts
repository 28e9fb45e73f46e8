/** Plays trials on a worker thread. */
import type { RunRecord } from '../../results/run.ts'
import { loadCatalog } from '../catalog.ts'
import { messageOf } from '../errors.ts'
import type { Focus } from './focus.ts'
import { summarizeTrial, type TrialSummary } from './summary.ts'
import { drawTrial, type HuntTarget, playTrial } from './trial.ts'
import { judgeReplay, type ReplayedTrial, type Violation, violationOf } from './violation.ts'

export interface SeedTask {
  /** Differs between hunts. The thread of a queue's worker serves many. */
  readonly huntId: string
  readonly target: HuntTarget
  readonly seed: number
  readonly focus?: Focus | undefined
}

/** A trial of a hunt, or a candidate for a smaller run that shows an anomaly of this type. */
export type TrialTask =
  | SeedTask
  | { readonly run: RunRecord; readonly anomaly: string; readonly checker?: string | undefined }

export interface PlayedTrial {
  readonly summary: TrialSummary
  /** Situations that are new for this thread. */
  readonly newSituations: readonly string[]
  readonly violation: Violation | undefined
}

/** Limit for the checkers of a candidate, ms. One that takes longer is no simplification. */
const CANDIDATE_MS = 3000

const loading = loadCatalog()
const met = new Set<string>()
let huntId = ''

export default async (task: TrialTask): Promise<PlayedTrial | ReplayedTrial> => {
  const catalog = await loading
  if ('run' in task)
    return judgeReplay(await playTrial(task.run, catalog, CANDIDATE_MS), task.anomaly, task.checker)
  if (task.huntId !== huntId) met.clear()
  huntId = task.huntId
  try {
    const run = drawTrial({ ...task.target, ...task.focus }, task.seed, catalog)
    const trial = await playTrial(run, catalog)
    const newSituations = trial.simulated.situations.filter((situation) => !met.has(situation))
    for (const situation of newSituations) met.add(situation)
    return { summary: summarizeTrial(trial), newSituations, violation: violationOf(trial) }
  } catch (error) {
    throw new Error(`seed ${task.seed}: ${messageOf(error)}`, { cause: error })
  }
}
