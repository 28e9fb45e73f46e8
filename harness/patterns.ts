/** Regular expressions from plans. A pattern such as `(.+)+x` would make the usual engine backtrack for years. */
import { setFlagsFromString } from 'node:v8'
import { failuresOf } from './errors.ts'

/** The flag for V8's engine whose time is linear in the text. */
const LINEAR = 'l'

let isEnabled = false

/** @throws SyntaxError for a wrong pattern, and for one with lookarounds, backreferences or counts above 16 */
export const compilePattern = (pattern: string): RegExp => {
  // Only on demand, because a changed flag makes Node compile its own modules anew.
  if (!isEnabled) setFlagsFromString('--enable-experimental-regexp-engine')
  isEnabled = true
  return new RegExp(pattern, LINEAR)
}

/** Why `compilePattern` refuses a pattern; undefined if it does not. */
export const findPatternProblem = (pattern: string): string | undefined =>
  failuresOf(() => new RegExp(pattern))[0] ??
  failuresOf(() => compilePattern(pattern)).map(
    () => 'expected a regular expression without lookarounds, backreferences and counts above 16',
  )[0]
