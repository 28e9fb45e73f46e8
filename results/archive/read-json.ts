/** Reads a JSON file and validates it against a schema. Errors are one line long. */

import type { z } from 'zod'
import { refuseDeepNesting } from '../formats/rounded-numbers.ts'
import { readTextFile } from '../regular-file.ts'
import { StoreError, withFileError } from '../store.ts'

/** @throws StoreError naming the file and the first field that is wrong */
export const readJson = <T>(path: string, shape: z.ZodType<T>): T => {
  const text = withFileError(path, 'cannot be read', () => readTextFile(path))
  const json: unknown = withFileError(path, 'is not JSON', () => JSON.parse(text))
  const parsed = shape.safeParse(withFileError(path, 'is damaged', () => refuseDeepNesting(json)))
  if (parsed.success) return parsed.data
  const [issue] = parsed.error.issues
  const field = issue?.path.join('.') || 'the document'
  throw new StoreError(`${path}: ${field}: ${issue?.message ?? 'does not fit'}`)
}
