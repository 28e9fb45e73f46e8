/**
 * Several registers that a transaction reads and writes at once: Knossos' multi-register. The value of an
 * operation is a list of `["r", "x", null]` and `["w", "x", 2]` (or `read`, `write`); it completes with the
 * same list, in which the reads have their results. Null is a register that was never written;
 * `["delete", "x"]` writes null.
 */

import { getOwnValue } from '../core/maps.ts'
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
import { describeDeleteArgument } from '../core/results.ts'
import { type CanonicalMap, CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts'

export interface MultiRegisterOp {
  /** External reads: the values that the registers must hold before the transaction. */
  readonly reads: readonly Access[]
  readonly writes: ReadonlyMap<Primitive, Primitive>
  /** Whether a read contradicts the transaction's own earlier write. */
  readonly contradictory: boolean
  readonly accesses: readonly Access[]
}

interface Access {
  readonly f: 'r' | 'w'
  readonly register: Primitive
  readonly value: Primitive
}

export interface MultiRegisterState {
  readonly maps: CanonicalMaps
  readonly values: CanonicalMap
}

/** `initial` is either one value for all registers, or an object that maps register names to values. */
export const configure = (settings: ModelSettings = {}): Model<MultiRegisterState, MultiRegisterOp> => {
  const initial = readInitialValues(settings.initial)
  return {
    name: 'multi-register',
    summary: 'several registers that transactions read and write; each key is checked separately',
    get init(): MultiRegisterState {
      return { maps: new CanonicalMaps(), values: EMPTY_MAP }
    },
    configure,
    operation: readOperation,
    step: (state, op) => step(state, op, initial),
    pure: (op) => op.writes.size === 0,
    stateKey: ({ values }) => values.id,
    opKey: ({ accesses }) => accesses.map(({ f, register, value }) => `${f}${tag(register)}=${tag(value)}`).join(),
    partition: (_op, key) => key,
    touches: ({ accesses }) => accesses.map(({ register }) => register),
    explains: (cause, effect) =>
      effect.reads.some(({ register, value }) => cause.writes.has(register) && cause.writes.get(register) === value),
    describe: ({ accesses }) => {
      const texts = accesses.map(
        ({ f, register, value }) => `${f === 'r' ? 'read' : 'wrote'} ${show(register)} = ${show(value)}`,
      )
      return texts.length === 0 ? 'did nothing' : texts.join(', ')
    },
  }
}

type InitialValue = (register: Primitive) => Primitive

const readInitialValues = (initial: unknown): InitialValue => {
  if (typeof initial !== 'object' || initial === null || Array.isArray(initial)) return () => primitive(initial)
  const byRegister = new Map(Object.entries(initial).map(([name, value]) => [name, primitive(value)]))
  return (register) => byRegister.get(String(register)) ?? null
}

const readOperation = ({ f, outcome, value, result }: RecordedOperation): MultiRegisterOp | undefined => {
  if (f !== 'txn') throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected txn`)
  if (outcome === 'fail') return undefined
  const invoked = readAccesses(value)
  if (outcome === 'info') return createOperation(invoked.filter((access) => access.f === 'w'))
  const completed = readAccesses(result)
  const same =
    completed.length === invoked.length &&
    completed.every(
      ({ f: kind, register, value: now }, at) =>
        kind === invoked[at]!.f && register === invoked[at]!.register && (kind === 'r' || now === invoked[at]!.value),
    )
  if (same) return createOperation(completed)
  throw new UnsupportedOperationError(
    `txn ${JSON.stringify(value)} completed with ${JSON.stringify(result)}: expected the same list`,
  )
}

const kinds: Readonly<Record<string, 'r' | 'w'>> = {
  r: 'r',
  read: 'r',
  w: 'w',
  write: 'w',
  delete: 'w',
}

const readAccesses = (value: unknown): Access[] => {
  if (!Array.isArray(value))
    throw new UnsupportedOperationError(`txn of ${JSON.stringify(value)}: expected a list of reads and writes`)
  return value.map((access: unknown) => {
    const kind = Array.isArray(access) ? getOwnValue(kinds, String(access[0])) : undefined
    if (kind === undefined)
      throw new UnsupportedOperationError(`${JSON.stringify(access)}: expected ["r", register, value] or ["w", …]`)
    const [name, register, written] = access as readonly unknown[]
    if (name === 'delete' && primitive(written) !== null)
      throw new UnsupportedOperationError(describeDeleteArgument(written))
    return { f: kind, register: primitive(register), value: primitive(written) }
  })
}

const createOperation = (accesses: readonly Access[]): MultiRegisterOp => {
  const writes = new Map<Primitive, Primitive>()
  const reads: Access[] = []
  let contradictory = false
  for (const access of accesses) {
    const { f, register, value } = access
    if (f === 'w') writes.set(register, value)
    else if (!writes.has(register)) reads.push(access)
    else if (writes.get(register) !== value) contradictory = true
  }
  return { reads, writes, contradictory, accesses }
}

const step = (
  { maps, values }: MultiRegisterState,
  op: MultiRegisterOp,
  initial: InitialValue,
): MultiRegisterState | undefined => {
  if (op.contradictory) return undefined
  for (const { register, value } of op.reads) {
    const held = maps.get(values, maps.number(register))
    if ((held === undefined ? initial(register) : maps.name(held)) !== value) return undefined
  }
  let after = values
  for (const [register, value] of op.writes) {
    const key = maps.number(register)
    // Equal states must be equal maps, so initial values are not stored.
    after = value === initial(register) ? maps.delete(after, key) : maps.set(after, key, maps.number(value))
  }
  return { maps, values: after }
}

export default configure()
