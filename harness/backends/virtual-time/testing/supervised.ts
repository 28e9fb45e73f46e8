/** Runs one command under a supervisor of its own, for tests. */
import { existsSync } from 'node:fs'
import type { CrashSite } from '../../../../checkers/shared/crash-site.ts'
import { seconds } from '../../../base/clock.ts'
import { Scheduler } from '../../shared/simulated/scheduler.ts'
import { ensureSupervisor } from '../build.ts'
import type { Journal } from '../journal.ts'
import { type JailSettings, type KernelDifference, MOUNTS, Supervisor } from '../supervisor.ts'
import type { ProcessTree, TreeSpec } from '../trees.ts'

const SYSTEM_FOLDERS = ['/bin', '/etc', '/lib', '/lib64', '/opt', '/sbin', '/usr'].filter(existsSync)
const ENV = { PATH: '/usr/local/bin:/usr/bin:/bin', LD_PRELOAD: '/dev/.preload.so' }

/** On arm64, the AddressSanitizer of GCC 12 is slow to start and to end: it adds 17 s to each run in an emulator. */
export const listSanitizers = (processor: string): readonly string[] => [
  '-g1',
  // Optimizing the instrumented code would take longer than all tests that run it.
  '-O0',
  '-U_FORTIFY_SOURCE',
  // `supervisor/snapshot/heap.c` needs the wrappers.
  ...(processor === 'arm64'
    ? ['-fsanitize=undefined']
    : ['-fsanitize=address,undefined', '-Wl,--wrap=realloc,--wrap=free']),
  '-fno-sanitize-recover=all',
]

export const SANITIZERS = listSanitizers(process.arch)

export interface SupervisedOptions extends Partial<Omit<TreeSpec, 'argv'>> {
  /** Replaces the supervisor, for example with a script that starts it. */
  readonly executable?: string
  /** Whether the process tree runs in a jail, as a real server does. It is then user 70 of group 80. */
  readonly hasJail?: boolean
  /** Asks for a jail with other settings. */
  readonly jail?: JailSettings
  readonly seed?: number
  readonly spinLimitMs?: number
  readonly traceFile?: string
  readonly journal?: Journal
  /** More flags for the supervisor's compiler, such as `SANITIZERS`. */
  readonly flags?: readonly string[]
  /** Pairs of a path on the host and its path in the sandbox. The host's system folders are always there. */
  readonly mounts?: readonly (readonly [string, string])[]
  /** Called before the process tree starts, to prepare its jail. */
  onJail?(supervisor: Supervisor): void
  /** Called at time 0, to schedule input or faults. */
  onStart?(tree: ProcessTree, supervisor: Supervisor, clock: Scheduler): void
  onOutput?(text: string, supervisor: Supervisor): void
}

export interface SupervisedResult {
  readonly output: string
  readonly errors: string
  /** The exit code, or the signal that killed the process tree. */
  readonly exit: number | NodeJS.Signals | null
  readonly site: CrashSite | undefined
  /** Why the supervisor gave the process tree up, if it did. */
  readonly stuck: string | undefined
  /** The virtual time at which the process tree ended. */
  readonly ns: number
  readonly digest: string
  /** Those that are more than a call with a fallback. */
  readonly differences: readonly KernelDifference[]
}

/** @throws Error if the supervisor prints anything, as it does when a sanitizer objects */
export const runSupervised = async (
  argv: readonly string[],
  { flags, mounts = [], seed = 1, ...options }: SupervisedOptions = {},
): Promise<SupervisedResult> => {
  const clock = new Scheduler(seconds(100_000))
  const executable = options.executable ?? (await ensureSupervisor(flags))
  const differences: KernelDifference[] = []
  const onDifference = (one: KernelDifference) => one.kind !== 'OPTIONAL' && differences.push(one)
  const supervisor = await Supervisor.start(clock, { ...options, executable, seed, onDifference })
  for (const folder of SYSTEM_FOLDERS) supervisor.bind(folder, folder)
  for (const [source, target] of mounts) supervisor.bind(source, target)
  if (options.hasJail || options.jail) supervisor.createJail(0, 'localhost', { user: 70, group: 80, ...options.jail })
  options.onJail?.(supervisor)

  const printed = { 1: '', 2: '' }
  let stuck: string | undefined
  let site: CrashSite | undefined
  const ended = new Promise<SupervisedResult['exit']>((resolve) => {
    const tree = supervisor.startTree(
      { node: 0, env: ENV, folder: '/tmp', ...options, argv },
      {
        onOutput: (fd, bytes) => {
          printed[fd] += bytes
          if (fd === 1) options.onOutput?.(`${bytes}`, supervisor)
        },
        onStuck: (reason) => {
          stuck = reason
        },
        onExit: (code, signal, found) => {
          site = found
          resolve(code ?? signal)
        },
      },
    )
    options.onStart?.(tree, supervisor, clock)
  })
  const exit = await clock.run(ended).finally(async () => {
    const complaints = await supervisor.close()
    if (complaints !== '') throw new Error(`the supervisor printed: ${complaints}`)
  })
  const { digest } = supervisor
  return {
    output: printed[1],
    errors: printed[2],
    exit,
    site,
    stuck,
    ns: clock.now(),
    digest,
    differences,
  }
}

/** Shows the host's programs and libraries in jail 0, whose image has none. */
export const mountHostPrograms = (supervisor: Supervisor): void => {
  for (const name of ['bin', 'lib', 'lib64', 'usr'].filter((one) => existsSync(`/${one}`))) {
    supervisor.bind(`/${name}`, `${MOUNTS}/${name}`)
    supervisor.send('mount', { node: 0, source: name, target: `/${name}` })
  }
}
