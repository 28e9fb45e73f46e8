/**
 * A counter with `add` (an integer), `increment` and `decrement` (by their value, default 1), `read`, and
 * `add-and-get`, which returns the new sum. The other updates may echo their amount, but must not return another value.
 */
import { type Model, type ModelSettings, type RecordedOperation, UnsupportedOperationError } from '../core/model.ts'
import { requireAcknowledgement } from '../core/results.ts'

export type CounterOp =
  | { readonly f: 'add'; readonly by: number }
  | { readonly f: 'add-and-get'; readonly by: number; readonly sum: number }
  | { readonly f: 'read'; readonly sum: number }

export const configure = (settings: ModelSettings = {}): Model<number, CounterOp> => ({
  name: 'counter',
  summary: 'a counter with add, increment, decrement, add-and-get and read; each key is checked separately',
  init: parseInteger(settings.initial ?? 0),
  configure,
  operation: readOperation,
  step: (state, op) => {
    if (op.f === 'read') return op.sum === state ? state : undefined
    const sum = state + op.by
    return op.f === 'add' || op.sum === sum ? sum : undefined
  },
  pure: (op) => op.f === 'read' || op.by === 0,
  stateKey: (state) => state,
  opKey: (op) => {
    if (op.f === 'add') return `a${op.by}`
    return op.f === 'read' ? `r${op.sum}` : `g${op.by}=${op.sum}`
  },
  partition: (_op, key) => key,
  explains: (cause, effect) => cause.f !== 'read' && cause.by !== 0 && effect.f !== 'add',
  describe: (op) => {
    if (op.f === 'read') return `read ${op.sum}`
    return op.f === 'add' ? `added ${op.by}` : `added ${op.by} and got ${op.sum}`
  },
})

const readOperation = (recorded: RecordedOperation): CounterOp | undefined => {
  const { f, outcome, value, result } = recorded
  if (f === 'read') return outcome === 'ok' ? { f, sum: parseInteger(result) } : undefined
  const sign = f === 'decrement' ? -1 : 1
  if (f !== 'add' && f !== 'increment' && f !== 'decrement' && f !== 'add-and-get')
    throw new UnsupportedOperationError(
      `f ${JSON.stringify(f)}: expected add, increment, decrement, add-and-get or read`,
    )
  if (outcome === 'fail') return undefined
  if (f !== 'add-and-get') requireAcknowledgement({ ...recorded, value: value ?? 1 })
  const by = f === 'add' || f === 'add-and-get' ? parseInteger(value) : sign * parseInteger(value ?? 1)
  return f === 'add-and-get' && outcome === 'ok' ? { f, by, sum: parseInteger(result) } : { f: 'add', by }
}

const parseInteger = (value: unknown): number => {
  // Adding 0 turns -0 into 0.
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value + 0
  throw new UnsupportedOperationError(`value ${JSON.stringify(value)}: expected a whole number`)
}

export default configure()
