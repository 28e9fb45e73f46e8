/** Runs checks and records their results. */
import { appendFileSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { execa } from 'execa'
import type { Context, Part } from './part.ts'
import { addAttempt, type Status } from './records.ts'
import { root } from './sources.ts'

export interface Settings {
  /** The number of checks that run at the same time. */
  readonly jobs: number
  /** A check starts only if, by its last duration, it ends within this time. */
  readonly limitMs?: number | undefined
  /** What the attempts are recorded with. */
  readonly commit: string
  readonly engine: string
  readonly records: string
  /** The folder for the logs and the runs of failed checks. */
  readonly output: string
  readonly signal: AbortSignal
  report(line: string): void
}

const MAX_NOTE_LENGTH = 300

const createContext = (folder: string, signal: AbortSignal): Context => {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const log = join(folder, 'output.log')
  return {
    folder,
    exec: async (argv, env = {}) => {
      signal.throwIfAborted()
      appendFileSync(log, `$ ${argv.join(' ')}\n`)
      const [file, ...args] = argv
      const output = ['pipe', { file: log, append: true }] as const
      // In a session of its own, the command gets one Ctrl-C and not two. A second one would cut its teardown short.
      const child = execa(file!, args, {
        cwd: root,
        env: { NO_COLOR: '1', ...env },
        detached: true,
        reject: false,
        stdin: 'ignore',
        stdout: output,
        stderr: output,
        maxBuffer: 2 ** 29,
      })
      const interrupt = (): void => void process.kill(-child.pid!, 'SIGINT')
      signal.addEventListener('abort', interrupt)
      const finished = await child
      signal.removeEventListener('abort', interrupt)
      signal.throwIfAborted()
      return finished
    },
  }
}

const runCheck = async ({ part, check }: Status, settings: Settings) => {
  const { records, output, signal, commit, engine } = settings
  const folder = join(output, part.name, check.name.replaceAll(' ', '-'))
  const [at, begun] = [new Date().toISOString(), performance.now()]
  const { passed, note: text } = await check
    .run(createContext(folder, signal))
    .catch((error: unknown) => ({ passed: false, note: String(error) }))
  if (signal.aborted) return undefined
  const seconds = Math.round((performance.now() - begun) / 1000)
  const note = stripVTControlCharacters(text).replaceAll(root, '.').slice(0, MAX_NOTE_LENGTH)
  const attempt = { passed, at, seconds, commit, engine, digest: check.digest, note }
  addAttempt(part, check, attempt, records)
  if (passed) rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  const line = `${part.name}: ${check.name} (${seconds} s): ${note}`
  return passed ? `passed  ${line}` : `failed  ${line}\n    see ${folder}`
}

/**
 * Returns the first check that may start now. Nothing overtakes a check that must run alone, or it would never start.
 */
const chooseNext = (queue: readonly Status[], running: readonly Part[]): Status | undefined => {
  if (running.some(({ runsAlone }) => runsAlone)) return undefined
  const next = queue.find(({ part }) => !running.includes(part))
  return next?.part.runsAlone && running.length > 0 ? undefined : next
}

/**
 * Runs checks in the given order, whether or not some fail, and one of each part at a time. A check that `signal`
 * interrupts leaves no result.
 */
export const runChecks = async (checks: readonly Status[], settings: Settings): Promise<void> => {
  const { jobs, limitMs = Infinity, signal, report } = settings
  const deadline = performance.now() + limitMs
  const running = new Map<Part, Promise<void>>()
  let [queue, done] = [checks, 0]
  const start = async (status: Status): Promise<void> => {
    const line = await runCheck(status, settings)
    running.delete(status.part)
    if (line !== undefined) report(`[${++done}/${checks.length}] ${line}`)
  }
  while (!signal.aborted) {
    queue = queue.filter(({ last }) => performance.now() + (last?.seconds ?? 0) * 1000 < deadline)
    const next = running.size < jobs ? chooseNext(queue, [...running.keys()]) : undefined
    if (next !== undefined) {
      queue = queue.filter((other) => other !== next)
      running.set(next.part, start(next))
    } else if (running.size > 0) await Promise.race(running.values())
    else break
  }
  await Promise.all(running.values())
}
