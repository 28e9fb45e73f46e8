/** One simulated run without an executor, for tests and benchmarks that look at its history or bring a catalog. */
import type { History } from '../../checkers/core/history/history.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../results/contracts/schedule.ts'
import { simulatedEnvironment } from '../backends/sim/sim.ts'
import type { Catalog } from '../base/catalog.ts'
import type { Activity } from '../judge/activity.ts'
import { DEFAULT_CHECK_LIMITS } from '../judge/limits.ts'
import { SituationCoverage } from '../judge/situations.ts'
import { MemoryLog } from './pipeline/memory-log.ts'
import { performRun } from './pipeline/pipeline.ts'

export interface SimulatedRun {
  readonly run: RunRecord
  readonly history: History
  readonly verdict: VerdictRecord
  readonly activity: Activity
  readonly executed: ExecutedSchedule
  /** Simulated time, s. */
  readonly simulatedS: number
  /** Number of simulated events: delivered messages, timers, completed syncs. */
  readonly steps: number
}

export const runInMemory = async (run: RunRecord, catalog: Catalog): Promise<SimulatedRun> => {
  const situations = new SituationCoverage()
  const environment = simulatedEnvironment(run, situations)
  const log = new MemoryLog({ catalog, limits: DEFAULT_CHECK_LIMITS, withActivity: true, situations })
  const { judged, executed } = await performRun({ run, catalog, environment }, log)
  const { clock } = environment
  const speed = { simulatedS: clock.now() / 1e9, steps: clock.steps }
  return {
    run,
    history: await log.readHistory(),
    verdict: judged.verdict,
    activity: judged.activity!,
    executed,
    ...speed,
  }
}
