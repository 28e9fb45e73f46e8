/**
 * Predicates on the values in a history. They tell apart workloads with the same operation names. A set and a counter
 * both have `add` and `read`, and some reads return a version beside the value, or everything ever written. Checked as
 * a register, such a history would show false violations.
 */
import { NULL_CODE } from '../../checkers/core/history/elements.ts'
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../checkers/core/history/history.ts'
import { SCALAR } from '../../checkers/core/history/micro-operations.ts'
import { TRANSACTION } from '../../checkers/core/history/values.ts'
import { type Primitive, primitive } from '../../checkers/core/model.ts'
import { readLockOperation } from '../../checkers/models/locks/operations.ts'
import { getRecordedOperation } from '../../checkers/shared/part.ts'

/** Values of operations with these names: their arguments (`INVOKE`) or their results (`OK`). */
function* valuesOf(
  { columns, fs, length }: History,
  names: readonly string[],
  at: typeof INVOKE | typeof OK,
): Generator<unknown, void, undefined> {
  const { f, process, type, value } = columns
  const wanted = fs.map((name) => names.includes(name))
  for (let position = 0; position < length; position++)
    if (wanted[f[position]!] && type[position] === at && process[position] !== NEMESIS) yield value.at(position) ?? null
}

/** Whether the arguments of these operations all pass a test. */
export const everyArgumentMatches = (
  history: History,
  names: readonly string[],
  test: (value: unknown) => boolean,
): boolean => valuesOf(history, names, INVOKE).every((value) => test(value))

/** Whether the results of these operations are all null or pass a test. */
export const everyResultMatches = (
  history: History,
  names: readonly string[],
  test: (value: unknown) => boolean,
): boolean => valuesOf(history, names, OK).every((value) => value === null || test(value))

/**
 * Returns a predicate for values that may have been written. A scalar only needs the right type, since a store may
 * corrupt values. A list or map must be equal, except that its keys may have become strings.
 */
const oneOf = (put: Iterable<unknown>): ((value: unknown) => boolean) => {
  const known = new Set(Iterator.from(put).map(kindOf))
  return (value) => value === null || known.has(kindOf(value))
}

const kindOf = (value: unknown): Primitive =>
  typeof value === 'object' ? String(primitive(value)).replaceAll('\\"', '') : typeof value

/** Whether these operations return single values that other operations have written. */
export const returnsWrittenValues = (history: History, names: readonly string[], put: readonly string[]): boolean =>
  everyResultMatches(history, names, oneOf(valuesOf(history, put, INVOKE)))

/** Whether reads return lists of values that other operations have written. */
export const readsListWrittenValues = (history: History, put: string): boolean => {
  const isElement = oneOf(valuesOf(history, [put], INVOKE))
  // Only the first few elements of each read are tested, because reads of a large set are long.
  return everyResultMatches(
    history,
    ['read'],
    (read) => Array.isArray(read) && read.slice(0, SAMPLED_ELEMENTS).every(isElement),
  )
}

const SAMPLED_ELEMENTS = 8

/** Whether some read contains the same value twice, as when several rows all hold the last write. */
export const repeatsValues = (history: History): boolean =>
  !everyResultMatches(
    history,
    ['read'],
    (read) => !Array.isArray(read) || new Set(read.map(primitive)).size === read.length,
  )

/** Whether reads have no arguments and return a single value that was written. */
export const isRegister = (history: History): boolean =>
  !hasReadArguments(history) && everyResultMatches(history, ['read'], oneOf(writtenIn(history)))

/**
 * Whether reads have an argument, such as a key or a value to look up: the invocation has a value that differs from the
 * result. Some tools also copy the result into the invocation, which does not count.
 */
const hasReadArguments = ({ columns, fs, length }: History): boolean => {
  const { f, process, type, partner, value } = columns
  const read = fs.indexOf('read')
  for (let position = 0; position < length; position++) {
    if (f[position] !== read || type[position] !== INVOKE || process[position] === NEMESIS) continue
    const asked = primitive(value.at(position))
    const completion = partner[position]!
    if (asked === null) continue
    if (completion === NONE || type[completion] !== OK) return true
    if (primitive(value.at(completion)) !== asked) return true
  }
  return false
}

/**
 * Whether acquires return fencing tokens or leases, which a mutex does not have; `unordered` if a token is a string.
 */
export const findLockTokens = (history: History): 'ordered' | 'unordered' | undefined => {
  const { f, process, type } = history.columns
  const acquire = history.fs.indexOf('acquire')
  let found: 'ordered' | undefined
  for (let position = 0; position < history.length; position++) {
    if (f[position] !== acquire || type[position] !== INVOKE || process[position] === NEMESIS) continue
    const recorded = getRecordedOperation(history, position)
    const op = readLockOperation(recorded)
    if (op?.f !== 'acquire') continue
    // A bare string result does not count as a token, because it may be the name of the lock or of its holder.
    if (typeof op.token === 'string') {
      if (typeof recorded.result === 'object') return 'unordered'
    } else if (op.token !== undefined || op.until < Number.POSITIVE_INFINITY) found = 'ordered'
  }
  return found
}

function* writtenIn(history: History): Generator<unknown, void, undefined> {
  yield* valuesOf(history, ['write'], INVOKE)
  for (const pair of valuesOf(history, ['cas'], INVOKE)) if (Array.isArray(pair)) yield* pair
}

/** Whether all client operations are lists of these micro-operations. @param except an operation name to skip */
export const hasOnlyMicroOperations = (history: History, names: readonly string[], except?: string): boolean => {
  const { process, value, f } = history.columns
  if (!value.transactions.fs.every((name) => names.includes(name))) return false
  for (let position = 0; position < history.length; position++) {
    if (process[position] === NEMESIS || value.kind[position] === TRANSACTION) continue
    if (history.fs[f[position]!] === except) continue
    const steps: unknown = value.at(position)
    if (!Array.isArray(steps)) return false
    for (const step of steps) if (!Array.isArray(step) || !names.includes(String(step[0]))) return false
  }
  return true
}

/**
 * Whether the history consists of transactions on one set of registers, in which each value identifies its write: no
 * register gets null, or the same value twice.
 */
export const hasUniqueRegisterWrites = (history: History): boolean => {
  const { process, type, key, value, f } = history.columns
  const { transactions } = value
  const written = new Map<number, Set<number>>()
  for (let position = 0; position < history.length; position++) {
    if (process[position] === NEMESIS || type[position] !== INVOKE) continue
    if (history.fs[f[position]!] !== 'txn' || key[position] !== NONE) return false
    if (value.kind[position] !== TRANSACTION) return false
    const transaction = value.code[position]!
    for (let at = transactions.first(transaction); at < transactions.end(transaction); at++) {
      if (transactions.fs[transactions.f[at]!]!.startsWith('r')) continue
      const values = written.getOrInsertComputed(transactions.key[at]!, () => new Set([NULL_CODE]))
      if (transactions.length[at] !== SCALAR || values.has(transactions.value[at]!)) return false
      values.add(transactions.value[at]!)
    }
  }
  return true
}
