/**
 * Writes the reports of a CI run: files in its folder, the job summary and annotations on GitHub, and the requested
 * output.
 */
import { appendFileSync, existsSync, mkdirSync, statSync } from 'node:fs'
import { formatAnnotations } from '../../../results/ci/annotations.ts'
import { formatConsoleReport } from '../../../results/ci/console.ts'
import { junit } from '../../../results/ci/junit.ts'
import { type CiRecord, ciFiles, listConclusions } from '../../../results/ci/record.ts'
import { formatMarkdownSummary, MAX_SUMMARY_BYTES } from '../../../results/ci/summary.ts'
import { type Conclusion, deriveConclusion, type Reason } from '../../../results/outcome.ts'
import { withFileError, writeAtomically } from '../../../results/store.ts'
import { classifyError } from '../../base/classify-error.ts'

/** @throws StoreError if the folder cannot be created */
export const makeFolder = (folder: string): void => {
  withFileError(folder, 'cannot be made', () => mkdirSync(folder, { recursive: true }))
}

/**
 * Writes and prints all reports. If one cannot be written, the error is printed and the others are still written.
 * @returns the conclusions that determine the exit code
 */
export const publishReports = (
  record: CiRecord,
  folder: string,
  isJson: boolean,
  env: Readonly<Record<string, string | undefined>>,
): readonly Conclusion[] => {
  const write = (name: string, textOf: () => string) => () => writeAtomically(folder, name, textOf())
  const failures = [
    write(ciFiles.record, () => `${JSON.stringify(record, null, 2)}\n`),
    write(ciFiles.junit, () => junit(record)),
    write(ciFiles.summary, () => formatMarkdownSummary(record)),
    () => stepSummary(record, env.GITHUB_STEP_SUMMARY),
  ].flatMap((publish): readonly Reason[] => {
    try {
      publish()
      return []
    } catch (error) {
      return [classifyError(error, 'infrastructure')]
    }
  })
  // GitHub also reads annotations from standard error; standard output is reserved for results.
  if (env.GITHUB_ACTIONS === 'true') for (const one of formatAnnotations(record)) console.error(one)
  if (isJson) console.log(JSON.stringify(record, null, 2))
  else console.log(`${formatConsoleReport(record)}\nreports in ${folder}`)
  for (const { message } of failures) console.error(`schism: ${message}`)
  return [...listConclusions(record), deriveConclusion(failures)]
}

/** Appends the summary to the job's summary page, which has a size limit. */
const stepSummary = (record: CiRecord, page: string | undefined): void => {
  if (page === undefined || page === '') return
  const written = existsSync(page) ? statSync(page).size : 0
  withFileError(page, 'cannot be written', () =>
    appendFileSync(page, formatMarkdownSummary(record, Math.max(0, MAX_SUMMARY_BYTES - written))),
  )
}
