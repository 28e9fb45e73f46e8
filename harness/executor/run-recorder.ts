/** Collects the recording of one run (`plugin/recording.ts`). */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { createPlanClock } from '../../checkers/run/expiry.ts'
import type { CallChoices, Json, Observation, TimedObservation } from '../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../results/defined.ts'
import { mapStrings } from '../base/foreign-text.ts'
import { maskVariables } from '../base/secrets.ts'
import { ValueMasker } from '../base/value-masker.ts'
import type { RecordedEvent, RecordedOperation, Recording } from '../plugin/recording.ts'
import type { RunProgress } from '../run/progress.ts'

export class RunRecorder {
  private readonly events: { readonly event: RecordedEvent; readonly time: number }[] = []
  private readonly calls: RecordedOperation[] = []
  /** The invocation that each process waits for. */
  private readonly open = new Map<number, HistoryEvent>()
  /** By the index of an invocation. */
  private readonly choices = new Map<number, CallChoices>()
  private readonly masker = new ValueMasker()
  private isInMainPhase = false
  /** When the main phase began, ns. */
  private start = 0
  private lastCall = 0
  private finalCallS: number | undefined
  private idle: TimedObservation<'idle'> | undefined

  /** @param threads the number of client threads */
  constructor(private readonly threads: number) {}

  readonly record = (event: RecordedEvent, time: number): void => {
    this.events.push({ event, time })
  }

  /** Returns a `progress` that also shows the history to this recorder. */
  follow(progress: RunProgress): RunProgress {
    return {
      start: () => progress.start(),
      stop: () => progress.stop(),
      printLine: (line, topic) => progress.printLine(line, topic),
      handleEvent: (event) => {
        if (event.process === 'nemesis') this.noteObservation(event)
        else if (this.isInMainPhase) this.noteCall(event.process, event)
        else if (event.type === 'invoke' && this.calls.length > 0) this.finalCallS ??= this.toSeconds(event.time)
        if (event.process !== 'nemesis') this.lastCall = event.time
        progress.handleEvent(event)
      },
    }
  }

  /** @param faultS the start of the first fault. Of the many disk events before it, each node keeps its first write */
  finish(faultS = -Infinity): Recording {
    const writers = new Set<string>()
    const needed = this.events.filter(({ event, time }) => {
      if (this.findIdleS(time) !== undefined) return false
      if (!('changes' in event) || time <= this.start || this.toSeconds(time) >= faultS) return true
      if (writers.has(event.node)) return false
      if (event.type === 'sync') writers.add(event.node)
      return true
    })
    const events = needed.map(({ event, time }) => ({ ...event, at: this.toSeconds(time) }))
    const byTime = (a: { at: number }, b: { at: number }): number => a.at - b.at
    return {
      startS: this.start / 1e9 - (this.idle && this.idle.time < this.start ? this.idle.forS : 0),
      ...this.describeIdleTime(),
      ...omitUndefined({ finalCallS: this.finalCallS }),
      endS: this.toSeconds(this.lastCall),
      events: events.sort(byTime),
      calls: this.calls.sort(byTime),
    }
  }

  private describeIdleTime(): Pick<Recording, 'idle'> {
    if (this.idle === undefined) return {}
    const { kind: _, time: endNs, ...idle } = this.idle
    const events = this.events.flatMap(({ event, time }) => {
      const at = this.findIdleS(time)
      return at === undefined ? [] : { ...event, at }
    })
    return { idle: { ...idle, events, ...(endNs < this.start && { setupS: (this.start - endNs) / 1e9 }) } }
  }

  /** How long the system had idled at this time, s. Undefined if it did not idle then. */
  private findIdleS(time: number): number | undefined {
    const idleS = this.idle && time < this.idle.time ? this.idle.forS - (this.idle.time - time) / 1e9 : 0
    return idleS > 0 ? idleS : undefined
  }

  private noteObservation({ value, time }: HistoryEvent): void {
    const seen = value as Observation | undefined
    if (seen?.kind === 'choices') this.choices.set(seen.operation, seen.choices)
    if (seen?.kind === 'checkpoint') this.record({ type: 'checkpoint' }, time)
    if (seen?.kind === 'idle') this.idle = { ...seen, time }
    if (seen?.kind !== 'phase') return
    this.isInMainPhase = seen.phase === 'main'
    if (this.isInMainPhase) this.start = time
  }

  private noteCall(process: number, event: HistoryEvent): void {
    if (event.type === 'invoke') return void this.open.set(process, event)
    const { index, time, f, key, value } = this.open.get(process)!
    const choices = this.choices.get(index)
    this.calls.push({
      at: this.toSeconds(time),
      thread: process % this.threads,
      f,
      ...omitUndefined({ key: mapStrings(key, maskVariables) as string | number | undefined }),
      // A plan is stored, and needs no true value beside the choices.
      value: ((choices ? this.masker.mask(value) : mapStrings(value, maskVariables)) ?? null) as Json,
      ...omitUndefined({ choices }),
      endS: this.toSeconds(event.time),
      outcome: event.type,
      ...omitUndefined({ uses: fieldsOf(event.value).$uses as RecordedOperation['uses'] }),
      ...(fieldsOf(event.value).$hasIdempotencyKey === true && { hasIdempotencyKey: true }),
    })
    // A later input may repeat a secret of this result.
    if (choices) this.masker.mask(event.value)
  }

  private toSeconds(time: number): number {
    return createPlanClock(this.start, this.idle)(time)
  }
}
