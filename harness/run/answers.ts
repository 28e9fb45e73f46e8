/** Tracks which calls the system has answered, so that the final phase knows what to wait for. */
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'

/**
 * Whether the system answered the operation. A `fail` without an error, such as a refused compare-and-set, counts as an
 * answer.
 */
export const isAnswered = ({ type, error }: HistoryEvent): boolean =>
  type === 'ok' || (type === 'fail' && error === undefined)

/** The steps of a transaction that change something. Undefined for other calls. */
export const listWriteSteps = ({ f, value }: Pick<Call, 'f' | 'value'>): readonly unknown[] | undefined =>
  f === 'txn' && Array.isArray(value) && value.every(Array.isArray) ? value.filter(([kind]) => kind !== 'r') : undefined

/** A transaction that only reads says nothing about whether the system takes writes. */
export const isWrite = (event: HistoryEvent, safe: ReadonlySet<string>): boolean =>
  !safe.has(event.f) && listWriteSteps(event)?.length !== 0

export class AnswerTracker {
  calls = 0
  answers = 0
  /** The kinds of operations (`f`) that have got an answer. */
  readonly answeredKinds = new Set<string>()
  /** The time of the last answer, ns. */
  lastAnswerAt = 0
  /** Whether a call with side effects was made, and whether one succeeded. */
  hasTriedWrite = false
  hasWritten = false
  /**
   * When the latest acknowledged write began, ns. Until a client has tried a write, any call counts, because some
   * workloads have none.
   */
  lastWriteAt = Number.NEGATIVE_INFINITY
  /** When each process made its last call, ns. */
  private readonly calledAt = new Map<HistoryEvent['process'], number>()

  /** @param safe the operations without side effects */
  constructor(private readonly safe: ReadonlySet<string>) {}

  /** Updates the counts with a client's invocation or completion. */
  handleEvent(event: HistoryEvent): void {
    if (event.type === 'invoke') {
      this.calls++
      this.calledAt.set(event.process, event.time)
      this.hasTriedWrite ||= isWrite(event, this.safe)
    } else if (isAnswered(event)) {
      this.answers++
      this.answeredKinds.add(event.f)
      this.lastAnswerAt = event.time
      if (event.type !== 'ok') return
      this.hasWritten ||= isWrite(event, this.safe)
      if (!this.safe.has(event.f) || !this.hasTriedWrite)
        this.lastWriteAt = Math.max(this.lastWriteAt, this.calledAt.get(event.process)!)
    }
  }
}
