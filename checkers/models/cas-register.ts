/**
 * A register with read, write, compare-and-set and delete, which writes null. A compare-and-set that fails with [from,
 * to, saw] counts as a read of `saw`. If it fails with [from, to], it shows only that the value was not `from`. If it
 * fails with an error, it is ignored.
 */
import {
  type Model,
  type ModelSettings,
  type Primitive,
  primitive,
  type RecordedOperation,
  show,
  tag,
  UnsupportedOperationError,
} from '../core/model.ts'
import {
  describeDeleteArgument,
  describeMalformedCas,
  describeUnexpectedResult,
  isCasAcknowledgement,
  requireAcknowledgement,
} from '../core/results.ts'

export type RegisterOp =
  | { readonly f: 'read'; readonly value: Primitive; readonly failedCas?: Pair }
  | { readonly f: 'write'; readonly value: Primitive }
  | { readonly f: 'cas'; readonly from: Primitive; readonly to: Primitive }
  /** A failed compare-and-set that did not report the value it saw. */
  | { readonly f: 'differs'; readonly from: Primitive; readonly failedCas: Pair }

type Pair = readonly [from: Primitive, to: Primitive]

export const configure = (settings: ModelSettings = {}): Model<Primitive, RegisterOp> => ({
  name: 'cas-register',
  summary: 'a register with read, write, compare-and-set and delete; each key is checked separately',
  init: primitive(settings.initial),
  configure,
  operation: (recorded) => readOperation(recorded, settings.failedCas ?? 'observe'),
  step,
  pure: (op) => op.f === 'read' || op.f === 'differs' || (op.f === 'cas' && op.from === op.to),
  stateKey: (state) => state,
  opKey,
  partition: (_op, key) => key,
  explains,
  registers: {
    initial: primitive(settings.initial),
    failedCas: settings.failedCas ?? 'observe',
    cas: true,
  },
  describe: describeOperation,
  observed: getObserved,
  installed: getInstalled,
})

const readOperation = (recorded: RecordedOperation, failedCas: 'observe' | 'drop'): RegisterOp | undefined => {
  const { f, value, outcome, result } = recorded
  if (f === 'read') return outcome === 'ok' ? { f: 'read', value: primitive(result) } : undefined
  if (f === 'write' || f === 'delete') {
    if (f === 'delete' && primitive(value) !== null) throw new UnsupportedOperationError(describeDeleteArgument(value))
    requireAcknowledgement(recorded)
    return outcome === 'fail' ? undefined : { f: 'write', value: primitive(value) }
  }
  if (f !== 'cas') throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected read, write, cas or delete`)
  if (!Array.isArray(value) || value.length !== 2) throw new UnsupportedOperationError(describeMalformedCas(value))
  const pair: Pair = [primitive(value[0]), primitive(value[1])]
  if (outcome === 'ok' && !isCasAcknowledgement(value, result))
    throw new UnsupportedOperationError(describeUnexpectedResult(f, value, result))
  if (outcome !== 'fail') return { f: 'cas', from: pair[0], to: pair[1] }
  if (recorded.error || failedCas === 'drop') return undefined
  if (Array.isArray(result) && result.length > 3) throw new UnsupportedOperationError(describeMalformedCas(result))
  return Array.isArray(result) && result.length === 3
    ? { f: 'read', value: primitive(result[2]), failedCas: pair }
    : { f: 'differs', from: pair[0], failedCas: pair }
}

const step = (state: Primitive, op: RegisterOp): Primitive | undefined => {
  switch (op.f) {
    case 'read':
      return state === op.value ? state : undefined
    case 'write':
      return op.value
    case 'cas':
      return state === op.from ? op.to : undefined
    case 'differs':
      return state === op.from ? undefined : state
  }
}

const opKey = (op: RegisterOp): string => {
  if (op.f === 'cas') return `c${tag(op.from)}>${tag(op.to)}`
  return op.f === 'differs' ? `d${tag(op.from)}` : `${op.f[0]}${tag(op.value)}`
}

/**
 * Whether `effect` may depend on `cause`. A write of v matters only to an operation that read v, expected v, or relied
 * on a different value being absent. If no such operation remains, the write can be removed from a legal order.
 */
const explains = (cause: RegisterOp, effect: RegisterOp): boolean => {
  const left = getInstalled(cause)
  if (left === undefined) return false
  if (effect.f === 'differs') return left.value !== effect.from
  const seen = getObserved(effect)
  return seen !== undefined && seen.value === left.value
}

const describeOperation = (op: RegisterOp): string => {
  switch (op.f) {
    case 'read':
      return op.failedCas === undefined
        ? `read ${show(op.value)}`
        : `failed to ${describeCas(op.failedCas)} and saw ${show(op.value)}`
    case 'write':
      return `wrote ${show(op.value)}`
    case 'cas':
      return `did ${describeCas([op.from, op.to])}`
    case 'differs':
      return `failed to ${describeCas(op.failedCas)}`
  }
}

const describeCas = ([from, to]: Pair): string => `compare-and-set ${show(from)} to ${show(to)}`

const getObserved = (op: RegisterOp): { readonly value: Primitive } | undefined => {
  if (op.f === 'read') return { value: op.value }
  return op.f === 'cas' ? { value: op.from } : undefined
}

const getInstalled = (op: RegisterOp): { readonly value: Primitive } | undefined => {
  if (op.f === 'write') return { value: op.value }
  return op.f === 'cas' ? { value: op.to } : undefined
}

export default configure()
