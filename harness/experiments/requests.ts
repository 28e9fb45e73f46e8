/** A checker asks for another run with the code of its reason. This table has the experiment that answers each. */
import type { History } from '../../checkers/core/history/history.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { hasReason, type ReasonCode } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { Catalog } from '../base/catalog.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { observeControl } from './control.ts'
import type { Experiment } from './experiments.ts'
import { type Executed, observeReferences } from './references.ts'

export type Observing = Experiment<Executed, Observation[]>

const answers: Partial<Record<ReasonCode, (run: RunRecord, history: History, catalog: Catalog) => Observing>> = {
  'stopped-working': observeControl,
  'no-reference': (run, history, { workloads }) =>
    observeReferences(run, history, planWorkload(run, workloads.get(run.workload)!).visit!),
}

/** A control decides only a verdict that is open. References may also show more about a violation. */
export const listRequests = (verdict: VerdictRecord): readonly ReasonCode[] =>
  (Object.keys(answers) as ReasonCode[]).filter(
    (code) => hasReason(verdict, code) && (verdict.outcome === 'unknown' || code === 'no-reference'),
  )

/** Returns what the history must record for these requests. */
export function* answerRequests(
  codes: readonly ReasonCode[],
  run: RunRecord,
  history: History,
  catalog: Catalog,
): Observing {
  const observations: Observation[] = []
  for (const code of codes) observations.push(...(yield* answers[code]!(run, history, catalog)))
  return observations
}
