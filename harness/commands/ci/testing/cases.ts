/** Cases and results for tests of how cases are run. */
import type { ReasonCode } from '../../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../../results/contracts/run.ts'
import { loadCatalog } from '../../../base/catalog.ts'
import type { RunResult } from '../../../executor/executor.ts'
import { makeVerdictRecord, withReasons } from '../../../judge/record.ts'
import { planRun } from '../../../run/plan.ts'
import type { Case } from '../case.ts'

const planned = planRun({ system: 'raft', workload: 'register', seed: 7, options: {} }, await loadCatalog())

export const makeCase = (name: string, run: Partial<RunRecord> = {}, more: Partial<Case> = {}): Case => ({
  name,
  place: 'runs.0',
  run: { ...planned, ...run },
  faults: 'partition',
  ...more,
})

/**
 * Builds a run result with these reason codes. If the first argument is `violation`, the verdict contains a stale read.
 */
export const makeResult = (...words: readonly ('valid' | 'violation' | ReasonCode)[]): RunResult => {
  const anomalies = [{ type: 'stale-read', summary: 'stale', ops: [1, 2] }] as const
  const linearizable = words[0] === 'violation' ? ({ valid: false, anomalies } as const) : ({ valid: true } as const)
  const reasons = words.flatMap((code) => (code === 'valid' || code === 'violation' ? [] : [{ code, message: code }]))
  return {
    verdict: withReasons(makeVerdictRecord('', { linearizable }), reasons),
    run: planned,
    folder: '/nowhere/runs/1',
    report: { text: 'a report', says: `it is ${words[0]}` },
    tookMs: 1,
  }
}
