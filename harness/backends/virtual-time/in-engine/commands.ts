/** Finds out what a `--program` or a client program needs in a job container, and refuses one that cannot run there. */
import { accessSync, constants, openSync, readSync } from 'node:fs'
import { basename, delimiter, dirname, extname, isAbsolute, join, resolve } from 'node:path'
import { splitCommand } from '../../../../results/command-line.ts'
import { isInside } from '../../../../results/platform.ts'
import { withDescriptor } from '../../../../results/regular-file.ts'
import { collectErrorMessages } from '../../../base/errors.ts'
import { isFile } from '../../../base/platform.ts'
import type { Target } from '../../backend.ts'

/** Maps the commands of runtimes to their Debian packages. Every job container has Node and the shells. */
const RUNTIME_PACKAGES: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    node: [],
    sh: [],
    bash: [],
    python: ['python3', 'python-is-python3'],
    python3: ['python3', 'python-is-python3'],
    ruby: ['ruby'],
    java: ['default-jre-headless'],
    perl: ['perl'],
    php: ['php-cli'],
    lua: ['lua5.4'],
    escript: ['erlang-base'],
    elixir: ['elixir'],
  }),
)

/** These need their whole installation, and build a program that the user could give instead. */
const BUILD_TOOLS = ['go', 'cargo', 'dotnet', 'zig', 'make']

const RUNTIMES_BY_ENDING: Readonly<Record<string, string>> = { '.py': 'python3', '.rb': 'ruby' }

/** The numbers by which an ELF header names the processors. */
const ELF_MACHINES: Readonly<Record<number, string>> = { 62: 'amd64', 183: 'arm64' }
const MACH_O_MAGICS = ['cffaedfe', 'cefaedfe', 'cafebabe']
/** Enough for a wrapper script. */
const HEAD_BYTES = 4096

/** The words of the user's own command that runs under the supervisor; empty if there is none. */
export const listCommandWords = ({ spec: { userSystem }, source }: Target, cwd = process.cwd()): readonly string[] => {
  const hasProgram = typeof userSystem === 'object' && 'program' in userSystem
  const command = hasProgram ? userSystem.program : source?.protocol === 'stdio' && source.command
  if (!command) return []
  const locate = (word: string): string => {
    // The container has its own runtime at that path.
    const [, name = ''] = /^(?:\/usr)?\/bin\/(\w+)$/.exec(word) ?? []
    if (RUNTIME_PACKAGES.has(name)) return name
    return cwd !== process.cwd() && isFile(resolve(cwd, word)) ? resolve(cwd, word) : word
  }
  const words = (isFile(resolve(cwd, command)) ? [command] : splitCommand(command)).map(locate)
  // A wrapper script may start a program that was built for this host.
  const scripts = words.filter(isFile).map(expandShellScript)
  const findAll = (pattern: RegExp) => scripts.flatMap((text) => text.match(pattern) ?? []).map(locate)
  const installed = findAll(/(?<![\w./-])\/(?!(usr\/)?s?bin\/)[\w./+-]+/g).filter(
    (path) => isProgram(path) && (isInside(cwd, path) || !RUNTIME_PACKAGES.has(basename(path))),
  )
  return [...words, ...findAll(/(?<![\w./-])\.\.?\/[\w./-]+/g).filter(isFile), ...installed]
}

const readHead = (file: string): Buffer => {
  const head = Buffer.alloc(HEAD_BYTES)
  return withDescriptor(openSync(file, 'r'), (fd) => head.subarray(0, readSync(fd, head)))
}

/** Names the platform that a program was built for; undefined for any other file. */
const findPlatform = (file: string): string | undefined => {
  const head = readHead(file)
  if (head.length < 20) return undefined
  if (head.toString('latin1', 0, 4) === '\x7fELF')
    return `Linux on ${ELF_MACHINES[head.readUInt16LE(18)] ?? 'another processor'}`
  // Java's class files begin like Apple's universal binaries.
  if (MACH_O_MAGICS.includes(head.toString('hex', 0, 4)) && extname(file) !== '.class') return 'macOS'
  return head.toString('latin1', 0, 2) === 'MZ' ? 'Windows' : undefined
}

const isProgram = (path: string): boolean =>
  isFile(path) &&
  collectErrorMessages(() => accessSync(path, constants.R_OK | constants.X_OK)).length === 0 &&
  findPlatform(path) !== undefined

const readFirstLine = (file: string): string => /^#!(.*)/.exec(readHead(file).toString())?.[1] ?? ''

/** Returns the beginning of a shell script; empty for any other file. */
const readShellScript = (file: string): string =>
  extname(file) === '.sh' || /\b(ba)?sh\b/.test(readFirstLine(file)) ? readHead(file).toString() : ''

/**
 * Guesses the paths in a shell script without running it. A command or an unknown variable, as in `$(dirname "$0")/lib`
 * or `$HERE/lib`, is taken for the script's folder.
 */
