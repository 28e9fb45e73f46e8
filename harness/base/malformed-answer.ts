/** The error for an answer of the wrong form. It is apart from `errors.ts`, so that nodes need no code for secrets. */
import { recognizeCopies } from './errors.ts'
import { maskSecrets } from './secrets.ts'

/**
 * Thrown by a client if the system answered with something that no client wrote, or in the wrong form: text in a
 * register of integers, for example. The run then has the anomaly `malformed-answer`. An error status or a broken
 * connection is an ordinary error. The operation is indeterminate, unless this is the `cause` of a `DefiniteError`.
 * @example throw new MalformedAnswer(body, 'a list of integers')
 */
export class MalformedAnswer extends Error {
  override readonly name = 'MalformedAnswer'

  constructor(answer: unknown, expected: string) {
    super(`${quoteAnswer(answer)}, expected ${expected}`)
  }
}

recognizeCopies('MalformedAnswer', MalformedAnswer)

const QUOTED_ANSWER = 160

const quoteAnswer = (answer: unknown): string => {
  // NaN, infinities and BigInts become strings, because `JSON.stringify` would write null for them or throw.
  const json =
    JSON.stringify(answer, (_, value) =>
      typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value)) ? String(value) : value,
    ) ?? 'nothing'
  // Mask before truncating, because a truncated secret would no longer be recognized.
  const text = maskSecrets(json)
  const half = QUOTED_ANSWER / 2
  return text.length <= QUOTED_ANSWER ? text : `${text.slice(0, half)}…${text.slice(-half)}`
}
