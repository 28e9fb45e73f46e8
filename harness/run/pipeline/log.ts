/** Where a run's history goes, and how it is judged there: in a folder of the store, or in memory. */
import type { History, HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../../results/contracts/schedule.ts'
import type { EventLog } from '../../base/recorder.ts'
import type { Activity } from '../../judge/activity.ts'
import type { ReportText } from '../../judge/report.ts'
import type { TestRun } from '../test-run.ts'

export interface Judged {
  readonly verdict: VerdictRecord
  readonly report?: ReportText
  readonly activity?: Activity
}

/** A run whose history is complete, and whose cluster still exists. */
export interface EndedRun extends Pick<TestRun, 'assertions' | 'savers'> {
  readonly executed: ExecutedSchedule
  /** Runs a step whose failure or hang must not cost the verdict. */
  attempt(step: string, work: () => unknown): Promise<void>
}

export interface RunLog {
  /** @throws StoreError */
  open(run: RunRecord): EventLog
  /** Gets the run's record again, with the facts about its cluster. */
  update?(run: RunRecord): void
  /** Judges the history while it grows, and calls `stop` at its first violation. Returns a function that ends this. */
  watch?(stop: (anomaly: string) => void): Promise<() => Promise<void>>
  /** Saves what the verdict and the report need besides the history. */
  save(ended: EndedRun): Promise<void>
  readHistory(): Promise<History>
  /** Continues the history of an ended run. */
  append(events: readonly HistoryEvent[]): void
  /** @param reasons what has gone wrong around the run */
  judge(reasons: readonly Reason[]): Promise<Judged>
  /**
   * Lets `copy` put the nodes' files into a folder, if the verdict calls for that and anybody will read them.
   * @param copy returns notes for the report
   */
  keepFiles?(judged: Judged, copy: (folder: string) => Promise<readonly string[]>): Promise<Judged>
  /** Replaces the verdict without judging again. */
  restate(judged: Judged, verdict: VerdictRecord): Promise<Judged>
}
