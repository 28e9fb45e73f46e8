/** Declares the broken system that every excuse needs. `harness/excuses.test.ts` finds these calls by their names. */
import { expect, test } from 'vitest'
import type { ExcuseName } from '../core/excuses.ts'

/** An exit code, an outcome, or the field `valid` of a checker's verdict. */
type Result = number | string | boolean | undefined

const NOT_PASSED: readonly Result[] = [1, 2, 'violation', 'unknown', false]

/**
 * @param system such as "a server that segfaults after a clock fault"
 * @param judge tests that system under the conditions of the excuse
 */
export const testExcuse = (name: ExcuseName, system: string, judge: () => Result | Promise<Result>): void =>
  test(`the excuse ${name} does not hide ${system}`, async () => {
    expect(NOT_PASSED).toContain(await judge())
  })
