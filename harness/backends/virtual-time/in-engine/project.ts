/**
 * Chooses the user's files and environment variables for a job container. A run of a built-in system sends none of the
 * files.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, type Stats } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { execaSync } from 'execa'
import type { RunSpec } from '../../../../results/contracts/run.ts'
import { isInside } from '../../../../results/platform.ts'
import { bundle } from '../../../base/bundle.ts'
import { collectErrorMessages } from '../../../base/errors.ts'
import { isFile } from '../../../base/platform.ts'
import { succeeds } from '../../../base/promises.ts'
import { listReferences, toForwardedName } from '../../../base/secret-references.ts'
import type { ImageBuild } from '../../../plugin/container.ts'
import type { Target } from '../../backend.ts'
import { hasOnlyOwnOutput } from '../../shared/own-output.ts'
import { listPlaceholderSpecs } from '../../shared/placeholder-specs.ts'
import { chooseVariables } from '../variables.ts'
import { listCommandWords, listInstalledPrograms } from './commands.ts'
import { FileSet, type IsSkipped, listAncestors, walkTree } from './files.ts'

/** A larger project is not sent as a whole. */
const MAX_PROJECT = { bytes: 256 * 2 ** 20, files: 30_000 }
/** A larger file is sent only if the run names it. */
const MAX_FILE_BYTES = 32 * 2 ** 20
/** A larger file is not searched for the names of variables, unless the run names it. */
const MAX_SEARCHED_BYTES = 2 ** 20

const JAVASCRIPT = /\.[cm]?[jt]sx?$/
const SCRIPT = /\.(py|rb|pl|php|lua|exs?|sh|class|jar)$/
/** Files that decide how those below them are loaded. */
const SETTINGS_FILES = ['package.json', 'tsconfig.json']
/** The outermost folder with one of these is the project that a program sees. */
const PROJECT_MARKS = ['.git', 'node_modules']
/** Files that mark a folder of build results, or of packages for this host. */
const CACHE_MARKS = ['CACHEDIR.TAG', 'pyvenv.cfg']

const isSkipped: IsSkipped = (path, found) => {
  if (PROJECT_MARKS.includes(basename(path)) || hasOnlyOwnOutput(path, found)) return true
  return found.isDirectory() && CACHE_MARKS.some((name) => existsSync(join(path, name)))
}

const isLarge = (found: Stats): boolean => found.isFile() && found.size > MAX_FILE_BYTES

/** Asks Git which files of a folder it ignores. They are often secrets, or were built for this host. */
const listIgnored = (cwd: string): ReadonlySet<string> => {
  const words = 'ls-files -z --others --ignored --exclude-standard --directory'.split(' ')
  const { stdout = '', failed } = execaSync('git', words, { cwd, reject: false })
  const names = failed ? [] : stdout.split('\0').filter((name) => name !== '' && name !== './')
  return new Set(names.map((name) => resolve(cwd, name)))
}

/**
 * Lists a folder that may be a project. Returns undefined for the home folder, and for one that is too large or
 * unreadable.
 */
const listProject = (folder: string) => {
  if (folder === homedir() || isInside(folder, homedir())) return undefined
  const ignored = listIgnored(folder)
  const withheld: string[] = []
  const isLeftOut: IsSkipped = (path, found) => {
    if (isSkipped(path, found)) return true
    const isWithheld = ignored.has(path) || isLarge(found)
    if (isWithheld) withheld.push(path)
    return isWithheld
  }
  const files = new Map<string, Stats>()
  let bytes = 0
  const problems = collectErrorMessages(() => {
    for (const [path, found] of walkTree(folder, isLeftOut)) {
      files.set(path, found)
      bytes += found.size
      if (bytes > MAX_PROJECT.bytes || files.size > MAX_PROJECT.files) throw new Error('too large')
    }
  })
  return problems.length === 0 ? { files, withheld } : undefined
}

/**
 * Adds the widest folder around code that can be sent: its repository, the working folder, or its own folder in that.
 * @returns the paths in it that Git ignores, and the large files
 */
const addProject = (set: FileSet, folder: string, cwd: string): readonly string[] => {
  if (set.files.has(folder)) return []
  const repository = listAncestors(folder).find((one) => existsSync(join(one, '.git')))
  const inner = folder === cwd || isInside(cwd, folder) ? [cwd, folder] : []
  for (const root of new Set([repository ?? [], inner].flat())) {
    const project = listProject(root)
    if (project === undefined) continue
    for (const [path, found] of project.files) set.files.set(path, found)
    return project.withheld
  }
  return []
}

/** Adds the files that a script may import by their names: those of its language beside it. */
const addSiblings = (set: FileSet, file: string): void => {
  if (!SCRIPT.test(file)) return
  for (const name of readdirSync(dirname(file)))
    if (extname(name) === extname(file)) set.addResolved(join(dirname(file), name))
}

/** The images that are built from the user's folders. */
export const listBuilds = ({ system }: Target): readonly ImageBuild[] => {
  // A program may have thousands of sizes, and has no images.
  const sizes = system.imageOf === undefined ? [] : system.sizes.allowed
  const members = sizes.flatMap((size) => system.members(size))
  const own = [...members, ...(system.helpers ?? [])].map((member) => system.imageOf?.(member))
  return [system.image, ...Object.values(system.versions ?? {}), ...own]
    .flatMap((image) => [image, image?.arm64])
    .flatMap((image) => (typeof image === 'object' && 'build' in image ? [image.build] : []))
}

