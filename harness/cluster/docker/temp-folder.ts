/** Temporary folders that name their owner, so that `schism clean` can remove those of killed processes only. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { isAlive, ownController } from './labels.ts'

const prefix = 'schism-'

/** Makes a folder that the caller removes with `removeFolder`. */
export const makeTempFolder = (): Promise<string> =>
  mkdtemp(join(tmpdir(), `${prefix}${ownController().replace(':', '-')}-`))

/** Gives a new folder to `use` and removes it afterwards, whatever happened. */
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
    const owner = /^schism-(\d+)-(\d+)-/.exec(name)
    if (owner === null) continue
    const controller = `${owner[1]}:${owner[2]}`
    if (controller === ownController() || (!all && isAlive(controller))) continue
    await removeFolder(join(tmpdir(), name))
    removed.push(join(tmpdir(), name))
  }
  return removed
}

/** Unmounts what is mounted inside first: a killed debootstrap leaves /proc there. */
export const removeFolder = async (folder: string): Promise<void> => {
  const mounts = await readFile('/proc/self/mounts', 'utf8').catch(() => '')
  const points = mounts.split('\n').map((line) => line.split(' ')[1] ?? '')
  const inside = points.filter((point) => point.startsWith(`${folder}/`)).toReversed()
  for (const point of inside) await execa('umount', ['-l', point])
  await rm(folder, { recursive: true, force: true })
}
