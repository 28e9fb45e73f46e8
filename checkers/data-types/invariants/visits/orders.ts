/** Reads a visit from a history, and lists the orders of its calls that could explain it. */

import type { History, Operation } from '../../../core/history/history.ts'
import { fieldsOf, formatValue } from '../../../core/js-values.ts'
import { readEarlierWrites, readStepStatus } from '../../../core/operation-errors.ts'
import { findPhaseStart } from '../../../run/phases.ts'
import { listOperations } from '../calls.ts'

/** The result of a step or a read. */
export interface Answer {
  /** That of HTTP, or a word such as `refused`. A call of a driver that succeeds has none. */
  readonly status?: number | string
  readonly body?: unknown
  /** The earlier steps whose results it has used. */
  readonly $uses?: readonly string[]
  readonly $hasIdempotencyKey?: true
  /** How many writes were acknowledged before its last one. */
  readonly $earlierWrites?: number
}

/** The status of a step or a read that needs the result of a step which has none. */
export const NOT_SENT = 'not sent'
export const NO_ANSWER = 'no answer'

/**
 * The input of a step. A step gets the results and the cookies of the first success of each earlier step. A reference
 * must send the same requests as the run that it explains, so it hides what that run did not know.
 */
export type StepInput = {
  /** The earlier steps that had not yet succeeded. */
  readonly without?: readonly string[]
  /** Set if nobody gets its result. */
  readonly isUnheard?: true
  /** Replaces its idempotency key: by that of the step's other calls, or by one that they do not have. */
  readonly key?: 'same' | 'new'
  /** Begins or resumes the call with this `id`, and holds it when `until` of its writes are done (`parts.ts`). */
  readonly part?: { readonly id: number; readonly until?: number }
} | null

export interface SerialCall {
  readonly f: string
  readonly node: string
  readonly value: StepInput
}

/** What the clients of a run have seen. */
export interface View {
  /** One for each call, in the order of their starts. */
  readonly answers: readonly (Answer & { readonly isOk: boolean })[]
  /** The final reads by their names. */
  readonly reads: Readonly<Record<string, Answer>>
  /** For a run that has gone on reading: the first reads and each change of them, and how long that was; s. */
  readonly late?: readonly LateReads[]
  readonly watchedS?: number
}

export interface LateReads {
  /** The time since the first reads. */
  readonly afterS: number
  readonly reads: View['reads']
}

export interface VisitNames {
  /** The operation that makes all reads. */
  readonly name: string
  readonly steps: readonly string[]
}

export interface VisitSettings extends VisitNames {
  readonly ignore: readonly string[]
  /** The text of the option `settle`, for reports. */
  readonly settle?: string
}

export const readAnswer = ({ outcome, completion }: Operation): View['answers'][number] => {
  const { error = '', value } = completion ?? {}
  const $earlierWrites = readEarlierWrites(error)
  // A success whose body has broken off is no answer.
  if (outcome === 'info' || error !== '')
    return { isOk: false, status: readStepStatus(error) || NO_ANSWER, ...($earlierWrites > 0 && { $earlierWrites }) }
  const { $uses: _, $hasIdempotencyKey, ...answer }: Answer = fieldsOf(value)
  return { isOk: outcome === 'ok', ...answer }
}

/** Undefined if the run has ended before its final reads. */
export const readView = (history: History, { name, steps }: VisitNames): View | undefined => {
  if (findPhaseStart(history, 'end') === undefined) return undefined
  const begun = findPhaseStart(history, 'final')!
  const final = listOperations(history, [name]).filter(
    ({ invoke, outcome }) => invoke.time >= begun && outcome === 'ok',
  )
  return { answers: listOperations(history, steps).map(readAnswer), reads: mergeReads(final) }
}

const mergeReads = (calls: readonly Operation[]): View['reads'] => {
  const reads = calls.flatMap(({ invoke: { value: replica }, completion }) =>
    Object.entries(fieldsOf(completion!.value)).map(([read, answer]) => [
      replica ? `${replica}:${read}` : read,
      answer,
    ]),
  )
  return Object.fromEntries(reads)
}

/** For a run that has read in rounds, once at each replica. */
export const readLateReads = (history: History, { name }: VisitNames): Pick<View, 'late' | 'watchedS'> => {
  const begun = findPhaseStart(history, 'final')!
  const calls = listOperations(history, [name]).filter(({ invoke }) => invoke.time >= begun)
  const replicas = new Set(calls.map(({ invoke }) => invoke.value)).size
  const late: LateReads[] = []
  let afterS = 0
  for (let from = 0; from < calls.length; from += replicas) {
    const reads = mergeReads(calls.slice(from, from + replicas).filter(({ outcome }) => outcome === 'ok'))
    afterS = (calls[from]!.invoke.time - calls[0]!.invoke.time) / 1e9
    if (formatValue(reads) !== formatValue(late.at(-1)?.reads)) late.push({ afterS, reads })
  }
  return { late, watchedS: afterS }
}

export const readPart = ({ invoke }: Operation): NonNullable<StepInput>['part'] => (invoke.value as StepInput)?.part

const isEarlierPart = (one: Operation, other: Operation): boolean =>
  one.invoke.index === other.invoke.index && (readPart(one)?.until ?? Infinity) < (readPart(other)?.until ?? Infinity)

export const endsBefore = (one: Operation, other: Operation): boolean =>
  (one.completion?.index ?? Infinity) < other.invoke.index

/**
 * Yields the orders that keep the real-time order. They may leave out each call that has not succeeded, and a call
 * with an unknown outcome may act at any later time.
 */
export function* listOrders(calls: readonly Operation[]): Generator<readonly Operation[]> {
  const mustPrecede = (one: Operation, other: Operation) =>
    isEarlierPart(one, other) || (one.outcome !== 'info' && endsBefore(one, other))
  // A call that succeeds has usually won the race, so such orders come first.
  for (const next of calls.toSorted((a, b) => Number(b.outcome === 'ok') - Number(a.outcome === 'ok'))) {
    if (calls.some((one) => one.outcome === 'ok' && mustPrecede(one, next))) continue
    for (const rest of listOrders(calls.filter((one) => one !== next && !mustPrecede(one, next)))) yield [next, ...rest]
  }
  if (calls.every(({ outcome }) => outcome !== 'ok')) yield []
}

export const toSerialCalls = (order: readonly Operation[], steps: readonly string[]): readonly SerialCall[] => {
  const successes = order.filter(({ outcome }) => outcome === 'ok')
  const byEnd = successes.toSorted((a, b) => a.completion!.index - b.completion!.index)
  const heard = successes.filter((call) => call === byEnd.find(({ invoke }) => invoke.f === call.invoke.f))
  return order.map((call, nth) => {
    const { f, node = '' } = call.invoke
    const earlier = heard.filter((one) => order.indexOf(one) < nth)
    const late = earlier.filter((one) => !endsBefore(one, call) && steps.indexOf(one.invoke.f) < steps.indexOf(f))
    const isUnheard = !heard.includes(call) && earlier.every(({ invoke }) => invoke.f !== f)
    const value = { ...(late[0] && { without: late.map(({ invoke }) => invoke.f) }), ...(isUnheard && { isUnheard }) }
    const { key, part } = (call.invoke.value as StepInput) ?? {}
    const input = { ...value, ...(key && { key }), ...(part && { part }) }
    return { f, node, value: Object.keys(input).length > 0 ? input : null }
  })
}