/** Adds what a JavaScript or TypeScript file imports. The runner reports a file that cannot be bundled. */
const addImports = (set: FileSet, file: string): Promise<boolean> =>
  succeeds(
    bundle({
      file,
      onFile: (path) => set.addTree(path),
      outside: async (name, from, find) => {
        const packageName = /^(@[^/]+\/)?[^/]+/.exec(name)![0]
        if (packageName === 'schism') return file
        set.addPackage(packageName, dirname(from))
        const found = await find(name, from)
        // An alias from tsconfig.json leads to a file of the project, whose imports count too.
        return found === undefined || found.includes('node_modules') ? file : undefined
      },
    }),
  )

/** The local files that a compose file or the nodes' settings name. */
const listSystemFiles = (target: Target): readonly string[] => {
  const { spec, system, source, files = [] } = target
  if (spec.userSystem === undefined || source === undefined) return []
  const paths = [...files, ...listBuilds(target).map((one) => resolve(one.folder, one.dockerfile))]
  // The user's `spec` may throw with default options, which the run reports.
  collectErrorMessages(() => {
    for (const { settings } of listPlaceholderSpecs(system).values())
      paths.push(...[settings?.binds ?? [], settings?.copies ?? []].flat().map(({ from }) => from))
  })
  return paths
}

export interface Project {
  readonly set: FileSet
  /** Folders that the container needs, even if they are empty. */
  readonly folders: readonly string[]
  /** The files that the run names. */
  readonly named: readonly string[]
  /** What stays here only because Git ignores it, or for its size. A program may behave differently without it. */
  readonly withheld: readonly string[]
}

/**
 * @param words the names of the user's files and the words of the user's command; those that are no paths are ignored
 */
export const collectProject = async (target: Target, words: readonly string[], cwd: string): Promise<Project> => {
  const set = new FileSet()
  const paths = words.map((word) => resolve(cwd, word)).filter((path) => existsSync(path))
  const installed = listInstalledPrograms(listCommandWords(target, cwd))
  const named = [...paths.filter(isFile), ...installed]
  const systemFiles = listSystemFiles(target).map((path) => resolve(cwd, path))
  // Only code reads files that the run does not name.
  const code = paths.filter((path) => !systemFiles.includes(path)).map((path) => realpathSync.native(path))
  const folders = code.map((path) => (isFile(path) ? dirname(path) : path))
  // `python3 -m node` names no file.
  if (code.length === 0 && listCommandWords(target, cwd).length > 0) folders.push(cwd)
  const ignored = new Set(folders.flatMap((folder) => addProject(set, folder, cwd)))
  for (const path of paths)
    if (isInside(cwd, path) || isFile(path))
      set.addResolved(path, (inner, found) => isSkipped(inner, found) || isLarge(found))
  for (const path of code.filter(isFile)) addSiblings(set, path)
  for (const path of [...systemFiles, ...installed]) set.addResolved(path)
  for (const file of code.filter((path) => isFile(path) && JAVASCRIPT.test(path))) await addImports(set, file)
  const around = [...new Set(folders.flatMap(listAncestors))]
  const findAround = (names: readonly string[]): readonly string[] =>
    around.flatMap((folder) => names.map((name) => join(folder, name))).filter(existsSync)
  for (const file of findAround(SETTINGS_FILES)) set.addTree(file)
  const withheld = [...ignored].filter((path) => !set.files.has(path))
  return { set, folders: [cwd, ...findAround(PROJECT_MARKS)], named, withheld }
}

/** Packages, pages and CI jobs name many variables that no run reads. */
const UNREAD_FILES = /node_modules|\.md$|[\\/]\.(github|gitlab|circleci)/

/**
 * Picks the variables whose names occur in the project or in the run. The others may be secrets that the engine has no
 * use for.
 */
export const pickVariables = (
  { set, named }: Project,
  run: Pick<RunSpec, 'variables'>,
  shell: NodeJS.ProcessEnv,
): Record<string, string> => {
  const names = Object.keys(shell).filter((name) => /^\w+$/.test(name))
  const pattern = new RegExp(`\\b(${names.join('|')})\\b`, 'g')
  const mentioned = new Set<string>()
  for (const [path, found] of set.files)
    if (found.isFile() && found.size <= MAX_SEARCHED_BYTES && !UNREAD_FILES.test(path))
      for (const name of readFileSync(path, 'latin1').match(pattern) ?? []) mentioned.add(name)
  // A compiler joins strings without a separator.
  const programs = named.map((path) => readFileSync(path))
  const isMentioned = (name: string) => mentioned.has(name) || programs.some((bytes) => bytes.includes(name))
  const required = [...listReferences(JSON.stringify(run)), ...Object.keys(run.variables ?? {})]
  return Object.fromEntries([
    ...chooseVariables('container', names, isMentioned).passed.map((name) => [name, shell[name]!]),
    ...required.filter((name) => name in shell).map((name) => [toForwardedName(name), shell[name]!]),
  ])
}
