/**
 * Hides how child processes differ between Linux, macOS and Windows. `results/platform.ts` does the same for paths and
 * files.
 *
 * On Linux and macOS each child leads a process group, so that Ctrl-C does not reach it and one signal reaches all its
 * descendants. Windows has neither groups nor signals. There a child gets its own hidden console, `taskkill` kills its
 * process tree, and Node kills it when its parent dies.
 */
import { type ChildProcess, type ChildProcessWithoutNullStreams, execFile, fork, spawn } from 'node:child_process'
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { tryOr } from '../../checkers/core/try-or.ts'
import { isWindows, relativePath } from '../../results/platform.ts'
import { collectErrorMessages } from './errors.ts'

/** Whether a process can be paused, and can be asked to end by a signal. */
export const hasSignals = !isWindows

/** Why this host cannot run the supervisor; undefined if it can. */
export const whyNotSupportedLinux = (): string | undefined =>
  process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
    ? undefined
    : `needs Linux on x86-64 or arm64, found ${process.platform} on ${process.arch}`

/** Options of `spawn` for a child that `killTree` ends. On Windows, `detached` would open a console window. */
export const processGroupOptions = { detached: !isWindows, windowsHide: true } as const

type Child = Pick<ChildProcess, 'pid' | 'exitCode' | 'signalCode'>

/** Signals a child and its descendants. Does nothing without `hasSignals`, or if they have ended. */
export const signalTree = ({ pid }: Child, signal: NodeJS.Signals): void => {
  if (hasSignals && pid !== undefined) collectErrorMessages(() => process.kill(-pid, signal))
}

/** Kills a child and its descendants. The child then emits `exit`. */
export const killTree = (child: Child): void => {
  signalTree(child, 'SIGKILL')
  // Kill by process ID only while the child is still running, because Windows reuses IDs quickly.
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  const { pid } = child
  if (hasSignals || pid === undefined || !isRunning()) return
  // Use the full path, because Windows looks for a command in the working directory first.
  const taskkill = join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', 'taskkill.exe')
  execFile(taskkill, ['/pid', `${pid}`, '/t', '/f'], { windowsHide: true }, () => {
    if (isRunning()) collectErrorMessages(() => process.kill(pid, 'SIGKILL'))
  })
}

/** Asks a child to exit: sends SIGTERM, or on Windows closes its standard input. */
export const terminateGracefully = (child: ChildProcessWithoutNullStreams): void => {
  if (hasSignals) signalTree(child, 'SIGTERM')
  else child.stdin.end()
}

interface HelperOptions {
  readonly cwd?: string | undefined
  readonly env?: NodeJS.ProcessEnv
  readonly stdout?: 'ignore' | 'pipe'
  readonly stderr?: 'ignore' | 'pipe' | 'inherit'
}

/** For new processes. With V8's small start, a short run spends a seventh of its time on collecting young objects. */
export const V8_OPTIONS = ['--min-semi-space-size=16']

/**
 * Forks a helper process that survives Ctrl-C and the death of its parent, so that it can clean up. It exits with
 * `killOwnTree`.
 */
export const forkHelper = (module: URL, options: HelperOptions = {}): ChildProcess => {
  const { stdout = 'ignore', stderr = 'ignore', ...rest } = options
  // On Windows a detached process has no console, and cannot write to its parent's.
  const isRelayed = isWindows && stderr === 'inherit' && process.stderr.isTTY
  const child = fork(fileURLToPath(module), {
    ...rest,
    detached: true,
    execArgv: V8_OPTIONS,
    stdio: ['ignore', stdout, isRelayed ? 'pipe' : stderr, 'ipc'],
  })
  if (isRelayed) child.stderr!.on('data', (text) => process.stderr.write(text))
  return child
}

/** Resolves when a child has ended or has failed to start, with a few words that say how. */
export const awaitEnd = (child: ChildProcess): Promise<string> =>
  new Promise((resolve) => {
    child.on('close', (code, signal) => resolve(signal ?? `exit code ${code}`))
    child.on('error', (error) => resolve(error.message))
  })

/** A helper on this host or on another one. */
export interface HelperProcess {
  /** Sends JSON data. Does nothing if the helper has ended. */
  send(message: unknown): void
  /** Kills the helper with its children. */
  kill(): void
  /** As from `awaitEnd`. */
  readonly ended: Promise<string>
}

/**
 * Whether this process's Node also runs on another Linux with glibc. Node's own builds do; those of distributions do
 * not.
 */
export const isNodePortable = (): boolean => {
  const settings = Object.entries(process.config.variables)
  // Some of these settings are lists of folders, which may be empty.
  const usesLibraries = settings.some(([name, value]) => name.startsWith('node_shared') && value === true)
  if (process.platform !== 'linux' || usesLibraries) return false
  const { header } = process.report.getReport() as { header: { glibcVersionCompiler?: string } }
  return Number.parseInt(header.glibcVersionCompiler?.split('.')[1] ?? '', 10) <= DEBIAN_GLIBC
}

export const toNodeArchitecture = (processor: string): string => (processor === 'amd64' ? 'x64' : processor)

/** Whether this host's programs can run in an engine with this processor. */
export const isHostLike = (processor: string): boolean =>
  process.platform === 'linux' && process.arch === toNodeArchitecture(processor)

/** The minor version of glibc in Debian 12. */
export const DEBIAN_GLIBC = 36

/** Called in a helper from `forkHelper`: kills it and its children, except those that are helpers themselves. */
export const killOwnTree = (): void => void process.kill(isWindows ? process.pid : -process.pid, 'SIGKILL')

