/**
 * Hides the differences in paths and files between Linux, macOS and Windows. `harness/base/platform.ts` does the same
 * for processes; this half is here because the store needs it. Paths that schism records or sends always have forward
 * slashes.
 */

import { closeSync, fsyncSync, openSync, renameSync, symlinkSync, unlinkSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import { codeOf } from '../checkers/core/js-values.ts'

export const isWindows = process.platform === 'win32'

export const withForwardSlashes = (path: string): string => path.replaceAll(sep, '/')

/** Like `relative`, with forward slashes. A path on another drive stays absolute. */
export const relativePath = (from: string, to: string): string => withForwardSlashes(relative(from, to))

/** Whether a path is inside a folder, and is not the folder itself. Does not follow links. */
export const isInside = (folder: string, path: string): boolean => {
  const way = relativePath(folder, path)
  return way !== '' && way.split('/')[0] !== '..' && !isAbsolute(way)
}

/** Splits text such as `C:\data:/data:ro` at its colons, except for the colon after a leading Windows drive letter. */
export const splitAtColons = (text: string): readonly string[] =>
  text.split(isWindows ? /(?<!^[a-z]):|:(?![\\/])/i : ':')

const BUSY = ['EPERM', 'EACCES', 'EBUSY', 'ENOTEMPTY']
const BUSY_ATTEMPTS = 40
const BUSY_PAUSE_MS = 25

/**
 * Whether Windows refused to replace or remove a file because another process, such as a virus scanner, has it open.
 */
export const isFileBusyError = (error: unknown): boolean => isWindows && BUSY.includes(codeOf(error))

/** Renames a file over another. On Windows it retries for up to a second while the old file is open. */
export const replaceFile = (from: string, to: string): void => {
  for (let attempt = 1; ; attempt++) {
    try {
      renameSync(from, to)
      return
    } catch (error) {
      if (!isFileBusyError(error) || attempt === BUSY_ATTEMPTS) throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BUSY_PAUSE_MS)
    }
  }
}

/**
 * Syncs a folder, so that new files in it survive a power failure. Does nothing on Windows, which cannot sync folders.
 */
export const syncFolder = (folder: string): void => {
  if (isWindows) return
  const file = openSync(folder, 'r')
  fsyncSync(file)
  closeSync(file)
}

/**
 * Links to a folder. On Windows the link is a junction, which needs no privileges.
 * @param target relative to the link's folder
 */
export const linkFolder = (target: string, link: string): void =>
  isWindows ? symlinkSync(resolve(dirname(link), target), link, 'junction') : symlinkSync(target, link)

/** Renames a link to a folder over another. Windows cannot do that in one step. */
export const replaceLink = (from: string, to: string): void => {
  try {
    renameSync(from, to)
  } catch (error) {
    if (!isFileBusyError(error)) throw error
    unlinkSync(to)
    renameSync(from, to)
  }
}