const expandShellScript = (file: string): string =>
  readShellScript(file)
    .replace(/^\s*#.*/gm, '')
    .replace(/\$\((?:[^()]|\([^()]*\))*\)|\$\{(\w+)[^}]*\}|\$(\w+)/g, (_, braced?: string, plain?: string) =>
      String(process.env[braced ?? plain ?? ''] ?? dirname(resolve(file))),
    )
    .replace(/["']/g, '')

/** The values of LD_LIBRARY_PATH that a command or its wrapper scripts set. */
export const listLibraryPaths = (words: readonly string[]): readonly string[] =>
  [...words, ...words.filter(isFile).map(expandShellScript)].flatMap(
    (text) => text.match(/(?<=\bLD_LIBRARY_PATH=)[^\s;]+/g) ?? [],
  )

/** The words by which a script may start a runtime: those of its first line, or all those of a shell script. */
const listScriptWords = (file: string): readonly string[] => [
  RUNTIMES_BY_ENDING[extname(file)] ?? '',
  ...((readShellScript(file) || readFirstLine(file)).match(/\w+/g) ?? []),
]

/** The Debian packages that a command needs. */
export const listRuntimePackages = (words: readonly string[]): readonly string[] => {
  const names = [...words, ...words.filter(isFile).flatMap(listScriptWords)]
  return [...new Set(names.flatMap((name) => RUNTIME_PACKAGES.get(name) ?? []))].toSorted()
}

/**
 * Whether a command may use packages or programs of this host that the container lacks. npm's packages are sent along.
 */
export const usesHostPackages = (words: readonly string[]): boolean =>
  listRuntimePackages(words).length > 0 ||
  listInstalledPrograms(words).length > 0 ||
  words.some((word) => /^(ba)?sh$/.test(word) || (isFile(word) && readShellScript(word) !== ''))

/** Skips `env` and its variables. */
const findCommand = (words: readonly string[]): string | undefined =>
  words.find((word) => word !== 'env' && !/^\w+=/.test(word))

/** The interpreter that a script's first line names. */
const findInterpreter = (file: string): string | undefined => {
  const words = readFirstLine(file)
    .split(/\s+/)
    .map((word) => word.replace(/^(\/usr)?\/bin\/(?=env$)/, ''))
  return findCommand(words.filter((word) => word !== '' && !word.startsWith('-')))
}

/** The name or the path of the program that a command starts, unless the command has its file as a word. */
const findStarted = (words: readonly string[]): string | undefined => {
  const first = findCommand(words)
  return first !== undefined && isFile(first) ? findInterpreter(first) : first
}

/** Finds a program of this host by its name or path. Returns undefined if the container has its own. */
const findInstalled = (command: string): string | undefined => {
  if (RUNTIME_PACKAGES.has(command.replace(/^(\/usr)?\/bin\//, '')) || BUILD_TOOLS.includes(command)) return undefined
  const folders = (process.env.PATH ?? '').split(delimiter).filter(isAbsolute)
  const file = (command.includes('/') ? [command] : folders.map((folder) => join(folder, command))).find(isFile)
  return file !== undefined && isProgram(file) && findPlatform(file)!.startsWith('Linux') ? resolve(file) : undefined
}

/** The programs of this host that a command starts without naming their files: from the PATH, or as interpreters. */
export const listInstalledPrograms = (words: readonly string[]): readonly string[] => {
  const files = words.filter(isFile)
  const executed = files.flatMap((file) => readShellScript(file).match(/(?<=^\s*exec +)[\w.+-]+(?=\s|$)/gm) ?? [])
  const commands = [findStarted(words), ...files.map(findInterpreter), ...executed]
  return [...new Set(commands.flatMap((command) => (command && findInstalled(command)) || []))]
}

/**
 * Says why a command cannot run in a job container, and what to do.
 * @param processor the engine's, such as `arm64`
 * @returns a sentence without its subject; undefined if the command can run
 */
export const whyCommandCannotRun = (words: readonly string[], processor: string): string | undefined => {
  const wanted = `Linux on ${processor}`
  const refuse = (why: string): string => `runs in the container engine here, ${why}`
  for (const file of words.filter(isFile)) {
    const platform = findPlatform(file)
    // Many Maelstrom programs are called "node" themselves.
    const isRuntime = RUNTIME_PACKAGES.has(basename(file)) && basename(dirname(file)) === 'bin' && file !== words.at(-1)
    // A runtime of this host would lack its libraries.
    if (platform === undefined || (platform === wanted && !isRuntime)) continue
    const advice = isRuntime
      ? `write "${basename(file)}" without its path`
      : `build it for ${wanted}, as "GOOS=linux GOARCH=${processor} go build" does`
    return refuse(`but ${file} was built for ${platform === wanted ? 'this host' : platform}: ${advice}`)
  }
  const started = findStarted(words)
  if (started === undefined) return undefined
  const [command, installed] = [basename(started), findInstalled(started)]
  if (RUNTIME_PACKAGES.has(command) || (installed !== undefined && findPlatform(installed) === wanted)) return undefined
  const known = [...RUNTIME_PACKAGES.keys()].join(', ')
  return refuse(`which has no ${command}: give a program for ${wanted}, or use one of ${known}`)
}
