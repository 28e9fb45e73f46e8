/** The operations and checkers of a run, which follow from its record. */

import { performanceWithin } from '../../checkers/performance.ts'
import { progressWithin } from '../../checkers/progress.ts'
import { defined } from '../../results/defined.ts'
import type { RunRecord } from '../../results/run.ts'
import { parseLatencyGoals } from '../../results/run-spec.ts'
import { readOwnOptions } from '../options.ts'
import type { Plan, Workload } from '../plugin/workload.ts'
import { random } from '../random.ts'

/** The workload's plan, which depends only on `run.json`. */
export const planWorkload = (run: RunRecord, workload: Workload): Plan => {
  const plan = workload.plan({
    random: random(run.seed).fork('workload'),
    threads: run.concurrency,
    options: readOwnOptions(workload, run.options),
    claimed: run.claim.model,
  })
  const progress =
    run.progress &&
    progressWithin({ ...run.progress, isEachPartJudged: workload.client !== 'lock' })
  const {
    isProgram,
    expectLatency,
    expectMessagesPerOp: messagesPerOp,
    expectAvailability: availability,
  } = run
  const goals = {
    latencyMs: parseLatencyGoals(expectLatency ?? '') ?? {},
    messagesPerOp,
    availability,
  }
  const isMeasured = (isProgram ?? expectLatency ?? messagesPerOp ?? availability) !== undefined
  const performance = isMeasured
    ? performanceWithin(goals, isProgram && plan.checkers.set)
    : undefined
  return { ...plan, checkers: { ...plan.checkers, ...defined({ progress, performance }) } }
}
