/**
 * Generates concurrent programs with fast-check. As in Lincheck, the threads run between a sequential prefix and
 * suffix.
 */
import * as fc from 'fast-check'
import { UsageError } from '../../base/errors.ts'

export interface ProgramCall {
  /** The name of a method. */
  readonly f: string
  readonly args: readonly unknown[]
  /** A thread number, starting at 1. Calls marked `before` or `after` run sequentially before or after the threads. */
  readonly thread: number | 'before' | 'after'
  /**
   * If false, the call starts as soon as its thread is free, as in `Promise.all`. If true, the scheduler decides when.
   */
  readonly isDelayed: boolean
}

/**
 * A concurrent program. Each thread runs its calls in list order. The list is flat so that shrinking can drop or move
 * any call.
 */
export type Program = readonly ProgramCall[]

/** @internal */
export type ArgumentGenerators = Readonly<Record<string, readonly fc.Arbitrary<unknown>[]>>

/**
 * Returns a fast-check arbitrary that generates concurrent programs.
 * @throws UsageError
 * @internal because CommonJS cannot import the types of fast-check
 */
export const programArbitrary = (
  generators: ArgumentGenerators,
  threads: number,
  maxLength: number,
): fc.Arbitrary<Program> => {
  const methods = Object.entries(generators ?? {}).map(([f, args]) => {
    if (!Array.isArray(args) || args.some((arg) => typeof arg?.generate !== 'function'))
      throw new UsageError(`calls.${f}: expected a list with an arbitrary for each argument, such as [fc.nat()] or []`)
    return fc.record({ f: fc.constant(f), args: fc.tuple(...args) })
  })
  if (methods.length === 0)
    throw new UsageError('calls: expected methods with their arguments, such as { add: [fc.nat()] }')
  const numbers = Array.from({ length: threads }, (_, at) => at + 1)
  const thread = fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom(...numbers) },
    { weight: 1, arbitrary: fc.constantFrom('before' as const, 'after' as const) },
  )
  const call = fc
    .tuple(fc.oneof({ withCrossShrink: true }, ...methods), thread, fc.boolean())
    .map(([method, thread, isDelayed]): ProgramCall => ({ ...method, thread, isDelayed }))
  return fc.array(call, { minLength: 1, maxLength, size: 'max' })
}

/** The threads of a program, without empty ones. */
export const listThreads = (program: Program): readonly ProgramCall['thread'][] => {
  const rank = (thread: ProgramCall['thread']): number =>
    thread === 'before' ? 0 : thread === 'after' ? Number.POSITIVE_INFINITY : thread
  return [...new Set(program.map(({ thread }) => thread))].sort((a, b) => rank(a) - rank(b))
}

/**
 * Returns the process name under which a thread appears in proofs. The calls before and after the threads belong to
 * process 0.
 */
export const formatThreadName = (thread: ProgramCall['thread']): string =>
  `process ${typeof thread === 'number' ? thread : 0}`
