/** Finds a user's test file (`schism/test`), and says what a run needs from it. */
import { readdirSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { TEST_WORKLOAD } from '../../results/contracts/application.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import { type ComposeSystem, mapPaths } from '../../results/contracts/user-system.ts'
import type { Catalog } from '../base/catalog.ts'
import { collectErrorMessages, UsageError } from '../base/errors.ts'
import type { OptionTexts } from '../plugin/options.ts'
import type { Test } from '../plugin/test.ts'
import type { Workload } from '../plugin/workload.ts'

/** Test runners would take a file named `*.test.ts` for their own. */
const TEST_FILE = /\.schism\.[cm]?[jt]s$/

export const isTestFile = (path: string): boolean => TEST_FILE.test(path)

/** The test files of the working folder. */
export const listTestFiles = (): readonly string[] => readdirSync('.').filter(isTestFile).toSorted()

/** The name of a test's client in the catalog. */
export const TEST_CLIENT = 'test'

/** An application answers far fewer requests than a database. */
export const DEFAULT_TEST_PARAMETERS = {
  timeLimitS: 30,
  rate: 50,
  faults: ['partition', 'slow', 'pause', 'kill'],
} satisfies Partial<RunParameters>

/** Returns the test file in the working folder, if there is one. @throws UsageError if there are several */
export const findTestFile = (): string | undefined => {
  const found = listTestFiles()
  if (found.length > 1) throw new UsageError(`found the tests ${found.join(', ')}; expected the name of one`)
  return found[0]
}

/**
 * Returns the end of an error message that names a file which is nearly a test file of the working folder, if there is
 * one.
 */
export const suggestTestFile = (): string => {
  const list = (folder: string) =>
    collectErrorMessages(() => readdirSync(folder)).length > 0 ? [] : readdirSync(folder)
  const near = ['.', '..'].flatMap((folder) =>
    list(folder)
      .filter((name) => /\.schism\..*[jt]s$/.test(name))
      .map((name) => join(folder, name)),
  )
  return near.length === 0 ? '' : `; did you mean ${JSON.stringify(near[0])}?`
}

/** The options that choose each visit of a test. One empty entry if there is no choice, or if the user has made it. */
export const listVisitOptions = (
  { isVisit, options: { visit } }: Workload,
  given: OptionTexts,
): readonly OptionTexts[] =>
  isVisit && visit?.type === 'choice' && given.visit === undefined
    ? visit.choices.map((name) => ({ visit: name }))
    : [{}]

/** The compose system of a test, with paths that lead there from the working folder. */
export const describeTestServices = ({ services }: Test, file: string): ComposeSystem => {
  const move = (path: string): string => (isAbsolute(path) ? path : join(dirname(file), path))
  return mapPaths({ services: [], ...services, client: TEST_CLIENT }, move) as ComposeSystem
}

/**
 * Adds the period of the scheduled jobs to the test's default `settle` time, so that each runs while the test waits for
 * effects.
 */
export const withTimeForJobs = (catalog: Catalog, test: Test, periodMs?: number): Catalog => {
  if (periodMs === undefined || test.hasOwnSettleTime) return catalog
  const { settle } = test.options
  const options = { ...test.options, settle: { ...settle, default: settle.default + periodMs } }
  const workload = { ...catalog.workloads.get(TEST_WORKLOAD)!, options }
  return { ...catalog, workloads: new Map([...catalog.workloads, [TEST_WORKLOAD, workload]]) }
}
