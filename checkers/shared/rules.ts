/**
 * Defines checkers that state their rules directly on the operations of each key. They suit keys with few operations.
 */
import type { Anomaly, Checker } from '../core/checker.ts'
import { type Call, type History, INVOKE, type Key, NEMESIS, NONE } from '../core/history/history.ts'
import { appendTo } from '../core/maps.ts'
import { UnsupportedOperationError } from '../core/model.ts'
import { defineChecker, makeVerdict, unexpectedOperationError } from './define-checker.ts'
import { makeAnomaly } from './format.ts'
import type { ResourceMeter } from './limits.ts'
import { explainUnhealedFault, findLastFault } from './quiescence.ts'

/** One operation on a key, as the rules of `defineRuleChecker` see it. */
export interface KeyOperation<Value = unknown> {
  readonly f: string
  readonly process: number
  /** The completion's value if the operation is ok, otherwise the invocation's. */
  readonly value: Value
  readonly outcome: 'ok' | 'fail' | 'info'
  /** The positions of the invocation and the completion. `end` is infinite if the outcome is unknown. */
  readonly start: number
  readonly end: number
}

/** The value type of calls with this `f`. */
export type CallValue<C extends Call, F> = NonNullable<(C & { readonly f: F })['value']>

export interface RuleContext<C extends Call> {
  /** The successful reads and all other operations, each in invocation order. */
  readonly reads: readonly KeyOperation<CallValue<C, 'read'>>[]
  readonly updates: readonly KeyOperation<CallValue<C, Exclude<C['f'], 'read'>>>[]
  readonly meter: ResourceMeter
  /** Whether `a` completed before `b` was invoked, by at least `byMs`. */
  precedes(a: KeyOperation, b: KeyOperation, byMs?: number): boolean
  /** Whether `read` was invoked at least `graceMs` after both the completion of `since` and the last heal. */
  isOverdue(since: Pick<KeyOperation, 'end'>, read: KeyOperation, graceMs: number): boolean
  /** Describes an operation, such as "the read of process 3 at 1.204 s". */
  name(step: KeyOperation): string
  /** Reports an anomaly. Only the first of each type is kept. */
  report(type: string, summary: string, ...proof: readonly (KeyOperation | undefined)[]): void
  /** Counts a situation that tests a rule, under this name in the statistics. */
  count(stat: string, times: number | boolean): void
  /** Adds steps to the proof of the anomaly with this type, unless it has some. */
  explain(type: string, listSteps: () => readonly string[]): void
}

/** For each `f`: a description of the expected value, and a predicate that validates it. */
type Shapes<C extends Call> = Readonly<Record<C['f'], readonly [string, (value: never) => boolean]>>

/**
 * Defines a checker from a function that judges the operations of one key.
 * @param judge reports the key's anomalies, and returns a reason if the verdict for the key is unknown
 */
export const defineRuleChecker = <C extends Call>(
  name: string,
  shapes: Shapes<C>,
  judge: (history: RuleContext<C>) => string | undefined,
): Checker =>
  defineChecker(name, (history, meter) => {
    const { time } = history.columns
    const precedes = (end: number, b: KeyOperation, byMs: number): boolean =>
      end < b.start && (byMs === 0 || (history.timed && time[b.start]! - time[end]! >= byMs * 1e6))
    const healed = explainUnhealedFault(history) === undefined ? findLastFault(history) : Infinity
    const found = new Map<string, Anomaly>()
    const stats: Record<string, number> & { keys: number; reads: number } = { keys: 0, reads: 0 }
    let undecided: string | undefined
    for (const [key, steps] of readSteps(history, shapes, meter)) {
      const prefix = key === undefined ? '' : `key ${key}: `
      const reads = steps.filter(({ f }) => f === 'read')
      const reason = judge({
        meter,
        reads,
        updates: steps.filter(({ f }) => f !== 'read'),
        precedes: (a, b, byMs = 0) => precedes(a.end, b, byMs),
        isOverdue: (since, read, graceMs) => precedes(Math.max(since.end, healed), read, graceMs),
        name: ({ f, process, start }) => `the ${f} of process ${process} at ${history.moment(start)}`,
        report: (type, summary, ...proof) => {
          const positions = proof.flatMap((step) => step?.start ?? [])
          if (!found.has(type)) found.set(type, makeAnomaly(history, type, prefix + summary, positions))
        },
        count: (stat, times) => {
          stats[stat] = (stats[stat] ?? 0) + Number(times)
        },
        explain: (type, listSteps) => {
          const anomaly = found.get(type)
          if (anomaly && !anomaly.reasoning) found.set(type, { ...anomaly, reasoning: listSteps() })
        },
      })
      undecided ??= reason && prefix + reason
      stats.keys++
      stats.reads += reads.length
    }
    return makeVerdict([...found.values()], [undecided], stats, stats.reads === 0 ? 'nothing was read' : undefined)
  })

const readSteps = (history: History, shapes: Shapes<Call>, meter: ResourceMeter) => {
  const { type, process, partner } = history.columns
  const byKey = new Map<Key | undefined, KeyOperation<never>[]>()
  for (let start = 0; start < history.length; start++) {
    meter.step()
    if (type[start] !== INVOKE || process[start] === NEMESIS) continue
    const { invoke, completion, outcome } = history.operation(start)
    const { f, key, index } = invoke
    if (!Object.hasOwn(shapes, f)) throw unexpectedOperationError(history, start, Object.keys(shapes).join(' or '))
    if (f === 'read' && outcome !== 'ok') continue
    const value = ((outcome === 'ok' ? completion!.value : undefined) ?? invoke.value) as never
    const [expected, fits] = shapes[f]!
    if (value === null || value === undefined || !fits(value))
      throw new UnsupportedOperationError(`operation ${index}: the value of this ${f} must be ${expected}`)
    const end = outcome === 'info' || partner[start] === NONE ? Infinity : partner[start]!
    appendTo(byKey, key, { f, process: process[start]!, value, outcome, start, end })
    meter.bytes += 100
  }
  return byKey
}

/** The default time that work may continue after the last fault, in ms. */
export const GRACE_MS = 5000
