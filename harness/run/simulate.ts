/**
 * A complete run in memory on the simulated cluster, with the same steps as on containers. It depends only on the run's
 * record. Nothing is written to disk, which allows thousands of runs a minute.
 */
import { History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import type { ExpectedAssertion } from '../../results/contracts/assertions.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../results/contracts/schedule.ts'
import { simulatedEnvironment } from '../backends/sim/sim.ts'
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import type { EventLog } from '../base/recorder.ts'
import { type CheckLimits, DEFAULT_CHECK_LIMITS, startLimits } from '../judge/limits.ts'
import { withUserCheckers } from '../judge/own-checkers.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { judgeHistory, withReasons } from '../judge/record.ts'
import { SituationCoverage } from '../judge/situations.ts'
import { revealOptions } from './secret-options.ts'
import { TestRun } from './test-run.ts'

export interface SimulatedRun {
  readonly run: RunRecord
  readonly history: History
  readonly verdict: VerdictRecord
  readonly executed: ExecutedSchedule
  /** Simulated time, s. */
  readonly simulatedS: number
  /** Number of simulated events: delivered messages, timers, completed syncs. */
  readonly steps: number
  /** Combinations of active faults and message types, each once. */
  readonly situations: readonly string[]
  /** The assertions that the run was expected to reach. */
  readonly assertions: readonly ExpectedAssertion[]
}

export class MemoryLog implements EventLog {
  readonly events: HistoryEvent[] = []

  append(event: HistoryEvent): void {
    this.events.push(event)
  }

  flush(): void {}
  close(): void {}
}

/** Runs the checkers of a run on this thread. */
export const judgeInMemory = (
  run: RunRecord,
  catalog: Catalog,
  history: History,
  limits: CheckLimits,
): VerdictRecord => {
  const workload = requirePlugIn('workload', catalog.workloads, run.workload)
  const { checkers } = planWorkload(run, withUserCheckers(workload, run, catalog))
  return judgeHistory(run.id, history, checkers, startLimits(limits))
}

/** Simulates a run and checks its history. Never throws because of the tested system. */
export const runInMemory = async (
  run: RunRecord,
  catalog: Catalog,
  limits: CheckLimits = DEFAULT_CHECK_LIMITS,
): Promise<SimulatedRun> => {
  const situations = new SituationCoverage()
  const environment = simulatedEnvironment(run, ({ body }) => situations.recordMessage(body.type))
  const { assertions } = environment
  if (assertions) assertions.onReached = (message) => situations.recordAssertion(message)
  const log = new MemoryLog()
  const problems: Reason[] = []
  // Never aborted. Each run needs its own signal, because a signal keeps references to all its listeners.
  const { signal } = new AbortController()
  const testRun = new TestRun({
    run: revealOptions(run, catalog),
    catalog,
    environment,
    log,
    onReady: () => {},
    onEvent: (event) => situations.handleEvent(event),
    printLine: () => {},
    signal,
  })
  await testRun.executeAndHeal((problem) => problems.push(problem))
  await environment.drive(testRun.removeCluster())
  testRun.close()
  const history = History.from(log.events)
  return {
    run,
    history,
    verdict: withReasons(judgeInMemory(run, catalog, history, limits), problems),
    executed: testRun.executedSchedule(),
    simulatedS: environment.clock.now() / 1e9,
    steps: environment.clock.steps,
    situations: situations.list(),
    assertions: assertions?.list() ?? [],
  }
}
