/**
 * Describes the faults and leader changes between a proof's first and last operation. The console, the page, JUnit, the
 * Markdown summary and CI annotations all use this wording.
 */
import type { History } from '../../checkers/core/history/history.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { buildReportInput } from './findings.ts'
import { headline } from './headline.ts'
import { buildProof, type Proof } from './proof.ts'
import { describeFault, describeLeaderChange } from './run-events.ts'
import { formatSeconds, pluralize } from './text.ts'

/**
 * Describes the faults and leader changes during a proof. `isRecorded` says whether the history records faults; if it
 * does not, the result never claims that no fault was active.
 */
export const describeProofContext = (
  { active, lastBefore, leaderChanges, total, anomaly }: Proof,
  isRecorded: boolean,
) => {
  const span = ['at that time', 'during the operation'][total] ?? 'between the first and the last operation'
  const before =
    lastBefore === undefined
      ? ''
      : `; the last one before, ${lastBefore.name} on ${lastBefore.targets}, ended at ${formatSeconds(lastBefore.toNs, 1)} s` +
        (lastBefore.isAtOnePlace ? ` (${lastBefore.evidence})` : '')
  const isQuiet =
    (active.length === 0 || lastBefore !== undefined) && (total > 0 || anomaly.time !== undefined) && isRecorded
  return {
    heading: `faults ${span}`,
    faults: active.map((fault) => ({ says: describeFault(fault), evidence: fault.evidence })),
    /** If no fault was active: a sentence that says so, and when the last one ended. */
    quiet: isQuiet ? `no fault was active ${span}${before}` : undefined,
    leaderChanges: leaderChanges.map(describeLeaderChange),
  }
}

/** A one- or two-line summary of a verdict, for JUnit, CI annotations and the Markdown summary. */
export interface VerdictSummary {
  readonly says: string
  /** The faults during the first proof, or a note that none was active. */
  readonly proofFaults?: string
}

export const summarizeVerdict = (
  run: RunRecord | undefined,
  verdict: VerdictRecord,
  history: History,
): VerdictSummary => {
  const findings = buildReportInput(run, verdict, history)
  const says = headline(findings).sentence
  const [anomaly] = verdict.anomalies
  if (anomaly === undefined) return { says }
  const { events } = findings
  const found = buildProof(history, anomaly, events, { limit: 1, width: 0 })
  const { heading, faults, quiet } = describeProofContext(found, events.isRecorded)
  if (faults.length === 0) return quiet === undefined ? { says } : { says, proofFaults: quiet }
  const names = faults.slice(0, FAULTS_MAX).map((fault) => fault.says)
  const left = faults.length - names.length
  if (left > 0) names.push(`and ${pluralize(left, 'more fault')}`)
  return { says, proofFaults: `${heading}: ${names.join('; ')}` }
}

const FAULTS_MAX = 8
