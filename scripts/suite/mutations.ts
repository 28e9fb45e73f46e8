/** Small mistakes in schism that the tests must notice. `mutate.ts` tries them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Mutation {
  readonly name: string
  /** A source file in TypeScript or C. */
  readonly file: string
  /** Code that occurs once in the file. The expression to replace is between « and ». */
  readonly code: string
  /** The wrong expression. */
  readonly wrong: string
  /** The test file that must fail, and a pattern for the titles of the tests to run. */
  readonly test: string
  readonly title?: string
  /** Where the test was in the suite that `--commit` names, if it has moved since. */
  readonly before?: Pick<Mutation, 'test' | 'title'>
}

export const mutations: readonly Mutation[] = JSON.parse(
  readFileSync(join(import.meta.dirname, 'mutations.json'), 'utf8'),
)

/**
 * Returns a source that has the wrong expression if `SCHISM_MUTATION` names the mutation.
 * @throws if the code has changed
 */
export const withSwitch = (source: string, { name, file, code, wrong }: Mutation): string => {
  const [before, right, after] = code.split(/[«»]/)
  const parts = source.split(`${before}${right}${after}`)
  if (parts.length !== 2) throw new Error(`${name}: found ${code} ${parts.length - 1} times in ${file}, expected once`)
  const isActive = file.endsWith('.c')
    ? `!strcmp(getenv("SCHISM_MUTATION") ?: "", "${name}")`
    : `globalThis.process?.env.SCHISM_MUTATION === '${name}'`
  return parts.join(`${before}(${isActive} ? (${wrong}) : (${right}))${after}`)
}
