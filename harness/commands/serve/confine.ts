/**
 * Restricts the server to the files of runs in the store. Rejects paths that lead out of a run's folder, symbolic
 * links and named pipes.
 */
import { lstatSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { files, runFolder, StoreError } from '../../../results/store.ts'

/** The real path of a run's folder; undefined if there is no such run. Only the store itself may be a link. */
export const resolveRunInStore = (store: string, id: string): string | undefined => {
  try {
    const folder = runFolder(store, id)
    if (!lstatSync(folder).isDirectory()) return undefined
    const real = join(realpathSync.native(store), id)
    return own.every((name) => isPlainOrAbsent(join(real, name))) ? real : undefined
  } catch (error) {
    if (error instanceof StoreError || isMissing(error)) return undefined
    throw error
  }
}

/** Files that the server reads even when the request does not name them. */
const own = [files.run, files.history, files.verdict, files.report, files.logs]

const isPlainOrAbsent = (path: string): boolean => {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  return stats === undefined || stats.isFile() || stats.isDirectory()
}

/**
 * Resolves a file in a folder from `resolveRunInStore`. Returns undefined unless it is a regular file reached without
 * symlinks.
 */
export const resolveFileInRun = (folder: string, path: string): string | undefined => {
  const parts = path.split('/')
  const isOdd = (part: string): boolean => part === '' || part === '.' || part === '..' || /[\\\0]/.test(part)
  if (parts.some(isOdd)) return undefined
  try {
    const full = join(folder, ...parts)
    // The real path differs if any part is a link.
    return realpathSync.native(full) === full && lstatSync(full).isFile() ? full : undefined
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

const isMissing = (error: unknown): boolean => {
  const { code } = error as NodeJS.ErrnoException
  return ['ENOENT', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG', 'EACCES'].includes(code ?? '')
}
