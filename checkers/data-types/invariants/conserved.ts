/** The invariant that a total is conserved. It is Jepsen's bank test, so the `bank` checker judges it. */
import type { Checker } from '../../core/checker.ts'
import type { Operation } from '../../core/history/history.ts'
import { NotInModel } from '../../core/model.ts'
import { runWithinLimits } from '../../shared/limits.ts'
import { createBankChecker } from '../bank/index.ts'
import { asInvariant, listOperations, quoteValue, rewriteHistory } from './calls.ts'
import {
  ANSWERS_AFTER_ACTION,
  countAnswersAfterAction,
  type InvariantContext,
  listAnswers,
} from './conditions.ts'

/** SQL drivers return sums and decimals as text. */
const toAmount = (value: unknown): number | undefined => {
  if (typeof value === 'number') return value
  return typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value) ? Number(value) : undefined
}

const readAmounts = ({ completion }: Operation): readonly number[] | undefined => {
  const { value } = completion!
  const parts = typeof value === 'object' && value !== null ? Object.values(value) : [value]
  const amounts = parts.map(toAmount)
  return amounts.every((amount) => amount !== undefined) ? amounts : undefined
}

/** @param source the query or the action that returns the total, or its parts as a list or by name */
export const createConservedChecker = (
  { name, actions }: InvariantContext,
  source: string,
  total: number,
): Checker =>
  asInvariant(name, ANSWERS_AFTER_ACTION, (history, limits) =>
    runWithinLimits(`"${name}"`, () => {
      const answers = listAnswers(history, source)
      const reads = answers.flatMap((original) => {
        const result = readAmounts(original)
        return result === undefined ? [] : [{ original, f: 'read', value: null, result }]
      })
      const verdict = createBankChecker({ total, negative: 'allowed' })(
        rewriteHistory(reads),
        limits,
      )
      const odd = answers.find((answer) => readAmounts(answer) === undefined)
      if (odd !== undefined && verdict.valid !== false)
        throw new NotInModel(
          `the answer was ${quoteValue(odd.completion!.value)}, expected a number, or numbers in a list or an object`,
        )
      const tested = countAnswersAfterAction(answers, listOperations(history, actions))
      return { ...verdict, stats: { ...verdict.stats, tested } }
    }),
  )
