/** The context that the phases of a run receive. */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Environment } from '../backends/cluster.ts'
import type { Catalog } from '../base/catalog.ts'
import type { EventLog } from '../base/recorder.ts'
import type { PrintProgress } from '../plugin/packages.ts'

export interface RunContext {
  readonly run: RunRecord
  readonly catalog: Catalog
  readonly environment: Environment
  readonly log: EventLog
  /** Called with the run's record, including facts about the cluster, once the cluster is ready. */
  readonly onReady: (run: RunRecord) => void
  /** Called with every event. */
  readonly onEvent: (event: HistoryEvent) => void
  /** Shows a line to the user. */
  readonly printLine: PrintProgress
  /** Aborts when the user or an uncaught error interrupts the run. */
  readonly signal: AbortSignal
  /** Resolves if the aborted run does not stop. Faults are then healed without waiting for it. */
  readonly overdue?: Promise<void>
}
