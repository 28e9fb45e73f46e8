/**
 * Identifies the code that a run executes, so that a hunt can tell whether earlier results still hold. A digest may
 * change without need. It is undefined if the files cannot all be read.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, delimiter, isAbsolute, join, resolve } from 'node:path'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { computeDigest } from '../../base/digest.ts'
import { isFile } from '../../base/platform.ts'
import { isGitHistory } from '../shared/git-history.ts'
import { isWithin, listOutermost } from '../shared/maelstrom/project.ts'
import { hasOnlyOwnOutput } from '../shared/own-output.ts'
import { listLibraries, SHARED_OBJECT } from './in-engine/libraries.ts'
import { findOnHost, PROJECT_FOLDER, type ProgramSandbox } from './program-sandbox.ts'

const MAX_FILES = 200_000
/** A larger file counts by its size and its time, which is quick but holds only on this host. */
const MAX_READ_BYTES = 64e6
/** Installing a package changes an entry this deep, as in `lib/python3.11/site-packages/NAME`. */
const PACKAGE_DEPTH = 3
/** A variable may name a whole runtime, as in `$PYENV_ROOT/versions/3.11/lib/python3.11/site-packages`. */
const GIVEN_DEPTH = 5

interface Walk {
  /** Whether the files in `node_modules` count by their size and time. */
  readonly hasQuickPackages?: boolean
  /** If set, nothing is read, and the walk ends at this depth. */
  readonly maxDepth?: number
  /** Gets each file that is read, and may be a program or a plug-in. */
  readonly onProgram?: (path: string) => void
}

const digestTrees = (roots: readonly string[], { hasQuickPackages, maxDepth, onProgram }: Walk = {}): string => {
  const hash = createHash('sha256')
  const folders = new Set<string>()
  let files = 0
  const visit = (path: string, depth: number, isRead: boolean): void => {
    const status = statSync(path, { throwIfNoEntry: false })
    if (++files > MAX_FILES) throw new Error('too many files')
    if (status === undefined || (depth > 0 && (isGitHistory(path) || hasOnlyOwnOutput(path, status)))) return
    if (!status.isDirectory() || depth === maxDepth) {
      if (isRead && status.isFile() && (status.mode & 0o111 || SHARED_OBJECT.test(path))) onProgram?.(path)
      hash.update(`${path} ${status.mode} ${status.size} `)
      hash.update(isRead && status.isFile() && status.size <= MAX_READ_BYTES ? readFileSync(path) : `${status.ctimeMs}`)
      return
    }
    const real = realpathSync.native(path)
    hash.update(`${path} ${real} `)
    if (folders.has(real)) return
    folders.add(real)
    // schism's version is part of the identity of a hunt anyway.
    if (path.endsWith('/node_modules/schism')) return
    const readsFiles = isRead && !(hasQuickPackages && basename(path) === 'node_modules')
    for (const name of readdirSync(path).toSorted()) visit(join(path, name), depth + 1, readsFiles)
  }
  for (const root of roots) visit(root, 0, maxDepth === undefined)
  return hash.digest('hex')
}

/** A program may read its project, its working folder, the given paths, its libraries and the installed packages. */
const digestSandbox = ({ argv, folder, variables, mounts }: ProgramSandbox): string => {
  const toHostPath = (path: string): string => findOnHost(mounts, path)
  const roots = listOutermost([PROJECT_FOLDER, folder].map(toHostPath))
  // A test file has no command. Its packages are read, so that they count the same after a new installation.
  if (argv.join('') === '') return digestTrees(roots)
  const { PATH = '', HOME = '' } = process.env
  // A word may be an option with a path, as in `--config=../settings`.
  const paths = argv
    .flatMap((word) => [word, word.replace(/^.*?=/, '')])
    .map((word) => toHostPath(resolve(folder, word)))
  const given = [...paths, ...variables.passed.flatMap((name) => process.env[name]!.split(delimiter))]
  const isOutside = (path: string): boolean => isAbsolute(path) && !roots.some((root) => isWithin(root, path))
  const commands = [...PATH.split(delimiter), '/usr/local/bin', join(HOME, '.local/bin')].filter(isAbsolute)
  const installed = commands.flatMap((bin) => [bin, join(bin, '../lib')])
  const programs = paths.filter(isFile)
  const own = digestTrees(roots, { hasQuickPackages: true, onProgram: (path) => programs.push(path) })
  // A library may load those beside it, so its whole folder counts.
  const libraries = listLibraries(programs.map((path) => realpathSync.native(path))).map((path) => resolve(path, '..'))
  return (
    own +
    digestTrees([...new Set(libraries)].filter(isOutside), { maxDepth: 1 }) +
    digestTrees(given.filter(isOutside), { maxDepth: GIVEN_DEPTH }) +
    digestTrees(installed, { maxDepth: PACKAGE_DEPTH })
  )
}

/** The runs of one command share their sandbox. */
const sandboxDigests = new WeakMap<ProgramSandbox, string>()

/**
 * @param plan has the images, the settings and the bundled code
 * @param mounts the local files that the nodes get
 * @param sandbox that of a program or of the user's own clients, which run from the files of this host
 */
export const digestBuild = (plan: object, mounts: readonly string[], sandbox?: ProgramSandbox): string | undefined =>
  tryOr(undefined, () => {
    const ofSandbox = sandbox ? sandboxDigests.getOrInsertComputed(sandbox, digestSandbox) : ''
    return computeDigest(JSON.stringify(plan), digestTrees(mounts), ofSandbox)
  })
