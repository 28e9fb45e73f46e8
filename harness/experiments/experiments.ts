/**
 * An experiment learns a fact by executing other runs: the same run without a fault, the same calls one at a time. It
 * is a generator that only asks for runs and concludes from them. One loop executes them, and keeps the answers.
 */
import { backendTraits } from '../../results/contracts/backends.ts'
import { isLimitOfBackend, outcomeOfReason } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { computeDigest } from '../base/digest.ts'

interface Question<Result, Answer = unknown> {
  readonly run: RunRecord
  /** Names the run for the user. One purpose has one way to read a result. */
  readonly purpose: string
  /** All that the answer depends on; absent: the run's plan. */
  readonly key?: unknown
  /** The answer is kept, and the result is not. */
  read(result: Result): Answer
}

export type Experiment<Result, Conclusion> = Generator<Question<Result>, Conclusion, unknown>

type Execute<Result> = (run: RunRecord, purpose: string) => Promise<Result>

/** The smallest experiment, of which the others are made with `yield*`. */
export function* ask<Result, Answer>(question: Question<Result, Answer>): Experiment<Result, Answer> {
  return (yield question) as Answer
}

/** Two executions of one plan differ in these fields. */
export const toPlan = (run: RunRecord): object => ({ ...run, id: '', startedAt: '', clockOrigin: '', command: '' })

/** A failure says nothing about the run, so the next question executes it again. */
const isConclusive = ({ reasons }: VerdictRecord): boolean =>
  !reasons.some((one) => isLimitOfBackend(one) || ['error', 'interrupted'].includes(outcomeOfReason(one)))

export class Experiments<Result extends { readonly verdict: VerdictRecord }> {
  private readonly answers = new Map<string, unknown>()

  async conduct<Conclusion>(experiment: Experiment<Result, Conclusion>, execute: Execute<Result>): Promise<Conclusion> {
    let next = experiment.next()
    while (!next.done) next = experiment.next(await this.answer(next.value, execute))
    return next.value
  }

  private async answer({ run, purpose, key, read }: Question<Result>, execute: Execute<Result>): Promise<unknown> {
    const digest = computeDigest(JSON.stringify([purpose, key ?? toPlan(run)]))
    if (this.answers.has(digest)) return this.answers.get(digest)
    const result = await execute(run, purpose)
    const answer = read(result)
    if (isConclusive(result.verdict) && backendTraits[run.backend].isDeterministic) this.answers.set(digest, answer)
    return answer
  }
}
