/** Tells an answer of the system from an error. */
import { FAIL, type History, NO_REASON_GIVEN, NONE, OK } from '../core/history/history.ts'

/** Whether the operation invoked at `position` was answered: it completed ok, or it failed without an error. */
export const isAnswered = (history: History, position: number): boolean => {
  const { type, partner } = history.columns
  const completion = partner[position]!
  if (completion === NONE) return false
  if (type[completion] === OK) return true
  return type[completion] === FAIL && [undefined, NO_REASON_GIVEN].includes(history.error(completion))
}
