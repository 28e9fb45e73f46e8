/**
 * `schism/vitest`: importing it adds `toBeLinearizable` and `toBeConsistent` to `expect`, with their types.
 *
 * @example
 * ```ts
 * import { recorder } from 'schism/check'
 * import 'schism/vitest'
 * import { expect } from 'vitest'
 *
 * const history = recorder()
 * await history.record({ f: 'read' }, async () => null)
 * await expect(history).toBeLinearizable('register')
 * ```
 */
// The emitted .d.ts file keeps only this import, and needs it to augment the `vitest` module.
import 'vitest'
import { expect } from 'vitest'
import { type HistoryMatchers, matchers } from './matchers.ts'

expect.extend(matchers)

declare module 'vitest' {
  interface Matchers<R extends void | Promise<void>, T> extends HistoryMatchers {}
}
