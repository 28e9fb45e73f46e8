/** Tracks which calls the system has answered, so that the final phase knows what to wait for. */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'

/**
 * Whether the system answered the operation. A `fail` without an error, such as a refused compare-and-set, counts as an
 * answer.
 */
export const isAnswered = ({ type, error }: HistoryEvent): boolean =>
  type === 'ok' || (type === 'fail' && error === undefined)

export class AnswerTracker {
  calls = 0
  answers = 0
  /** The time of the last answer, ns. */
  lastAnswerAt = 0
  /** Whether a call with side effects was made, and whether one succeeded. */
  hasTriedWrite = false
  hasWritten = false

  /** @param safe the operations without side effects */
  constructor(private readonly safe: ReadonlySet<string>) {}

  /** Updates the counts with a client's invocation or completion. */
  handleEvent(event: HistoryEvent): void {
    if (event.type === 'invoke') {
      this.calls++
      this.hasTriedWrite ||= !this.safe.has(event.f)
    } else if (isAnswered(event)) {
      this.answers++
      this.lastAnswerAt = event.time
      this.hasWritten ||= event.type === 'ok' && !this.safe.has(event.f)
    }
  }
}
