/**
 * Detects during a run that the system has violated its progress promise, so that the final reads stop waiting for it.
 */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { isPlannedHolderCrash, MIN_FAILED_ATTEMPTS } from '../../checkers/run/progress.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { milliseconds } from '../base/clock.ts'
import { isAnswered } from './answers.ts'

export class StallDetector {
  /** When the first operation after the last answer or fault began, ns. */
  private since: number | undefined
  private failures = 0
  private isOver = false
  private listener = (): void => {}

  constructor(private readonly run: Pick<RunRecord, 'progress' | 'concurrency'>) {}

  handleEvent(event: HistoryEvent): void {
    const { process, type, f, time } = event
    const { progress, concurrency } = this.run
    this.isOver ||= f === 'release' && isPlannedHolderCrash(event.value)
    if (progress === undefined || this.isOver || (process === 'nemesis' && f === 'observe')) return
    if (process === 'nemesis' || isAnswered(event)) {
      this.since = undefined
      this.failures = 0
    } else if (type === 'invoke') this.since ??= time
    // The threshold is raised by one failure per client, because each client may have had an older operation in flight.
    else if (
      ++this.failures >= MIN_FAILED_ATTEMPTS + concurrency &&
      time - (this.since ?? time) > milliseconds(progress.withinMs)
    )
      this.listener()
  }

  /** Returns a signal that aborts at the next failed operation that shows a stall. */
  watch(): AbortSignal {
    const stalled = new AbortController()
    this.listener = () => stalled.abort()
    return stalled.signal
  }
}
