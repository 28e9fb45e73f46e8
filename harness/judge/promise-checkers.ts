/**
 * The checkers of a recorded history, for the promises that are no checker of their own, or that a data type has its
 * own checker for. Unlike a run, a history needs final reads only if the promise is about the final state.
 */
import type { Checker, InitialValues } from '../../checkers/core/checker.ts'
import { getOwnValue } from '../../checkers/core/maps.ts'
import type { Model, RegisterSettings } from '../../checkers/core/model.ts'
import { withRules } from '../../checkers/core/rule.ts'
import counter from '../../checkers/data-types/counter/index.ts'
import { createSetChecker } from '../../checkers/data-types/set/index.ts'
import { orderRulesByPromise } from '../../checkers/data-types/set/order.ts'
import { createTotalQueueChecker } from '../../checkers/data-types/total-queue/index.ts'
import { convergenceRules } from '../../checkers/rules/collections.ts'
import { unknownIfOnlyLate } from '../../checkers/shared/late-updates.ts'
import {
  type ConsistencyModel,
  implies,
  modelsWithoutRealTime,
  parseStalenessBound,
} from '../../checkers/shared/promises.ts'
import { linearizableWrites } from '../../checkers/strong-consistency/linearizable/writes.ts'
import { sequential } from '../../checkers/strong-consistency/sequential/index.ts'
import { boundedStaleness } from '../../checkers/weak-consistency/bounded-staleness/index.ts'
import { createEventualChecker } from '../../checkers/weak-consistency/eventual/index.ts'
import { createReadAfterWriteChecker } from '../../checkers/weak-consistency/read-after-write.ts'
import { withLevelFallback } from '../../checkers/weak-consistency/spectrum/at-level.ts'
import { unknownIfVacuous } from '../../checkers/weak-consistency/unknown-if-vacuous.ts'

type Checkers = Readonly<Record<string, Checker>>

/** What is checked: a model, or a checker that stands for a data type. */
export interface PromiseSubject {
  readonly name: string
  readonly model: Model | undefined
  readonly beginning: InitialValues
  /** How long an update may take to reach every replica. */
  readonly settleMs: number
}

/** Undefined if the data type cannot show exactly this promise. */
export const createPromiseCheckers = (promise: ConsistencyModel, subject: PromiseSubject): Checkers | undefined => {
  const { name, model, beginning, settleMs } = subject
  if (model?.registers !== undefined) return checkRegisters(promise, model, model.registers, settleMs)
  if (name === 'set') return checkSet(promise, subject)
  if (name === 'counter' && implies('eventual', promise)) {
    const check = counter.configurable.configure({ initial: 0, reads: 'final' }, beginning)
    return { counter: unknownIfOnlyLate(check, settleMs) }
  }
  const isQueue = ['queue', 'total-queue'].includes(name) && Object.keys(beginning).length === 0
  if (!isQueue || !(promise === 'exactly-once' || implies('eventual', promise))) return undefined
  return { [promise]: createTotalQueueChecker({ delivery: promise === 'exactly-once' ? promise : 'at-least-once' }) }
}

const checkRegisters = (
  promise: ConsistencyModel,
  model: Model,
  registers: RegisterSettings,
  settleMs: number,
): Checkers | undefined => {
  const withFallback = (name: string, check: Checker): Checker =>
    unknownIfVacuous(withLevelFallback(name, check, model), model)
  const converges = (order: 'realtime' | 'session'): Checker =>
    unknownIfOnlyLate(createEventualChecker({ order, registers }), settleMs)
  const bound = parseStalenessBound(promise)
  if (bound) return { 'bounded-staleness': withFallback('bounded-staleness', boundedStaleness(bound, model)) }
  if (promise === 'read-after-write') return { [promise]: createReadAfterWriteChecker(registers) }
  if (implies('eventual', promise)) return { eventual: converges('session') }
  // Without compare-and-sets, only the final state shows the order of the writes.
  const writes = { 'linearizable-writes': linearizableWrites(model), eventual: converges('realtime') }
  if (promise === 'linearizable-writes') return writes
  return promise === 'ordered-sequential'
    ? { sequential: withFallback('sequential', sequential(model) as Checker), ...writes }
    : undefined
}

const checkSet = (promise: ConsistencyModel, { beginning, settleMs }: PromiseSubject): Checkers | undefined => {
  if (promise === 'exactly-once' || implies('eventual', promise)) {
    const duplicates = implies('at-least-once', promise) ? 'allowed' : 'refused'
    const growing = createSetChecker({ beginning, duplicates })
    const removable = createEventualChecker({ order: 'any' })
    const isEmpty = Object.keys(beginning).length === 0
    const check: Checker = (history, limits) =>
      (isEmpty && history.fs.includes('remove') ? removable : growing)(history, limits)
    return { set: unknownIfOnlyLate(withRules([...growing.rules!, convergenceRules.resurrected], check), settleMs) }
  }
  if (promise === 'read-after-write') return { set: createSetChecker({ beginning, readAfterWrite: true }) }
  const order = getOwnValue(orderRulesByPromise, promise.replace(/^causal-(memory|convergence)$/, 'causal'))
  if (order === undefined) return undefined
  const ignoresLoss = modelsWithoutRealTime.includes(promise)
  return { [promise]: unknownIfOnlyLate(createSetChecker({ beginning, order, ignoresLoss }), settleMs) }
}
