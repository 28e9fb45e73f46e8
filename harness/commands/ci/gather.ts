/** Copies the runs, pages and findings of shards into the merged folder, so that it works without them. */
import { constants, cpSync, existsSync, lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { readStoredRun } from '../../../results/archive/stored.ts'
import { readStoredHistory } from '../../../results/archive/stored-history.ts'
import { ciFiles } from '../../../results/ci/record.ts'
import { listSubfolders } from '../../../results/contracts/finding.ts'
import { listHuntIds, locatePages, readHuntPage } from '../../../results/contracts/hunt-page.ts'
import { readTextFile } from '../../../results/regular-file.ts'
import { renderHuntPage } from '../../../results/report/render/hunt.ts'
import { files, LATEST, storeFolders, withFileError, writeAtomically, writeRun } from '../../../results/store.ts'
import { mapStrings } from '../../base/foreign-text.ts'
import { renderPage } from '../../judge/report.ts'
import type { StoredCiRecord } from './merge.ts'
import { createRelocation, type Relocate } from './relocate.ts'

/** @throws StoreError */
export const gatherFiles = async ({ folder: shard, record }: StoredCiRecord, folder: string): Promise<void> => {
  if (resolve(shard) !== resolve(folder)) copyFiles(shard, folder)
  if (record.output === undefined || resolve(record.output) === resolve(folder)) return
  const relocate = createRelocation(record.output, folder)
  const [from, store] = [join(shard, ciFiles.runs), join(folder, ciFiles.runs)]
  for (const id of listHuntIds(from)) await relocateHunt(store, id, relocate)
  for (const id of listSubfolders(from)) await relocateRun(resolve(store, id), relocate)
}

const relocateHunt = async (store: string, id: string, relocate: Relocate): Promise<void> => {
  const stored = readHuntPage(store, id)
  const page = mapStrings(stored, relocate)
  if (page === stored) return
  writeAtomically(locatePages(store), `${id}.json`, JSON.stringify(page))
  writeAtomically(locatePages(store), `${id}.html`, (await renderHuntPage(page)).html)
}

const relocateRun = async (folder: string, relocate: Relocate): Promise<void> => {
  const stored = readStoredRun(folder)
  const { run: before, verdict } = stored
  if (before === undefined) return
  for (const name of [files.summary, files.markdown]) {
    const path = join(folder, name)
    if (!existsSync(path)) continue
    writeAtomically(folder, name, relocate(withFileError(path, 'cannot be read', () => readTextFile(path))))
  }
  const run = { ...before, command: relocate(before.command) }
  writeRun(folder, run)
  if (verdict === undefined || !existsSync(join(folder, files.report))) return
  writeAtomically(folder, files.report, await renderPage({ folder, run, verdict }, readStoredHistory(stored).history))
}

const copyFiles = (shard: string, folder: string): void => {
  const left = [LATEST, storeFolders.hunts].map((name) => join(shard, ciFiles.runs, name))
  // A shard may come from a stranger's job, and a link in it could lead to any file of this machine.
  const filter = (path: string): boolean => {
    const stats = lstatSync(path)
    return (stats.isFile() || stats.isDirectory()) && !left.includes(path)
  }
  const options = { recursive: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE, filter }
  for (const name of [ciFiles.runs, ciFiles.findings]) {
    const from = join(shard, name)
    if (existsSync(from)) withFileError(from, 'cannot be copied', () => cpSync(from, join(folder, name), options))
  }
}
