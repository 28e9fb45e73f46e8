/**
 * Opens untrusted files. A run's folder can come from a bug report: a symbolic link in it could copy a private file
 * into a report, and a named pipe or a device would block its reader for ever.
 */

import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  type Stats,
  statSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { decodeText } from './utf8.ts'

export interface FileRules {
  /** Whether to follow symbolic links. Set it only for a path that the user has named. */
  readonly followsLinks?: boolean
  readonly maxBytes?: number
  /** A folder above the file, in which a stranger can create links. No folder between the two may be one. */
  readonly root?: string
}

/** The default size limit. A Node string holds at most 512 MB, and parsing needs several times the size of the text. */
const MAX_BYTES = 256 * 2 ** 20

const describeKind = (stats: Stats): string => {
  if (stats.isSymbolicLink()) return 'a symbolic link'
  if (stats.isDirectory()) return 'a folder'
  if (stats.isFIFO()) return 'a named pipe'
  return stats.isSocket() ? 'a socket' : 'a device'
}

const requireRegular = (stats: Stats): void => {
  if (!stats.isFile()) throw new Error(`expected a regular file, found ${describeKind(stats)}`)
}

/**
 * Opens a regular file for reading, and returns its descriptor.
 * @throws for any other kind of file, without naming the path
 */
export const openRegularFile = (path: string, rules: FileRules = {}): number => {
  const { followsLinks = false, root = path } = rules
  for (let folder = dirname(path); folder.length > root.length; folder = dirname(folder))
    if (lstatSync(folder).isSymbolicLink()) throw new Error('found a symbolic link in its path')
  // Check the file's type before opening it, because merely opening a device can have side effects.
  requireRegular(followsLinks ? statSync(path) : lstatSync(path))
  // The file could be replaced between the check and the open. These flags and a second check guard against that race.
  const { O_RDONLY, O_NONBLOCK, O_NOFOLLOW } = constants
  const descriptor = openSync(path, O_RDONLY | O_NONBLOCK | (followsLinks ? 0 : O_NOFOLLOW))
  try {
    requireRegular(fstatSync(descriptor))
    return descriptor
  } catch (error) {
    closeSync(descriptor)
    throw error
  }
}

/** Passes the descriptor of an open file to `use`, and closes it afterwards, even after an error. */
export const withDescriptor = <T>(descriptor: number, use: (descriptor: number) => T): T => {
  try {
    return use(descriptor)
  } finally {
    closeSync(descriptor)
  }
}

/** The content of a regular file. @throws like `openRegularFile`, and for a file that is too large */
export const readRegularFile = (path: string, rules: FileRules = {}): Buffer => {
  const { maxBytes = MAX_BYTES } = rules
  return withDescriptor(openRegularFile(path, rules), (descriptor) => {
    const { size } = fstatSync(descriptor)
    if (size > maxBytes) throw new Error(`expected at most ${maxBytes} bytes, found ${size}`)
    return readFileSync(descriptor)
  })
}

/** The text of a regular file. @throws like `readRegularFile`, and for text that is not UTF-8 */
export const readTextFile = (path: string, rules: FileRules = {}): string => decodeText(readRegularFile(path, rules))

/** The sorted names of the regular files in a folder; none if the folder is missing or is a link. */
export const listRegularFiles = (folder: string): readonly string[] =>
  lstatSync(folder, { throwIfNoEntry: false })?.isDirectory()
    ? readdirSync(folder, { withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ name }) => name)
        .toSorted()
    : []

/** Whether a path is missing or an empty regular file. */
export const isMissingOrEmpty = (path: string): boolean => {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  return stats === undefined || (stats.isFile() && stats.size === 0)
}
