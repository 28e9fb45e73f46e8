/**
 * Runs the built CLI inside the test process, with its runs and its checks. A new process or thread would spend most of
 * its time loading modules.
 */
import { Console } from 'node:console'
import chalk from 'chalk'
import { createSerialQueue } from '../base/promises.ts'
import { importBuilt, withoutIsolation } from './built.ts'

export interface CommandResult {
  readonly exitCode: number
  /** Without the trailing newline, as in `execa`. */
  readonly stdout: string
  readonly stderr: string
}

export interface CommandOptions {
  readonly cwd: string
  readonly env?: Readonly<Record<string, string>>
  /**
   * Gives runs their processes and checks their threads, as for a user. Tests of limits, crashes and trust need that.
   */
  readonly isIsolated?: boolean
  /** Called while the command runs, with each piece of its standard error. */
  readonly onStderr?: (text: string) => void
  /** The command gets Ctrl-C as soon as this returns true. */
  readonly shouldInterrupt?: () => boolean
}

/** Commands run one at a time, because the working directory and the environment are global to the process. */
const inTurn = createSerialQueue()

/** Returns a function that runs `schism` in `cwd`. By default, Docker is unreachable. */
export const commandIn =
  (options: CommandOptions) =>
  (...args: readonly string[]): Promise<CommandResult> =>
    inTurn(() => run(args, options))

const run = async (
  args: readonly string[],
  { cwd, env, isIsolated, onStderr, shouldInterrupt }: CommandOptions,
): Promise<CommandResult> => {
  const { runCommandLine } = await importBuilt<typeof import('../cli/command-line.ts')>('cli/command-line')
  const before = { cwd: process.cwd(), env: { ...process.env }, level: chalk.level, console }
  const [stdout, stderr] = [captureOutput(process.stdout), captureOutput(process.stderr, onStderr)]
  process.chdir(cwd)
  Object.assign(process.env, { DOCKER_HOST: 'unix:///nowhere/docker.sock', NO_COLOR: '1' }, env)
  chalk.level = 0
  globalThis.console = new Console(process.stdout, process.stderr)
  const stopWatching = shouldInterrupt && interruptWhen(shouldInterrupt)
  try {
    const command = () => runCommandLine(args, () => {})
    const exitCode = await (isIsolated ? command() : withoutIsolation(command))
    return { exitCode, stdout: stdout.end(), stderr: stderr.end() }
  } finally {
    stopWatching?.()
    stdout.end()
    stderr.end()
    globalThis.console = before.console
    chalk.level = before.level
    process.chdir(before.cwd)
    // Restore in place. If `process.env` became a plain object, `homedir` and `tmpdir` would miss changes by later
    // tests.
    for (const name of Object.keys(process.env)) if (!(name in before.env)) delete process.env[name]
    Object.assign(process.env, before.env)
  }
}

/**
 * Calls the command's own handler of SIGINT. A real signal would also reach the test runner.
 * @returns a function that cancels it
 */
const interruptWhen = (isDue: () => boolean): (() => void) => {
  const others = process.listeners('SIGINT')
  const timer = setInterval(() => {
    const handler = process.listeners('SIGINT').find((one) => !others.includes(one))
    if (handler === undefined || !isDue()) return
    clearInterval(timer)
    handler('SIGINT')
  }, 20)
  return () => clearInterval(timer)
}

/** Captures writes to stdout or stderr until `end` is called. */
const captureOutput = (to: NodeJS.WriteStream, onText?: (text: string) => void) => {
  const chunks: Buffer[] = []
  const { write } = to
  to.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    chunks.push(Buffer.from(chunk))
    onText?.(chunks.at(-1)!.toString())
    const done = rest.find((one) => typeof one === 'function')
    if (done !== undefined) queueMicrotask(done as () => void)
    return true
  }
  return {
    end: () => {
      to.write = write
      return Buffer.concat(chunks).toString().replace(/\n$/, '')
    },
  }
}
