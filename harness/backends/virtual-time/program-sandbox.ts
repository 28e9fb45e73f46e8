/**
 * Decides what a Maelstrom program sees on virtual time. Paths and variables are inputs like any other: they move the
 * stack and change what a runtime allocates. So the project and the home folder are always at the same paths, and the
 * program gets only the variables that it may need. The same seed then gives the same bytes in another folder, for
 * another user and in another shell.
 */
import { accessSync, constants, existsSync, lstatSync, readdirSync, realpathSync } from 'node:fs'
import { delimiter, isAbsolute, join, relative, resolve } from 'node:path'
import { collectErrorMessages } from '../../base/errors.ts'
import { isFile, listMountPoints } from '../../base/platform.ts'
import { addGivenVariables } from '../../base/secrets.ts'
import { findProgram, findProject, isWithin, listOutermost, RUNTIMES } from '../shared/maelstrom/project.ts'
import type { Journal } from './journal.ts'
import { chooseProgramVariables, type ProgramVariables } from './variables.ts'

export const PROJECT_FOLDER = '/schism/project'
export const HOME_FOLDER = '/schism/home'
export const DATA_FOLDER = '/schism/data'

/** The sandbox has its own versions of these folders. */
const PRIVATE_FOLDERS = ['dev', 'proc', 'sys', 'tmp', 'run', 'schism']
const SYSTEM_PATH = ['/usr/local/bin', '/usr/bin', '/bin']

export const FIXED_VARIABLES = {
  LANG: 'C.UTF-8',
  TZ: 'UTC',
  HOME: HOME_FOLDER,
  LD_PRELOAD: '/dev/.preload.so',
  // The supervisor cannot trap RDRAND and RDSEED, so OpenSSL must not use them.
  OPENSSL_ia32cap: '~0x4000000000000000:~0x40000',
  // OpenSSL makes other system calls with each host's settings file.
  OPENSSL_CONF: '/dev/null',
  // Otherwise the first run would write .pyc files, and the second would differ from it.
  PYTHONDONTWRITEBYTECODE: '1',
  // AddressSanitizer objects to LD_PRELOAD, and its search for leaks needs ptrace.
  ASAN_OPTIONS: 'verify_asan_link_order=0:detect_leaks=0',
}

export interface ProgramSandbox {
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly folder: string
  /** Pairs of a path on the host and its path in the sandbox. */
  readonly mounts: readonly (readonly [string, string])[]
  /** They cover the project, the working folder and the home folder. A later one may lie in an earlier one. */
  readonly layers: readonly Layer[]
  readonly variables: ProgramVariables
}

export interface Layer {
  /** A real path of the host. */
  readonly path: string
  /**
   * Whether something is mounted below it. An overlay would hide that, and only root may do so. Each of its folders
   * and large files then has a layer of its own.
   */
  readonly isSplit: boolean
}

/** A split layer has copies of its smaller files. */
export const MAX_COPIED_BYTES = 2 ** 24

export const planLayers = (folders: readonly string[], mountPoints = listMountPoints()): readonly Layer[] => {
  const plan = (path: string): readonly Layer[] => {
    if (!mountPoints.some((point) => point !== path && isWithin(path, point))) return [{ path, isSplit: false }]
    const parts: string[] = []
    // The program could not read such a part either.
    for (const name of readdirSync(path).filter((one) => path !== '/' || !PRIVATE_FOLDERS.includes(one)))
      collectErrorMessages(() => {
        const part = join(path, name)
        const found = lstatSync(part)
        accessSync(part, constants.R_OK)
        if (found.isDirectory() || found.size > MAX_COPIED_BYTES) parts.push(part)
      })
    return [{ path, isSplit: true }, ...parts.flatMap(plan)]
  }
  return listOutermost(folders.map((folder) => realpathSync.native(folder))).flatMap(plan)
}

/** Converts a path in the sandbox to the path of the same file on the host. */
export const findOnHost = (mounts: ProgramSandbox['mounts'], path: string): string => {
  const mount = mounts.findLast(([, target]) => isWithin(target, path))
  return mount ? join(mount[0], relative(mount[1], path)) : path
}

const isInside = (path: string, folder: string): boolean => !relative(folder, path).startsWith('..')

