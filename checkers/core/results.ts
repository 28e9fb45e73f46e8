/**
 * Validates the completion values of updates. Tools record different things there: the new value, the previous value, a
 * version. Guessing would cause false violations, and ignoring the value would hide real ones. So any value other than
 * a plain acknowledgement is rejected.
 */
import { type History, NEMESIS, OK } from './history/history.ts'
import { primitive, type RecordedOperation, show, UnsupportedOperationError } from './model.ts'

/** Whether the result of an update is a plain acknowledgement: absent, the argument, true or "ok". */
export const isAcknowledgement = (value: unknown, result: unknown): boolean =>
  result === undefined ||
  result === null ||
  primitive(result) === primitive(value) ||
  (result === true && value !== false) ||
  (typeof result === 'string' && result.toLowerCase() === 'ok')

/**
 * Like `isAcknowledgement`, but a compare-and-set may also report that it saw the expected value: `[from, to, from]`.
 */
export const isCasAcknowledgement = (pair: readonly unknown[], result: unknown): boolean =>
  isAcknowledgement(pair, result) || primitive(result) === primitive([pair[0], pair[1], pair[0]])

export const describeUnexpectedResult = (f: string, value: unknown, result: unknown): string =>
  `${f} of ${show(primitive(value))} completed with ${show(primitive(result))}: expected the value of the invocation, or none`

/** @throws UnsupportedOperationError if an update succeeded with a result that the model would ignore */
export const requireAcknowledgement = ({ f, outcome, value, result }: RecordedOperation): void => {
  if (outcome === 'ok' && !isAcknowledgement(value, result))
    throw new UnsupportedOperationError(describeUnexpectedResult(f, value, result))
}

/**
 * Like `requireAcknowledgement`, for every operation of a history whose `f` is in `names`. O(n).
 * @param isUnderstood accepts additional results
 * @throws UnsupportedOperationError
 */
export const requireAcknowledgements = (
  history: History,
  names: readonly string[],
  isUnderstood?: (f: string, result: unknown) => boolean,
): void => {
  const { type, process, f, partner, value, index } = history.columns
  const isUpdate = history.fs.map((name) => names.includes(name))
  for (let end = 0; end < history.length; end++) {
    if (type[end] !== OK || !isUpdate[f[end]!] || process[end] === NEMESIS) continue
    const start = partner[end]!
    if (value.isPlainlyEqual(start, end)) continue
    const [name, given, result] = [history.fs[f[end]!]!, value.at(start), value.at(end)]
    if (isUnderstood?.(name, result)) continue
    const isCas = name === 'cas' && Array.isArray(given)
    if (isCas ? isCasAcknowledgement(given, result) : isAcknowledgement(given, result)) continue
    throw new UnsupportedOperationError(`operation ${index[start]}: ${describeUnexpectedResult(name, given, result)}`)
  }
}

/**
 * Returns the error message for a delete that has an argument. Models reject it, because it may be a key or a
 * condition.
 */
export const describeDeleteArgument = (value: unknown): string =>
  `delete of ${show(primitive(value))}: expected no value`

/**
 * Returns the error message for a compare-and-set whose value is no pair. A further item is often a key, and must not
 * be dropped.
 */
export const describeMalformedCas = (value: unknown): string => {
  const hint = Array.isArray(value) && value.length === 3 ? ', or [key [from to]] with a key' : ''
  return `cas of ${JSON.stringify(value) ?? 'nothing'}: expected [from, to]${hint}`
}
