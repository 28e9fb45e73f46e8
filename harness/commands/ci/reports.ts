/**
 * Writes the reports of a CI run: files in its folder, the job summary and annotations on GitHub, and the requested
 * output.
 */

import { appendFileSync, existsSync, rmSync, statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { z } from 'zod'
import { readJson } from '../../../results/archive/read-json.ts'
import { formatAnnotations } from '../../../results/ci/annotations.ts'
import { formatConsoleReport } from '../../../results/ci/console.ts'
import { junit } from '../../../results/ci/junit.ts'
import { JOB_TITLE, renderJobPage } from '../../../results/ci/page.ts'
import { type CiRecord, ciFiles, listConclusions } from '../../../results/ci/record.ts'
import { formatMarkdownSummary, MAX_SUMMARY_BYTES } from '../../../results/ci/summary.ts'
import { type Conclusion, deriveConclusion, type Reason } from '../../../results/contracts/outcome.ts'
import { readTextFile } from '../../../results/regular-file.ts'
import { shortenPath } from '../../../results/replay-command.ts'
import { pageFiles } from '../../../results/report/page-files.ts'
import { foldText } from '../../../results/report/wrap.ts'
import { claimFolder, isSchismOutput, withFileError, writeAtomically } from '../../../results/store.ts'
import { classifyError } from '../../base/classify-error.ts'
import { collectErrorMessages, UsageError } from '../../base/errors.ts'

/** Loaded beforehand, so that all reports are written in one step, with which no later result can interleave. */
const reportFiles = await pageFiles()

/** @throws StoreError if the folder cannot be created; UsageError if a report would replace a file of the user */
export const openOutputFolder = (folder: string): void => {
  withFileError(folder, 'cannot be made', () => claimFolder(folder))
  const path = isSchismOutput(folder) ? undefined : findFileOfUser(folder)
  if (path !== undefined)
    throw new UsageError(`${path}: found a file that schism did not write; expected another folder for --output`)
}

const findFileOfUser = (folder: string): string | undefined => {
  const [record, summary, page] = [
    join(folder, ciFiles.record),
    join(folder, ciFiles.summary),
    join(folder, ciFiles.page),
  ]
  const path = [record, summary].find(existsSync)
  const ownRecord = z.object({ schism: z.string(), cases: z.array(z.unknown()) })
  if (path !== undefined && collectErrorMessages(() => readJson(record, ownRecord))[0]) return path
  if (!existsSync(page)) return undefined
  return withFileError(page, 'cannot be read', () => readTextFile(page)).includes(`<title>${JOB_TITLE}`)
    ? undefined
    : page
}

const collectFailures = (steps: readonly (() => void)[]): readonly Reason[] =>
  steps.flatMap((step): readonly Reason[] => {
    try {
      step()
      return []
    } catch (error) {
      return [classifyError(error, 'infrastructure')]
    }
  })

/**
 * Replaces each report in the folder atomically. One that cannot be written is removed, so that an earlier result does
 * not pass for this one.
 * @returns the failures
 */
export const writeReports = (record: CiRecord, folder: string): readonly Reason[] => {
  const write = (name: string, textOf: () => string) => () => {
    try {
      writeAtomically(folder, name, textOf())
    } catch (error) {
      collectErrorMessages(() => rmSync(join(folder, name), { force: true }))
      throw error
    }
  }
  return collectFailures([
    write(ciFiles.record, () => `${JSON.stringify(record, null, 2)}\n`),
    write(ciFiles.junit, () => junit(record)),
    write(ciFiles.summary, () => formatMarkdownSummary(record)),
    write(ciFiles.page, () => renderJobPage(record, reportFiles, (path) => locateInFolder(folder, path)).html),
  ])
}

const locateInFolder = (folder: string, path: string): string | undefined =>
  existsSync(join(folder, path)) ? join('.', path).split(sep).map(encodeURIComponent).join('/') : undefined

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
  const failures = [
    ...writeReports(record, folder),
    ...collectFailures([() => stepSummary(record, env.GITHUB_STEP_SUMMARY)]),
  ]
  // GitHub also reads annotations from standard error; standard output is reserved for results.
  if (env.GITHUB_ACTIONS === 'true') for (const one of formatAnnotations(record)) console.error(one)
  if (isJson) console.log(JSON.stringify(record, null, 2))
  else console.log(foldText(`${formatConsoleReport(record)}\nreports in ${shortenPath(folder)}; open ${ciFiles.page}`))
  for (const { message } of failures) console.error(`schism: ${message}`)
  return [...listConclusions(record), deriveConclusion(failures)]
}

/** Appends the summary to the job's summary page, which has a size limit. */
const stepSummary = (record: CiRecord, page: string | undefined): void => {
  if (page === undefined || page === '') return
  const written = existsSync(page) ? statSync(page).size : 0
  withFileError(page, 'cannot be written', () =>
    appendFileSync(page, formatMarkdownSummary(record, Math.max(0, MAX_SUMMARY_BYTES - written), false)),
  )
}
