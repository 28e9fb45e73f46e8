/** Converts a test's recording into the history that checkers read. */

import { type EventInput, type History, HistoryBuilder, HistoryError } from '../../../checkers/core/history/history.ts'
import { fieldsOf, toRecordable, UncomparableValue } from '../../../checkers/core/js-values.ts'
import { UsageError } from '../../base/errors.ts'
import type { RecordedCall, RecordedEvent, Recorder } from './recorder.ts'

/**
 * An event in Jepsen's terms. `ok` happened, `fail` did not, and `info` may have. Events are listed in real-time order.
 */
export interface HistoryEvent extends RecordedCall {
  readonly type: 'invoke' | 'ok' | 'fail' | 'info'
  readonly process: number | 'nemesis'
  /** The time of the event, in nanoseconds. */
  readonly time?: number
  readonly error?: string
}

/** A recorder, or events that were recorded in another way. */
export type Recording = Recorder | readonly HistoryEvent[]

/**
 * How calls without a client become processes. `shared` uses as few as possible, which makes reports compact, but
 * suggests sessions that did not exist. `single` gives each call its own. `refused` rejects such calls, for checks that
 * depend on sessions.
 */
export type AnonymousCallPolicy = 'shared' | 'single' | { readonly refused: string }

/** Converts a recorder or a list of events to a `History`. @throws UsageError if the recording is malformed */
export const readHistory = (recording: Recording, anonymous: AnonymousCallPolicy): History => {
  if (typeof (recording as Partial<Recorder> | undefined)?.events === 'function')
    return buildHistory(assignProcesses((recording as Recorder).events(), anonymous))
  if (Array.isArray(recording)) return buildHistory(recording)
  throw new UsageError('history: expected a recorder, or a list of events')
}

const EVENT_MEMBERS = ['type', 'process', 'f', 'key', 'value', 'time', 'index', 'node', 'servedBy', 'error']

const buildHistory = (events: readonly HistoryEvent[]): History => {
  const builder = new HistoryBuilder()
  events.forEach((event, at) => {
    try {
      const { f, process } = fieldsOf(event)
      const isProcess = process === 'nemesis' || (Number.isInteger(process) && Number(process) >= 0)
      if (typeof f !== 'string' || !isProcess)
        throw new HistoryError('expected { type, process, f, value }, where process is a number')
      const unknown = Object.keys(event).find((name) => !EVENT_MEMBERS.includes(name))
      if (unknown !== undefined)
        throw new HistoryError(`unknown member ${unknown}; a result is the value of its completion`)
      builder.add({ ...event, value: toRecordable(event.value) } satisfies EventInput)
    } catch (error) {
      if (!(error instanceof HistoryError || error instanceof UncomparableValue)) throw error
      throw new UsageError(`event ${at}: ${error.message}`)
    }
  })
  return builder.build()
}

const assignProcesses = (events: readonly RecordedEvent[], anonymous: AnonymousCallPolicy): readonly HistoryEvent[] => {
  let next = events.reduce((most, { process = -1 }) => Math.max(most, process), -1) + 1
  const idle: number[] = []
  const byCall = new Map<number, number>()
  return events.map(({ call, ...event }) => {
    if (event.process !== undefined) return { ...event, process: event.process }
    if (typeof anonymous === 'object')
      throw new UsageError(
        `${anonymous.refused} judges the calls of each client, but no client called ${event.f}: record it through history.client()`,
      )
    if (event.type === 'invoke') byCall.set(call, idle.pop() ?? next++)
    const process = byCall.get(call)!
    if (anonymous === 'shared' && (event.type === 'ok' || event.type === 'fail')) idle.push(process)
    return { ...event, process }
  })
}
