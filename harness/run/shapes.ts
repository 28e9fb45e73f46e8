/**
 * The shape that answers must have, for each data type whose answers carry data from the system
 * (`plugin/data-types.ts`). The checkers decide whether the content is right.
 */
import type { Call } from '../../checkers/core/history/history.ts'
import { isRecord } from '../../checkers/core/js-values.ts'
import type { DataType } from '../plugin/data-types.ts'

/**
 * Checks the form of an answer. Returns a description of the expected form if the answer is malformed, otherwise
 * undefined.
 */
export type ShapeCheck = (call: Call, answer: unknown) => string | undefined

interface Shape {
  readonly expected: string
  readonly fits: (value: unknown) => boolean
}

const isInteger = Number.isSafeInteger
const isIntegerOrNull = (value: unknown): boolean => value === null || isInteger(value)
const isList = (value: unknown): boolean => Array.isArray(value) && value.every(isInteger)

const integerOrNull: Shape = { expected: 'an integer or null', fits: isIntegerOrNull }
const list: Shape = { expected: 'a list of integers', fits: isList }
const listOrNull: Shape = { ...list, fits: (value) => value === null || isList(value) }
const id: Shape = {
  expected: 'a number or a text',
  fits: (value) => typeof value === 'number' || typeof value === 'string',
}
const balances: Shape = {
  expected: 'an integer or null for each account',
  fits: (value) => isRecord(value) && Object.values(value).every(isIntegerOrNull),
}
const twoLists: Shape = {
  expected: 'two lists of integers',
  fits: (value) => Array.isArray(value) && value.length === 2 && value.every(isList),
}

/** Checks the answers to one kind of operation. */
const answersTo =
  (f: string, { expected, fits }: Shape): ShapeCheck =>
  (call, answer) =>
    call.f !== f || fits(answer) ? undefined : expected

/** Checks the value that a read returned, or that a failed compare-and-set observed. */
const register: ShapeCheck = ({ f }, answer) => {
  const seen = f === 'read' ? answer : f === 'cas' && Array.isArray(answer) ? answer[2] : null
  return isIntegerOrNull(seen ?? null) ? undefined : integerOrNull.expected
}

/**
 * Checks the answer to a transaction: it must repeat the micro-operations of the call, and each read must have the
 * given shape.
 */
const transactionOf =
  ({ expected, fits }: Shape): ShapeCheck =>
  (call, answer) => {
    const steps = call.value as readonly unknown[]
    if (!Array.isArray(answer) || answer.length !== steps.length || !answer.every(Array.isArray))
      return `a list of ${steps.length} steps`
    return answer.every((step) => step[0] !== 'r' || fits(step[2] ?? null)) ? undefined : `${expected} in each read`
  }

export const shapeChecks: { readonly [Type in DataType]?: ShapeCheck } = {
  register,
  'read-write': register,
  object: register,
  session: register,
  set: answersTo('read', list),
  'removable-set': answersTo('read', list),
  broadcast: answersTo('read', list),
  queue: answersTo('dequeue', integerOrNull),
  id: answersTo('generate', id),
  bank: answersTo('read', balances),
  predicate: answersTo('scan', twoLists),
  watch: answersTo('read', integerOrNull),
  'multi-register': transactionOf(integerOrNull),
  'rw-register': transactionOf(integerOrNull),
  'list-append': transactionOf(listOrNull),
}
