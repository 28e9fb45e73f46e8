/**
 * How long each test file took in a recorded run. The longest files start first, and progress lines tell the time left.
 * `SCHISM_RECORD_TIMES=1 npm test` records the files that it runs.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../setup.mjs'

const FILE = join(import.meta.dirname, 'durations.json')

/** Most files take about this long, and have no record; s. */
const USUAL_S = 0.4

const recorded: Readonly<Record<string, number>> = JSON.parse(readFileSync(FILE, 'utf8'))

/** @param file relative to the repository */
export const estimateSeconds = (file: string): number => recorded[file] ?? USUAL_S

/** Replaces the records of these files, and drops those of files that no longer exist. */
export const recordDurations = (seconds: Readonly<Record<string, number>>): void => {
  const entries = Object.entries({ ...recorded, ...seconds })
    .map(([file, took]) => [file, Math.round(took)] as const)
    .filter(([file, took]) => took > 1 && existsSync(join(root, file)))
  writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(entries.toSorted()), null, 2)}\n`)
}

export interface FileProgress {
  readonly estimateS: number
  /** How long the file has been running. It is 0 before its start, and infinite after its end. */
  readonly ranS: number
}

/** Extrapolates from the share of the recorded work that is done, so it also fits a faster or a busier machine. */
export const estimateSecondsLeft = (files: readonly FileProgress[], elapsedS: number): number => {
  const total = files.reduce((sum, { estimateS }) => sum + estimateS, 0)
  const done = files.reduce((sum, { estimateS, ranS }) => sum + Math.min(estimateS, ranS), 0)
  return (elapsedS * (total - done)) / Math.max(done, USUAL_S)
}
