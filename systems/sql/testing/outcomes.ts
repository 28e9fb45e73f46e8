/** Shared tests of a database's `classifyError`: which errors are definite, and which may follow a commit. */
import { describe, expect, it } from 'vitest'
import { DefiniteError, Refused } from '../../../harness/index.ts'

interface Table {
  readonly database: string
  readonly classifyError: (error: unknown) => unknown
  readonly definite: readonly Error[]
  readonly indefinite: readonly Error[]
  /**
   * The code of a definite error. The test throws the bare code instead of an Error, and expects an indefinite outcome.
   */
  readonly code: string | number
}

export const testErrorClassification = ({ database, classifyError, definite, indefinite, code }: Table): void => {
  describe(`an error of ${database} is definite`, () => {
    it.each(definite)('when the statement was rolled back or never sent: $message', (error) => {
      const result = classifyError(error)
      expect(result).toBeInstanceOf(DefiniteError)
      expect((result as Error).message).toContain(error.message)
    })

    it('when it is a Refused (a failed compare-and-set), which is returned unchanged', () => {
      const refused = new Refused([1, 2, 3])
      expect(classifyError(refused)).toBe(refused)
    })
  })

  describe(`an error of ${database} is indefinite`, () => {
    it.each(indefinite)('when the statement may have been committed: $message', (error) => {
      expect(classifyError(error)).toBe(error)
    })

    it('when the thrown value is not an Error', () => {
      expect(classifyError(code)).toBe(code)
    })
  })
}
