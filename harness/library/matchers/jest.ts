/**
 * `schism/jest`: importing it adds `toBeLinearizable` and `toBeConsistent` to Jest's global `expect`, which is also the
 * one of `@jest/globals`.
 */
import { UsageError } from '../../base/errors.ts'
import { type HistoryMatchers, matchers } from './matchers.ts'

export type { HistoryMatchers }

const { expect } = globalThis as { readonly expect?: { extend(more: object): void } }
if (expect === undefined)
  throw new UsageError(
    'schism/jest: there is no global expect; import it in a test or in setupFilesAfterEnv, with injectGlobals on',
  )
expect.extend(matchers)

declare global {
  namespace jest {
    interface Matchers<R> extends HistoryMatchers {}
  }
}
