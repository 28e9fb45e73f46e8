/** Classifies what a client returns or throws as ok, fail or info. This is the only place that does so. */
import type { Call } from '../../checkers/core/history/history.ts'
import { codedMessageOf, DefiniteError, NotSent, Refused } from '../base/errors.ts'
import { MalformedAnswer } from '../base/malformed-answer.ts'
import type { ShapeCheck } from './shapes.ts'

export interface Outcome {
  readonly type: 'ok' | 'fail' | 'info'
  /** The observed value; absent: the call's own value. */
  readonly value?: unknown
  readonly error?: string
  /** What was wrong with the answer, if it was malformed. */
  readonly malformed?: string | undefined
  /** Set if the error says nothing about the client. */
  readonly keepsClient?: boolean
}

interface Rules {
  /** Operations (`f`) without side effects. */
  readonly safe: ReadonlySet<string>
  readonly checkShape?: ShapeCheck | undefined
}

/**
 * Classifies a value that the system returned, after checking its form. `type` is `fail` if the value came with a
 * refusal.
 */
export const outcomeOfAnswer = (rules: Rules, call: Call, type: 'ok' | 'fail', value: unknown): Outcome => {
  const expected = rules.checkShape?.(call, value === undefined ? call.value : value)
  if (expected === undefined) return { type, value }
  return outcomeOfError(rules, call, new MalformedAnswer(value, expected))
}

export const outcomeOfError = (rules: Rules, call: Call, error: unknown): Outcome => {
  if (error instanceof Refused) return outcomeOfAnswer(rules, call, 'fail', error.value)
  if (error instanceof NotSent) return { type: 'fail', error: `not sent: ${error.message}`, keepsClient: true }
  const outcome: Outcome =
    error instanceof DefiniteError
      ? { type: 'fail', error: error.message }
      : indeterminateOutcome(rules, call, codedMessageOf(error))
  const malformed = findMalformedAnswer(error)
  return malformed === undefined ? outcome : { ...outcome, malformed: malformed.message }
}

export const indeterminateOutcome = ({ safe }: Rules, call: Call, error: string): Outcome => ({
  type: safe.has(call.f) ? 'fail' : 'info',
  error,
})

/** How far to follow an error's chain of causes. The limit is needed because the chain may be cyclic. */
const MAX_CAUSE_DEPTH = 8

/**
 * Finds a `MalformedAnswer` in an error or its causes. A client may wrap it, for example to report that the transaction
 * was rolled back.
 */
const findMalformedAnswer = (error: unknown): MalformedAnswer | undefined => {
  let cause = error
  for (let depth = 0; depth < MAX_CAUSE_DEPTH && cause instanceof Error; depth++) {
    if (cause instanceof MalformedAnswer) return cause
    cause = cause.cause
  }
  return undefined
}
