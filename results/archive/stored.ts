/**
 * Reads as much of a stored run as possible: a killed run has no verdict, and a damaged run may lack any file.
 * Unreadable files are listed in `missing`; the other fields are still returned.
 */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Witness } from '../../checkers/strong-consistency/linearizable/witness.ts'
import { withMigration } from '../contracts/migrations.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { makeUnjudgedVerdict } from '../contracts/unjudged.ts'
import { readRun } from '../read-run.ts'
import { formatRunCommand } from '../replay-command.ts'
import { files, StoreError } from '../store.ts'
import { readJson } from './read-json.ts'
import { verdictRecord } from './verdict.ts'

export interface LoadedRun {
  readonly folder: string
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord | undefined
  /** One line for each missing or unreadable file, with the reason. */
  readonly missing: readonly string[]
}

export const describeMissingVerdict = (folder: string): string =>
  `the run has no verdict; "${formatRunCommand('check', resolve(folder))}" checks the history so far`

/** Reads a run's `run.json` and `verdict.json`. Damaged files are listed in `missing` instead of throwing. */
export const readStoredRun = (folder: string): LoadedRun => {
  const missing: string[] = []
  const tried = <T>(read: () => T): T | undefined => {
    try {
      return read()
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      missing.push(error.message)
      return undefined
    }
  }
  const run = tried(() => readRun(folder))
  const hasVerdict = existsSync(join(folder, files.verdict))
  if (!hasVerdict) missing.push(describeMissingVerdict(folder))
  const verdict = hasVerdict ? tried(() => readVerdict(folder)) : undefined
  return { folder: resolve(folder), run, verdict, missing }
}

/** Reads a run's verdict. @throws StoreError naming the file and the first field that is wrong */
export const readVerdict = (folder: string): VerdictRecord => {
  const { witness, ...verdict } = readJson(join(folder, files.verdict), withMigration('verdict', verdictRecord))
  return witness === undefined ? verdict : { ...verdict, witness: witness as Witness }
}

/** The verdict for reports, with `missing` added to its notes. A run without a verdict is reported as unknown. */
export const verdictForReport = ({ folder, verdict }: LoadedRun, missing: readonly string[]): VerdictRecord => {
  if (verdict !== undefined) return { ...verdict, notes: [...verdict.notes, ...missing] }
  const [message = 'no verdict yet', ...notes] = missing
  return { ...makeUnjudgedVerdict(folder, { code: 'not-run', message }), notes }
}
