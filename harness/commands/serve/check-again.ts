/** Runs the checkers on a stored run again, for the button "Check again". */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { isMissingOrEmpty } from '../../../results/regular-file.ts'
import { files } from '../../../results/store.ts'
import { UsageError } from '../../base/errors.ts'
import { isRunLive } from '../../base/heartbeat.ts'
import type { JudgePool } from '../../judge/pool.ts'

export type CheckAnswer = { readonly verdict: VerdictRecord } | { readonly refusal: string }

/** A verdict is replaced by a new file, so its identity tells whether a check has stored one. */
const identifyVerdict = (folder: string): string | undefined => {
  const stats = statSync(join(folder, files.verdict), { bigint: true, throwIfNoEntry: false })
  return stats && `${stats.ino} ${stats.mtimeNs}`
}

/** Gives the new verdict only if it was stored. */
export const checkAgain = async (folder: string, pool: JudgePool): Promise<CheckAnswer> => {
  if (isRunLive(folder)) return { refusal: 'this test is still running, and will check its history itself' }
  if (isMissingOrEmpty(join(folder, files.history)))
    return { refusal: 'this run has no history; a run that passes in "ci" or in a hunt keeps only its verdict' }
  const before = identifyVerdict(folder)
  try {
    const { verdict } = await pool.judge({ path: folder })
    if (identifyVerdict(folder) !== before) return { verdict }
    const { reasons, outcome } = verdict
    const reason = reasons.findLast(({ checker }) => checker === undefined) ?? reasons[0]
    return { refusal: reason?.message ?? `the new verdict, ${outcome}, cannot be stored in this folder` }
  } catch (error) {
    if (error instanceof UsageError) return { refusal: error.message }
    throw error
  }
}
