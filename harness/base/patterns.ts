/**
 * Compiles regular expressions from plans without backtracking. On V8's default engine, `(.+)+x` takes exponential
 * time.
 */
import { setFlagsFromString } from 'node:v8'
import { collectErrorMessages } from './errors.ts'

/** The flag that selects V8's linear-time engine. */
const LINEAR = 'l'

let isEnabled = false

/**
 * Compiles a regular expression that matches in linear time.
 * @throws SyntaxError if the pattern is invalid, or has lookarounds, backreferences or repeat counts above 16
 */
export const compilePattern = (pattern: string): RegExp => {
  // Set on demand, because changing a V8 flag makes Node recompile its built-in modules.
  if (!isEnabled) setFlagsFromString('--enable-experimental-regexp-engine')
  isEnabled = true
  return new RegExp(pattern, LINEAR)
}

/** Why `compilePattern` refuses a pattern; undefined if it does not. */
export const findPatternProblem = (pattern: string): string | undefined =>
  collectErrorMessages(() => new RegExp(pattern))[0] ??
  collectErrorMessages(() => compilePattern(pattern)).map(
    () => 'expected a regular expression without lookarounds, backreferences and counts above 16',
  )[0]
