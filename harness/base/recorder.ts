/**
 * Assigns an index and a time to every event and writes it to the run's history on disk within a few milliseconds. So
 * if the process is killed, the file still holds a complete prefix of the history, which can be checked.
 */
import type { Call, EventInput, HistoryEvent } from '../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../checkers/shared/fault-events.ts'
import type { Clock } from './clock.ts'

/** An event before the recorder has assigned its index. */
export type NewEvent<C extends Call> = Omit<EventInput, 'value' | 'f' | 'key'> & C

/** Stores events on disk or in memory. */
export interface EventLog {
  append(event: HistoryEvent): void
  /** Writes all appended events. */
  flush(): void
  close(): void
}

export interface RecorderOptions {
  readonly clock: Clock
  readonly log: EventLog
  /** Called with every event after it was recorded. */
  readonly onEvent: (event: HistoryEvent) => void
  /** Called if the history can no longer be written, for example because the disk is full. */
  readonly onWriteError: (error: unknown) => void
}

/**
 * Maximum delay before an event is written, ms. Writing on every turn of the event loop would cost as much as the
 * operation itself.
 */
const FLUSH_MS = 4

export class Recorder {
  private index = 0
  private lastTime = 0
  private flushing = false

  constructor(private readonly options: RecorderOptions) {}

  /**
   * Records an event and takes ownership of the object. Times never decrease: a delayed completion gets the later time.
   */
  record<C extends Call>(event: NewEvent<C>): HistoryEvent<C> {
    const { clock, log, onEvent } = this.options
    const time = Math.max(event.time ?? clock.now(), this.lastTime)
    const own = event as unknown as { index: number; time: number }
    own.index = this.index++
    own.time = time
    const placed = event as unknown as HistoryEvent<C>
    this.lastTime = time
    log.append(placed)
    onEvent(placed)
    if (!this.flushing) {
      this.flushing = true
      setTimeout(this.flush, FLUSH_MS)
    }
    return placed
  }

  /** Records a step of a fault episode. */
  recordFault(name: string, type: 'invoke' | 'ok' | 'fail' | 'info', value: FaultRecord, error?: string): HistoryEvent {
    return this.record({
      process: 'nemesis',
      type,
      f: name,
      value,
      ...(error === undefined ? {} : { error }),
    })
  }

  recordObservation(value: Observation): HistoryEvent {
    return this.record({ process: 'nemesis', type: 'info', f: 'observe', value })
  }

  /** Writes all remaining events. No event may follow. */
  close(): void {
    this.flush()
    this.options.log.close()
  }

  private readonly flush = (): void => {
    this.flushing = false
    try {
      this.options.log.flush()
    } catch (error) {
      this.options.onWriteError(error)
    }
  }
}
