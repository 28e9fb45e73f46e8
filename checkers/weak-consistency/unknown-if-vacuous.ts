/**
 * Guards against vacuous passes. A history without successful reads satisfies every consistency level, so it is
 * reported as unknown rather than valid.
 */
import type { Checker } from '../core/checker.ts'
import { type History, INFO, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import type { Model } from '../core/model.ts'
import { explainNoSuccess } from '../run/stats.ts'
import { getRecordedOperation, readOperation } from '../shared/part.ts'

/** Makes a checker answer `unknown` instead of valid if no operation in the history observed the state. */
export const unknownIfVacuous = (check: Checker, model: Model): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== true || observesState(history, model)) return verdict
    const reason = explainNoSuccess(history) ?? 'no operation completed that shows what was there'
    return { ...verdict, valid: 'unknown', reason, code: 'vacuous' }
  }, check)

/** Whether some operation's result could have revealed a violation. Stops at the first such operation. */
const observesState = (history: History, model: Model): boolean => {
  const { type, process, partner } = history.columns
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    if (partner[position] === NONE || type[partner[position]!] === INFO) continue
    const op = readOperation(history, model, position)
    if (op !== undefined && constrainsState(history, model, position, op)) return true
  }
  return false
}

/**
 * Whether a completed operation could reveal a violation. It can if it returns information about the state, or if it is
 * legal only in some states.
 */
const constrainsState = (history: History, model: Model, position: number, op: unknown): boolean => {
  if (model.pure(op)) return true
  const silent = {
    ...getRecordedOperation(history, position),
    outcome: 'info',
    result: undefined,
  } as const
  const unanswered = model.operation(silent)
  if (unanswered === undefined || model.opKey(unanswered) !== model.opKey(op)) return true
  const once = model.step(model.init, op)
  return once === undefined || model.step(once, op) === undefined
}
