/**
 * Describes a violation by the longest legal order, the operation that cannot follow it, and what the model expects
 * there.
 */
import type { Anomaly, Limits } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { findLongestOrder } from './longest-prefix.ts'
import { MAX_OPERATIONS_SHOWN, OperationFormatter } from './operation-formatter.ts'
import type { SearchProblem } from './problem.ts'

type Explanation = Pick<Anomaly, 'summary' | 'reasoning'>

/**
 * Explains a violation by the first operation that the model rejects. The model must have `describeExpected`.
 * @throws LimitExceededError
 */
export const explainRejectedStep = <S, O>(
  history: History,
  proof: SearchProblem<S, O>,
  limits: Limits,
): Explanation => {
  const { order, stuck } = findLongestOrder(proof, limits)
  return new StepExplainer(history, proof.part, proof.model).explain(order, stuck)
}

class StepExplainer<S, O> extends OperationFormatter<S, O> {
  explain(order: readonly number[], stuck: number): Explanation {
    const { model, proof } = this
    const state = order.reduce((before, op) => model.step(before, proof.ops[op]!)!, model.init)
    const expected = model.describeExpected!(state, proof.ops[stuck]!)
    const key = proof.key === undefined ? '' : `key ${proof.key}: `
    const summary = `${key}${this.describeWithTimes(stuck)}, but ${expected}`
    if (proof.ops.length === 1) return { summary }
    const hidden = order.length - MAX_OPERATIONS_SHOWN
    const ordered = new Set(order)
    const others = [...proof.ops.keys()].filter((op) => op !== stuck && !ordered.has(op))
    const list = (title: string, ops: readonly number[]): string[] =>
      ops.length === 0 ? [] : [title, ...ops.map((op) => `  ${this.describeWithTimes(op)}`)]
    const reasoning = [
      ...list(
        `this order leads to that state${hidden > 0 ? `, after ${hidden} earlier operations` : ''}:`,
        order.slice(-MAX_OPERATIONS_SHOWN),
      ),
      ...list('these operations do not help:', others.slice(0, MAX_OPERATIONS_SHOWN)),
      `no other order of the ${proof.ops.length} operations is legal either`,
    ]
    return { summary, reasoning }
  }
}
