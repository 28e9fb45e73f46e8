/**
 * Lists the local files to copy into a container, with the modes and owners that a bind mount would show on this
 * platform. Sockets, pipes and devices are skipped, so a container cannot reach a local program through a mount.
 */
import { access, constants, lstat, readdir, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import bytes from 'bytes'
import { messageOf, UsageError } from '../../base/errors.ts'
import { type ArchiveEntry, describeFile } from '../shared/engine/archive.ts'
import { isOwnOutput } from '../shared/own-output.ts'

export interface LocalFiles {
  /** The archive entries. The first is the file or folder itself, named `.`; the others are named `./PATH`. */
  readonly entries: readonly ArchiveEntry[]
  readonly size: number
  /** The paths of the sockets, pipes and devices that were skipped. */
  readonly leftOut: readonly string[]
}

export interface ListOptions {
  readonly isWritable: boolean
  /** Whether the engine is rootless. File owners must then be mapped into its limited range of user ids. */
  readonly isRootless: boolean
  readonly platform?: NodeJS.Platform
}

/** The size is limited because every run copies the files again. */
const MAX_BYTES = 2 * 2 ** 30
const MAX_ENTRIES = 200_000

/**
 * Lists a local file or folder as archive entries.
 * @throws UsageError if a file cannot be read, or a limit is exceeded
 */
export const listLocalFiles = async (from: string, options: ListOptions): Promise<LocalFiles> => {
  const entries: ArchiveEntry[] = []
  const leftOut: string[] = []
  let size = 0
  const visit = async (path: string, name: string): Promise<void> => {
    const found = await lstat(path)
    // Skip schism's own results, which grow with each run and change while they are read.
    if (name !== '.' && isOwnOutput(path, found)) return
    const entry = await describeFile(path, name, found, options.platform)
    if (entry === undefined) return void leftOut.push(path)
    entries.push({
      ...entry,
      header: { ...entry.header, ...mapPermissions(entry, found, options) },
    })
    size += entry.header.size ?? 0
    if (size > MAX_BYTES || entries.length > MAX_ENTRIES)
      throw new Error(
        `expected at most ${bytes(MAX_BYTES)} and ${MAX_ENTRIES} files; mount less, or put the files into the image`,
      )
    if (found.isFile()) await access(path, constants.R_OK)
    if (!found.isDirectory()) return
    for (const inner of (await readdir(path)).toSorted()) await visit(join(path, inner), `${name}/${inner}`)
  }
  try {
    await visit(await realpath(from), '.')
    if (entries.length === 0) throw new Error('found a socket, pipe or device, expected a file or a folder')
  } catch (error) {
    throw new UsageError(`cannot copy ${from} into a container: ${messageOf(error)}`)
  }
  return { entries, size, leftOut }
}

/** The user nobody, and the last id of the range that a rootless engine usually has. */
const NOBODY = 65_534

const mapPermissions = (
  { header: { mode = 0, type } }: ArchiveEntry,
  { uid, gid }: { readonly uid: number; readonly gid: number },
  { isWritable, isRootless, platform = process.platform }: ListOptions,
) => {
  if (platform !== 'linux') {
    // On macOS and Windows, all container users can read mounted files. Avoid world-writable files, which MySQL
    // ignores.
    if (type === 'directory') return { mode: isWritable ? 0o777 : 0o755 }
    return { mode: (mode & 0o100 ? 0o755 : 0o644) | (isWritable ? 0o020 : 0) }
  }
  if (!isRootless) return { uid, gid }
  // The user of a rootless engine is root in its containers.
  return {
    uid: uid === process.getuid?.() ? 0 : NOBODY,
    gid: gid === process.getgid?.() ? 0 : NOBODY,
  }
}
