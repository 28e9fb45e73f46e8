/** Collects the recording of one run (`plugin/recording.ts`). */
import type { Observation } from '../../checkers/shared/fault-events.ts'
import type { RecordedEvent, Recording } from '../plugin/recording.ts'
import type { RunProgress } from '../run/progress.ts'

export class RunRecorder {
  private readonly events: { readonly event: RecordedEvent; readonly time: number }[] = []
  /** When the main phase began, ns. */
  private start = 0

  readonly record = (event: RecordedEvent, time: number): void => {
    this.events.push({ event, time })
  }

  /** Returns a `progress` that also shows the history to this recorder. */
  follow(progress: RunProgress): RunProgress {
    return {
      start: () => progress.start(),
      stop: () => progress.stop(),
      printLine: (line) => progress.printLine(line),
      handleEvent: (event) => {
        const seen = event.process === 'nemesis' ? (event.value as Observation) : undefined
        if (seen?.kind === 'phase' && seen.phase === 'main') this.start = event.time
        progress.handleEvent(event)
      },
    }
  }

  finish(): Recording {
    const events = this.events.map(({ event, time }) => ({
      ...event,
      at: (time - this.start) / 1e9,
    }))
    return { events: events.sort((a, b) => a.at - b.at) }
  }
}
