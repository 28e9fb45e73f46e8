/**
 * Gives each node of a program a copy of the user's project, on a host without overlays. Installed packages and build
 * results are too many to copy for each run, so the copy has links to their folders.
 */
import { constants, cpSync, existsSync, lstatSync, mkdirSync, readdirSync, readlinkSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { linkFolder } from '../../../results/platform.ts'
import { isSchismOutput } from '../../../results/store.ts'
import { collectErrorMessages, EnvironmentError } from '../../base/errors.ts'
import { isFile } from '../../base/platform.ts'
import { compareFolders } from '../shared/maelstrom/changes.ts'
import { isWithin } from '../shared/maelstrom/project.ts'
import type { LayerPlan, Layers } from './layer-plan.ts'

const MAX_COPY = { entries: 20_000, bytes: 2 ** 30 }
/** Files that mark a folder of build results, or of packages. */
const CACHE_MARKS = ['CACHEDIR.TAG', 'pyvenv.cfg']

interface Entry {
  readonly path: string
  /** `shared`: the copy has a link to this folder. */
  readonly kind: 'folder' | 'file' | 'link' | 'shared'
}

/** Tools write to `node_modules/.cache`, so that is copied. */
const isInstalled = (folder: string): boolean =>
  basename(dirname(folder)) === 'node_modules'
    ? basename(folder) !== '.cache'
    : basename(folder) === '.git' || CACHE_MARKS.some((name) => existsSync(join(folder, name)))

/** Returns undefined if there is too much to copy. Skips what the program could not read either. */
const listEntries = (
  { folders, store }: LayerPlan,
  isShared: (folder: string) => boolean,
): readonly Entry[] | undefined => {
  const entries: Entry[] = []
  let bytes = 0
  const isTooMuch = (): boolean => entries.length > MAX_COPY.entries || bytes > MAX_COPY.bytes
  const visit = (path: string): void => {
    const found = lstatSync(path)
    if (isTooMuch() || path === dirname(store)) return
    if (found.isFile()) bytes += found.size
    if (found.isFile() || found.isSymbolicLink()) entries.push({ path, kind: found.isFile() ? 'file' : 'link' })
    if (!found.isDirectory() || isSchismOutput(path)) return
    entries.push({ path, kind: isShared(path) ? 'shared' : 'folder' })
    if (entries.at(-1)!.kind === 'shared') return
    for (const name of readdirSync(path)) collectErrorMessages(() => visit(join(path, name)))
  }
  folders.forEach(visit)
  return isTooMuch() ? undefined : entries
}

/** Of a large repository, only the working folder and the folders of the command's files are copied. */
const chooseEntries = (plan: LayerPlan): readonly Entry[] => {
  const { argv, cwd } = plan
  const used = [
    cwd,
    ...argv
      .map((word) => resolve(cwd, word))
      .filter(isFile)
      .map((file) => dirname(file)),
  ]
  const isPackage = (folder: string): boolean => !isWithin(folder, cwd) && isInstalled(folder)
  const isUsed = (folder: string): boolean => used.some((one) => isWithin(folder, one) || isWithin(one, folder))
  const entries = listEntries(plan, isPackage) ?? listEntries(plan, (folder) => isPackage(folder) || !isUsed(folder))
  if (entries !== undefined) return entries
  throw new EnvironmentError(
    `each node of the program needs a copy of ${cwd}, which has more than ${MAX_COPY.entries} files or 1 GB; ` +
      'run schism in a folder that has only the program and its files',
    'unsupported',
  )
}

export const createCopies = (plan: LayerPlan): Layers => {
  const { argv, cwd, folders, store } = plan
  const entries = chooseEntries(plan)
  const move = (node: string, path: string): string => {
    const nth = isAbsolute(path) ? folders.findIndex((folder) => isWithin(folder, path)) : -1
    return nth < 0 ? path : join(store, node, `${nth}`, basename(folders[nth]!), relative(folders[nth]!, path))
  }
  const copy = (node: string, { path, kind }: Entry): void => {
    const to = move(node, path)
    if (kind === 'folder') mkdirSync(to, { recursive: true })
    else if (kind === 'shared') linkFolder(path, to)
    else if (kind === 'link') linkFolder(move(node, resolve(dirname(path), readlinkSync(path))), to)
    else cpSync(path, to, { preserveTimestamps: true, mode: constants.COPYFILE_FICLONE })
  }
  /** A word may be a path, or an option such as `--data=PATH`. A relative path may lead out of its folder. */
  const moveWord = (node: string, word: string): string => {
    const [, option = '', value] = /^([\w-]+=)?(.*)$/s.exec(word)!
    const isOutside = value!.startsWith('..') && existsSync(resolve(cwd, value!))
    return option + move(node, isOutside ? resolve(cwd, value!) : value!)
  }
  return {
    prepare: (node) => {
      if (!existsSync(join(store, node))) for (const entry of entries) collectErrorMessages(() => copy(node, entry))
      return { argv: argv.map((word) => moveWord(node, word)), cwd: move(node, cwd) }
    },
    listChanges: (node) => folders.flatMap((folder) => compareFolders(move(node, folder), folder)),
  }
}
