/**
 * Decides what a Maelstrom program sees on virtual time. Paths and variables are inputs like any other: they move the
 * stack and change what a runtime allocates. So the project and the home folder are always at the same paths, and the
 * program gets only the variables that it may need. The same seed then gives the same bytes in another folder, for
 * another user and in another shell.
 */

import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, delimiter, dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { isFile } from '../../base/platform.ts'
import { addGivenVariables } from '../../base/secrets.ts'
import type { Journal } from './journal.ts'
import { chooseProgramVariables, type ProgramVariables } from './variables.ts'

export const PROJECT_FOLDER = '/schism/project'
const HOME_FOLDER = '/schism/home'
export const DATA_FOLDER = '/schism/data'

/** The sandbox has its own versions of these folders. */
const PRIVATE_FOLDERS = ['dev', 'proc', 'sys', 'tmp', 'run', 'schism']
const SYSTEM_PATH = ['/usr/local/bin', '/usr/bin', '/bin']
/** Commands that a wrapper script or a shebang is likely to look up in the PATH. */
const RUNTIMES = 'node bun deno python python3 ruby java bb dotnet erl elixir perl php lua'.split(' ')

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
  readonly variables: ProgramVariables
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

/** Whether the command starts with the path of a runtime, as in `/usr/bin/python3.11 -m node`. */
const startsWithRuntime = ([command, ...rest]: readonly string[]): boolean =>
  rest.length > 0 &&
  basename(dirname(command!)) === 'bin' &&
  RUNTIMES.includes(basename(command!).replace(/[\d.]+$/, ''))

/** Returns the program's file, if the command names one. A file outside the working folder may be a mere setting. */
const findProgram = (argv: readonly string[], cwd: string): string | undefined => {
  const words = startsWithRuntime(argv) ? argv.slice(1) : argv
  const files = words.map((word) => resolve(cwd, word)).filter(isFile)
  return files.findLast((file) => isInside(file, cwd)) ?? files.at(-1)
}

/**
 * The project comes first, because it is often inside the home folder. Runtimes find the user's packages through HOME.
 */
const listMovedFolders = (project: string, home = ''): ProgramSandbox['mounts'] => {
  const hasHome = isAbsolute(home) && home !== '/' && existsSync(home)
  return [[project, PROJECT_FOLDER], ...(hasHome ? [[home, HOME_FOLDER] as const] : [])]
}

/** Returns the folder that holds everything that the program may load by a relative path. */
const findProject = (program: string | undefined, cwd: string): string => {
  let project = program === undefined || isInside(program, cwd) ? cwd : dirname(program)
  for (let folder = project; folder !== dirname(folder); folder = dirname(folder))
    if (['.git', 'node_modules'].some((name) => existsSync(join(folder, name)))) project = folder
  return project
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
