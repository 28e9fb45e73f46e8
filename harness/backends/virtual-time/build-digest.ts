/**
 * Identifies the code that a run executes, so that a hunt can tell whether earlier results still hold. A digest may
 * change without need. It is undefined if the files cannot all be read.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { delimiter, dirname, isAbsolute, join } from 'node:path'
import { isSchismOutput } from '../../../results/store.ts'
import { computeDigest } from '../../base/digest.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { PROJECT_FOLDER, type ProgramSandbox } from './program-sandbox.ts'

const MAX_FILES = 200_000
/** A larger file counts by its size and its time, which is quick but holds only on this host. */
const MAX_READ_BYTES = 64e6
/** Installing a package changes an entry this deep, as in `lib/python3.11/site-packages/NAME`. */
const PACKAGE_DEPTH = 3
/** A variable may name a whole runtime, as in `$PYENV_ROOT/versions/3.11/lib/python3.11/site-packages`. */
const GIVEN_DEPTH = 5

/** Whether a file only has what a command has printed. Saving the output of a hunt must not make a new build. */
const isOutput = (path: string, { mode, size }: Stats): boolean => {
  if (/\.(log|out|err|txt)$/.test(path)) return (mode & 0o111) === 0
  if (!path.endsWith('.json') || size > MAX_READ_BYTES) return false
  return size === 0 || /^\{\s*"version": ?\d+,\s*"(outcome|schism)":/.test(readFileSync(path, 'latin1'))
}

interface Walk {
  /** What to do with `node_modules`. Default: read it like any other folder. */
  readonly packages?: 'skip' | 'time'
  /** If set, nothing is read, and the walk ends at this depth. */
  readonly maxDepth?: number
}

const digestTrees = (roots: readonly string[], { packages, maxDepth }: Walk = {}): string => {
  const hash = createHash('sha256')
  const folders = new Set<string>()
  let files = 0
  const visit = (path: string, depth: number, isRead: boolean): void => {
    const status = statSync(path, { throwIfNoEntry: false })
    if (++files > MAX_FILES) throw new Error('too many files')
    if (
      status === undefined ||
      (status.isFile() && dirname(path) === process.cwd() && depth > 0 && isOutput(path, status))
    )
      return
    if (!status.isDirectory() || depth === maxDepth) {
      hash.update(`${path} ${status.mode} ${status.size} `)
      hash.update(isRead && status.isFile() && status.size <= MAX_READ_BYTES ? readFileSync(path) : `${status.ctimeMs}`)
      return
    }
    if (folders.has(realpathSync.native(path)) || (depth > 0 && isSchismOutput(path))) return
    folders.add(realpathSync.native(path))
    for (const name of readdirSync(path).toSorted()) {
      const way = name === 'node_modules' ? packages : undefined
      if (name !== '.git' && way !== 'skip') visit(join(path, name), depth + 1, isRead && way !== 'time')
    }
  }
  for (const root of roots) visit(root, 0, maxDepth === undefined)
  return hash.digest('hex')
}

/**
 * A program may load anything of its project, of the paths that it is given, and of the installed packages. A test file
 * has no command, and its packages are in its bundle.
 */
const digestSandbox = ({ argv, variables, mounts }: ProgramSandbox): string => {
  const project = mounts.find(([, target]) => target === PROJECT_FOLDER)![0]
  if (argv.join('') === '') return digestTrees([project], { packages: 'skip' })
  const { PATH = '', HOME = '' } = process.env
  const given = [...argv, ...variables.passed.flatMap((name) => process.env[name]!.split(delimiter))]
  const commands = [...PATH.split(delimiter), '/usr/local/bin', join(HOME, '.local/bin')].filter(isAbsolute)
  const installed = commands.flatMap((folder) => [folder, join(folder, '../lib')])
  const own = digestTrees([project], { packages: 'time' })
  return (
    own +
    digestTrees(given.filter(isAbsolute), { maxDepth: GIVEN_DEPTH }) +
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
export const digestBuild = (plan: object, mounts: readonly string[], sandbox?: ProgramSandbox): string | undefined => {
  let digest: string | undefined
  collectErrorMessages(() => {
    const ofSandbox = sandbox ? (sandboxDigests.get(sandbox) ?? digestSandbox(sandbox)) : ''
    if (sandbox) sandboxDigests.set(sandbox, ofSandbox)
    digest = computeDigest(JSON.stringify(plan), digestTrees(mounts), ofSandbox)
  })
  return digest
}
