/** Temporary folders are named after their process, so that `schism clean` removes only those of dead processes. */
import { lstat, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isFileBusyError } from '../../results/platform.ts'
import { wallTime } from './clock.ts'
import { findLiveness, identifyOwnController } from './controller.ts'
import { listMountPoints } from './platform.ts'

const prefix = 'schism-'

/** Makes a folder that the caller removes with `removeFolder`. */
export const makeTempFolder = (): Promise<string> =>
  mkdtemp(join(tmpdir(), `${prefix}${identifyOwnController().replaceAll(':', '-')}-`))

/** Passes a new folder to `use`, and removes it afterwards, even after an error. */
export const withTempFolder = async <T>(use: (folder: string) => Promise<T>): Promise<T> => {
  const folder = await makeTempFolder()
  try {
    return await use(folder)
  } finally {
    await removeFolder(folder)
  }
}

/** Removes the folders of dead processes; with `all` also those of other live ones. Returns their paths. */
export const cleanTempFolders = async (all: boolean): Promise<readonly string[]> => {
  const removed: string[] = []
  for (const name of await readdir(tmpdir())) {
    const controller = /^schism-(\d+)-(\d+)-(\w+)-/.exec(name)?.slice(1).join(':')
    const folder = join(tmpdir(), name)
    if (controller === undefined || !(await isAbandoned(folder, controller, all))) continue
    await removeFolder(folder)
    removed.push(folder)
  }
  return removed
}

/**
 * If we cannot see a folder's process (another container, or an earlier boot), the folder counts as abandoned at this
 * age.
 */
const WEEK_MS = 7 * 86_400_000

const isAbandoned = async (folder: string, controller: string, all: boolean): Promise<boolean> => {
  const found = await lstat(folder).catch(() => undefined)
  // Touch only real folders of this user. Anyone could create a symlink with this name to a place that we must not
  // unmount.
  if (!found?.isDirectory() || found.uid !== (process.getuid?.() ?? found.uid)) return false
  const liveness = findLiveness(controller)
  if (liveness === 'unknown') return wallTime().getTime() - found.mtimeMs > WEEK_MS
  return liveness === 'dead' || (all && controller !== identifyOwnController())
}

/** Removes a folder after unmounting everything inside it. A killed debootstrap leaves /proc mounted there. */
export const removeFolder = async (folder: string): Promise<void> => {
  const inside = listMountPoints()
    .filter((point) => point.startsWith(`${folder}/`))
    .toReversed()
  // Load execa on demand, because every run calls this function and few need it.
  for (const point of inside) await (await import('execa')).execa('umount', ['-l', point])
  await rm(folder, { recursive: true, force: true, maxRetries: 3 }).catch((error: unknown) => {
    // Ignore a busy folder, in which a server may still have a file open. `schism clean` removes it later.
    if (!isFileBusyError(error)) throw error
  })
}
