/** Copies the runs, pages and findings of shards into the merged folder, so that it works without them. */
import { constants, cpSync, existsSync, lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { ciFiles } from '../../../results/ci/record.ts'
import { LATEST, storeFolders, withFileError } from '../../../results/store.ts'

/** @throws StoreError */
export const gatherFiles = (shard: string, folder: string): void => {
  if (resolve(shard) === resolve(folder)) return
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
