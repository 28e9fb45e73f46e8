/** Recognizes schism's own output among the user's files. It is no part of an image, a mount or a build's identity. */
import { fstatSync, lstatSync, readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { isSchismOutput } from '../../../results/store.ts'
import { collectErrorMessages } from '../../base/errors.ts'

/** The standard output and error of this process, and those of the command for which it executes runs. */
const statStreams = (): readonly Stats[] => {
  const streams: Stats[] = []
  for (const fd of [1, 2]) {
    collectErrorMessages(() => streams.push(fstatSync(fd)))
    if (process.send) collectErrorMessages(() => streams.push(statSync(`/proc/${process.ppid}/fd/${fd}`)))
  }
  return streams
}

let streams: readonly Stats[] | undefined

/** Whether a path has schism's mark, or is the file to which this command prints, as in `schism hunt > hunt.log`. */
export const isOwnOutput = (path: string, found: Stats): boolean => {
  if (!found.isFile()) return isSchismOutput(path)
  streams ??= statStreams()
  return streams.some((one) => one.isFile() && one.dev === found.dev && one.ino === found.ino)
}

/** Also true for a folder that has nothing else, such as `results` with the store `results/runs`. */
export const hasOnlyOwnOutput = (path: string, found = lstatSync(path)): boolean => {
  if (isOwnOutput(path, found)) return true
  const names = found.isDirectory() ? tryOr([], () => readdirSync(path)) : []
  return names.length > 0 && names.every((name) => hasOnlyOwnOutput(join(path, name)))
}
