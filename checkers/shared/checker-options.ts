/**
 * Options of a checker, as `--option NAME=VALUE` gives them: a checker declares them once, and the command line lists and
 * validates them.
 */

import type { Checker, Configurable, InitialValues } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import type { DeclaredValues, OptionDeclarations } from '../core/options.ts'

/** The initial value of the object in a history with at most one key. */
export const findInitialValue = (
  { initial, initials = {} }: InitialValues,
  { keys }: History,
): unknown => {
  const [key] = keys.map(String)
  return key !== undefined && Object.hasOwn(initials, key) ? initials[key] : initial
}

/** Values of options for code that builds a checker itself, and may leave some out. */
export type Chosen<O extends OptionDeclarations> = Partial<DeclaredValues<O>>

/** Declares options together with the function that makes a checker from their values. */
export const defineOptions = <const O extends OptionDeclarations>(
  options: O,
  make: (values: DeclaredValues<O>, initial: InitialValues) => Checker,
  begins = false,
): Configurable => ({
  options,
  begins,
  configure: (values, initial = {}) => make(values as DeclaredValues<O>, initial),
})
