/**
 * Finds the files of a CI job that has been downloaded or moved. Its commands name them by their paths on the machine
 * that made them, such as `results/runs/ci/runs/ID`.
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { tryOr } from '../../checkers/core/try-or.ts'
import { ciFiles } from '../ci/files.ts'
import { withForwardSlashes } from '../platform.ts'

export const isJobFolder = (folder: string): boolean => existsSync(join(folder, ciFiles.record))

/** The job's folder that contains the working folder, or else those that lie directly in the working folder. */
export const listNearbyJobs = (): readonly string[] => {
  for (let folder = resolve(); ; folder = dirname(folder)) {
    if (isJobFolder(folder)) return [folder]
    if (folder === dirname(folder)) break
  }
  // Without a readable folder, the caller reports the run as missing.
  return tryOr([], () =>
    readdirSync('.')
      .map((name) => resolve(name))
      .filter(isJobFolder),
  )
}

/** How the paths of a run, of a hunt's plan and of a new finding begin within a job's folder. */
const IN_JOB = new RegExp(`^(?:.*/)?((?:${ciFiles.runs}/(?:\\d{8}T|pages/)|${ciFiles.findings}/).*)$`)

/** Where a missing path of a job is now. Undefined if no nearby job has it, or several have such a finding. */
export const findMovedPath = (path: string): string | undefined => {
  const inJob = IN_JOB.exec(withForwardSlashes(path))?.[1]
  if (inJob === undefined || existsSync(path)) return undefined
  const found = listNearbyJobs()
    .map((job) => join(job, inJob))
    .filter(existsSync)
  // A run has a unique name, so its copies in a shard and in the merged folder are the same run.
  return found.length === 1 || inJob.startsWith(ciFiles.runs) ? found[0] : undefined
}
