/** The invariant that a total is conserved. It is Jepsen's bank test, so the `bank` checker judges it. */

import { compareAmounts } from '../../core/cause.ts'
import type { Checker } from '../../core/checker.ts'
import type { Operation } from '../../core/history/history.ts'
import { UnexpectedAnswerError } from '../../core/model.ts'
import { formatTime } from '../../shared/format.ts'
import { runWithinLimits } from '../../shared/limits.ts'
import { sumBalances } from '../bank/accounts.ts'
import { createBankChecker } from '../bank/index.ts'
import { asInvariant, listOperations, quoteValue, rewriteHistory } from './calls.ts'
import {
  ANSWERS_AFTER_ACTION,
  countAnswersAfterAction,
  type InvariantContext,
  listSuccessfulCalls,
  proveFirstWrong,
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
export const createConservedChecker = (context: InvariantContext, source: string, total: number): Checker =>
  asInvariant(context.name, ANSWERS_AFTER_ACTION, (history, limits) =>
    runWithinLimits(`"${context.name}"`, () => {
      const answers = listSuccessfulCalls(history, source)
      const reads = answers.flatMap((original) => {
        const result = readAmounts(original)
        return result === undefined ? [] : [{ original, f: 'read', value: null, result }]
      })
      const check = (some: typeof reads) =>
        createBankChecker({ total, negative: 'allowed' })(rewriteHistory(some), limits)
      const verdict = check(reads)
      const stats = {
        ...verdict.stats,
        tested: countAnswersAfterAction(answers, listOperations(history, context.actions)),
      }
      // The bank checker reports the worst read, but the first one is nearest to the cause.
      const first = verdict.valid === false ? reads.find((read) => check([read]).valid === false) : undefined
      if (first !== undefined) {
        const { original, result } = first
        const found = `the total was ${sumBalances(result)} instead of ${total}`
        const count = `${verdict.stats?.['wrong-total']} of ${reads.length} answers were wrong`
        const summary = `at ${formatTime(original.invoke.time)}, ${found}: ${quoteValue(original.completion!.value)} (${count})`
        const ops = proveFirstWrong(history, context, answers, original)
        const cause = { fields: [{ path: 'total', amount: compareAmounts(sumBalances(result), total) }] }
        return { valid: false, anomalies: [{ type: 'wrong-total', summary, ops, cause }], stats }
      }
      const odd = answers.find((answer) => readAmounts(answer) === undefined)
      if (odd === undefined) return { ...verdict, stats }
      throw new UnexpectedAnswerError(
        `the answer was ${quoteValue(odd.completion!.value)}, expected a number, or numbers in a list or an object`,
      )
    }),
  )
