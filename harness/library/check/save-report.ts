/**
 * Writes the report of a check. This is the only part of `schism/check` that needs Node: the browser's bundle leaves it
 * out.
 */
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { historyWriters } from '../../../results/formats/write.ts'
import { htmlReport } from '../../../results/report/render/html.ts'
import { claimFolder, DEFAULT_STORE, files, storeFolders } from '../../../results/store.ts'
import { wallTime } from '../../base/clock.ts'
import type { JudgedHistory } from './prepare.ts'

/** Saves the history and its report in a new folder. @returns the path of the report */
export const saveReport = async (
  { history, verdict }: JudgedHistory,
  store = DEFAULT_STORE,
): Promise<string | undefined> => {
  const checks = resolve(store, storeFolders.checks)
  claimFolder(checks)
  const time = wallTime()
    .toISOString()
    .replaceAll(/[-:]|\..*/g, '')
  const folder = await mkdtemp(join(checks, `${time}-`))
  const input = join(folder, files.history)
  await writeFile(input, historyWriters.jsonl(history))
  const report = join(folder, files.report)
  await writeFile(report, await htmlReport({ run: undefined, verdict: { ...verdict, input }, history }))
  return report
}