const isLinkOutOf = (folder: string, path: string): boolean =>
  isInside(path, folder) && isFile(path) && !isInside(realpathSync.native(path), realpathSync.native(folder))

export const planProgramSandbox = (
  argv: readonly string[],
  cwd = process.cwd(),
  shell: NodeJS.ProcessEnv = process.env,
): ProgramSandbox => {
  const program = findProgram(argv, cwd)
  const project = findProject(program, cwd)
  const moved = listMovedFolders(project, shell.HOME)
  const move = (path: string): string => {
    const pair = moved.find(([source]) => isAbsolute(path) && isInside(path, source))
    return pair === undefined ? path : join(pair[1], relative(pair[0], path))
  }
  const moveList = (paths: string): string => paths.split(delimiter).map(move).join(delimiter)
  // A relative path must stay valid, so the working folder moves only with the project.
  const hasRelativePath = argv.some((word) => !isAbsolute(word) && existsSync(resolve(cwd, word)))
  const folder = isInside(cwd, project) || hasRelativePath ? cwd : project
  const folders = [cwd, ...argv.map((word) => resolve(cwd, word)).filter(existsSync)]
  const fixed = ['PATH', ...Object.keys(FIXED_VARIABLES)]
  const variables = chooseProgramVariables({ program, folders, project }, shell, fixed)
  const passed = variables.passed.map((name) => [name, shell[name]!])
  const path = reducePath(shell.PATH ?? '', argv)
  // A relative link out of the project, as from `npm install FOLDER`, would break if it moved with the project.
  const linked = argv.filter((word) => isLinkOutOf(project, resolve(cwd, word)))
  const mentioned = [
    ...argv,
    ...linked.flatMap((word) => [resolve(cwd, word), realpathSync.native(resolve(cwd, word))]),
    folder,
    ...path,
    ...passed.flatMap(([, value]) => value!.split(delimiter)),
  ]
  return {
    argv: argv.map((word) => (linked.includes(word) ? resolve(cwd, word) : move(word))),
    env: {
      ...Object.fromEntries(passed.map(([name, value]) => [name, moveList(value!)])),
      ...FIXED_VARIABLES,
      PATH: path.map(move).join(delimiter),
    },
    folder: move(folder),
    mounts: [...listHostFolders(mentioned).map((one) => [one, one] as const), ...moved],
    layers: planLayers([folder, ...moved.map(([source]) => source)]),
    variables,
  }
}

/** Planning reads the project's sources, so runs that share a journal also share their plan. */
export const recallProgramSandbox = (
  argv: readonly string[],
  journal: Journal | undefined,
  shell = process.env,
): ProgramSandbox => {
  const plan = () => planProgramSandbox(argv, process.cwd(), shell)
  const sandbox = journal?.recall(JSON.stringify([argv, shell]), plan) ?? plan()
  addGivenVariables(Object.fromEntries(sandbox.variables.passed.map((name) => [name, shell[name]])))
  return sandbox
}

/**
 * The project comes first, because it is often inside the home folder. Runtimes find the user's packages through HOME.
 */
const listMovedFolders = (project: string, home = ''): ProgramSandbox['mounts'] => {
  const hasHome = isAbsolute(home) && home !== '/' && existsSync(home)
  return [[project, PROJECT_FOLDER], ...(hasHome ? [[home, HOME_FOLDER] as const] : [])]
}

/** Lists the host's top-level folders. Of /tmp, it lists only the entries that the command or its variables mention. */
export const listHostFolders = (mentioned: readonly string[]): readonly string[] => {
  const topLevel = readdirSync('/').filter((name) => !PRIVATE_FOLDERS.includes(name))
  const temporary = mentioned.flatMap((word) => /(?:^|=)(\/(?:tmp|run)\/[^/]+)/.exec(word)?.[1] ?? [])
  return [...new Set([...topLevel.map((name) => `/${name}`), ...temporary])].filter(existsSync)
}

/** Keeps the folders of a PATH that provide a runtime or a word of the command, and adds the system's. */
const reducePath = (path: string, argv: readonly string[]): readonly string[] => {
  const folders = path.split(delimiter).filter(isAbsolute)
  const providers = [...RUNTIMES, ...argv].map((name) => folders.find((folder) => isFile(join(folder, name))))
  return [...new Set([...folders.filter((folder) => providers.includes(folder)), ...SYSTEM_PATH])]
}
