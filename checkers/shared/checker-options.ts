/**
 * Checker options, set with `--option NAME=VALUE`. A checker declares them once; the command line lists and validates
 * them.
 */

import type { Checker, Configurable, InitialValues } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import type { DeclaredValues, OptionDeclarations } from '../core/options.ts'

/** The initial value of the object in a history with at most one key. */
export const findInitialValue = ({ initial, initials = {} }: InitialValues, { keys }: History): unknown => {
  const [key] = keys.map(String)
  return key !== undefined && Object.hasOwn(initials, key) ? initials[key] : initial
}

/** Option values for code that constructs a checker directly. Any of them may be omitted. */
export type PartialOptions<O extends OptionDeclarations> = Partial<DeclaredValues<O>>

/** Declares a checker's options, together with the function that builds the checker from their values. */
export const defineOptions = <const O extends OptionDeclarations>(
  options: O,
  make: (values: DeclaredValues<O>, initial: InitialValues) => Checker,
  acceptsInitialValues = false,
): Configurable => ({
  options,
  acceptsInitialValues,
  configure: (values, initial = {}) => make(values as DeclaredValues<O>, initial),
})