/** The mount points that this process sees. Only Linux lists them. */
export const listMountPoints = (): readonly string[] =>
  existsSync('/proc/self/mounts')
    ? Array.from(readFileSync('/proc/self/mounts', 'utf8').matchAll(/^\S* (\S+)/gm), ([, point]) =>
        point!.replaceAll(/\\(\d{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8))),
      )
    : []

/** Starts a user's program with pipes. `killTree` ends it. */
export const spawnProgram = (
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
  cwd?: string,
): ChildProcessWithoutNullStreams =>
  // Only a shell can start a batch file, such as `npx.cmd`.
  isWindows && /\.(cmd|bat)$/i.test(argv[0]!)
    ? spawn(argv.map((word) => `"${word}"`).join(' '), { ...processGroupOptions, env, cwd, shell: true })
    : spawn(argv[0]!, argv.slice(1), { ...processGroupOptions, env, cwd })

/**
 * Whether a shell exited because it could not start its command. cmd.exe may exit with 1, so its message is checked
 * too.
 */
export const isNotStarted = (exitCode: number | null | undefined, errors = ''): boolean =>
  isWindows
    ? exitCode === 9009 || (exitCode === 1 && /^'.*' is not recognized as an/.test(errors))
    : exitCode === 126 || exitCode === 127

/**
 * Shell script: when its input closes, it kills the process groups listed on the last line and removes the folder `$0`.
 */
const WATCHDOG =
  'while read -r line; do groups=$line; done; for group in $groups; do kill -s KILL -- "-$group"; done; rm -rf "$0"'

export interface Watchdog {
  /** Replaces the list of the children to kill. */
  watch(pids: readonly number[]): void
  stop(): void
}

/**
 * Starts a watchdog process that kills schism's children and removes their folder when schism exits, even by SIGKILL.
 * Does nothing on Windows, where children die with their parent.
 */
export const startWatchdog = (folder: string): Watchdog => {
  if (isWindows) return { watch: () => {}, stop: () => {} }
  const { stdin } = spawn('/bin/sh', ['-c', WATCHDOG, folder], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  stdin.on('error', () => {})
  return { watch: (pids) => stdin.write(`${pids.join(' ')}\n`), stop: () => stdin.end() }
}

/** Asks the kernel whether a signal has stopped a process. macOS has no /proc. */
export const isPaused = async (pid: number): Promise<boolean> => {
  if (!hasSignals) return false
  const state = await readFile(`/proc/${pid}/stat`, 'utf8').then(
    (text) => text.slice(text.lastIndexOf(')') + 2),
    () =>
      new Promise<string>((resolve) => {
        execFile('/bin/ps', ['-o', 'state=', '-p', `${pid}`], (_, output) => resolve(output))
      }),
  )
  return /^\s*T/.test(state)
}

const VM_STATISTICS = '/proc/vmstat'

/** How many processes the kernel has killed for lack of memory since it started; 0 if it does not say. */
export const countMemoryKills = (): number => {
  const counters = existsSync(VM_STATISTICS) ? readFileSync(VM_STATISTICS, 'utf8') : ''
  return Number(/^oom_kill (\d+)/m.exec(counters)?.[1] ?? 0)
}

export const isFile = (path: string): boolean => tryOr(false, () => statSync(path).isFile())

/**
 * The path of a local file in a Linux container that has a copy of it. Only the paths of Windows change.
 * @example toContainerPath('C:\\shop\\app.js', true) // '/mnt/c/shop/app.js'
 */
export const toContainerPath = (path: string, hasDrives = isWindows): string =>
  hasDrives
    ? path.replaceAll('\\', '/').replace(/^([a-z]):(?=\/)/i, (_, drive: string) => `/mnt/${drive.toLowerCase()}`)
    : path

/** Rewrites a path of Windows so that it names the same file in such a container. Any other text stays as it is. */
export const toPortablePath = (path: string): string =>
  isWindows && /\\|^[a-z]:/i.test(path) ? `./${relativePath('.', path)}` : path

const WINDOWS_ENDINGS = ['.exe', '.com', '.cmd', '.bat']

/** Whether a file can be executed directly. Windows decides by the extension, other systems by the file mode. */
export const isExecutable = (file: string): boolean =>
  isWindows
    ? WINDOWS_ENDINGS.some((ending) => file.toLowerCase().endsWith(ending))
    : collectErrorMessages(() => accessSync(file, constants.X_OK)).length === 0

/** Resolves the path of a program. On Windows `./node` also means `./node.exe`. */
export const findProgramFile = (path: string): string | undefined => {
  const endings = isWindows && path !== basename(path) ? WINDOWS_ENDINGS : []
  return [...endings, ''].map((ending) => path + ending).find(isFile)
}

/** Looks a command up on the PATH. Returns the name or path to pass to `spawn`; undefined if it is not found. */
export const findOnPath = (command: string): string | undefined => {
  if (command !== basename(command)) return undefined
  const paths = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, command))
  if (!isWindows) return paths.some(isFile) ? command : undefined
  // This uses `access`, because `stat` fails for the aliases of apps from the Microsoft Store.
  const exists = (file: string): boolean => collectErrorMessages(() => accessSync(file)).length === 0
  return paths
    .flatMap((path) => ['', ...WINDOWS_ENDINGS].map((ending) => path + ending))
    .find((file) => isExecutable(file) && exists(file))
}

/**
 * Returns the command that runs Python. It avoids `python3` on Windows, where that is usually a stub that opens the
 * Microsoft Store.
 */
export const findPython = (): string => (isWindows ? (findOnPath('py') ?? 'python') : 'python3')
