/** Runs the checks of a pass that have no result yet. */
import { appendFileSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { execa } from 'execa'
import { root } from '../setup.mjs'
import type { Context, Part } from './part.ts'
import { addResult, type Entry, type Result } from './pass.ts'

export interface Settings {
  /** The number of checks that run at the same time. */
  readonly jobs: number
  /** The folder of the pass. */
  readonly pass: string
  readonly signal: AbortSignal
  /** Hears of each new result. */
  report(entry: Entry): void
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

const runCheck = async ({ part, check, folder }: Entry, { pass, signal }: Settings): Promise<Result | undefined> => {
  const begun = performance.now()
  const { passed, note: text } = await check
    .run(createContext(folder, signal))
    .catch((error: unknown) => ({ passed: false, note: String(error) }))
  if (signal.aborted) return undefined
  const seconds = Math.round((performance.now() - begun) / 1000)
  const note = stripVTControlCharacters(text).replaceAll(root, '.').slice(0, MAX_NOTE_LENGTH)
  const result = { part: part.name, check: check.name, passed, seconds, note }
  addResult(pass, result)
  if (passed) rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  return result
}

/**
 * Returns the first check that may start now. Nothing overtakes a check that must run alone, or it would never start.
 */
const chooseNext = (queue: readonly Entry[], running: readonly Part[]): Entry | undefined => {
  if (running.some(({ runsAlone }) => runsAlone)) return undefined
  const next = queue.find(({ part }) => !running.includes(part))
  return next?.part.runsAlone && running.length > 0 ? undefined : next
}

/**
 * Runs the entries without a result in the given order, whether or not some fail, and one of each part at a time. A
 * check that `signal` interrupts leaves no result.
 */
export const runChecks = async (entries: readonly Entry[], settings: Settings): Promise<void> => {
  const { jobs, signal, report } = settings
  const running = new Map<Part, Promise<void>>()
  let queue = entries.filter(({ result }) => result === undefined)
  const start = async (entry: Entry): Promise<void> => {
    const result = await runCheck(entry, settings)
    running.delete(entry.part)
    if (result !== undefined) report({ ...entry, result })
  }
  while (!signal.aborted) {
    const next = running.size < jobs ? chooseNext(queue, [...running.keys()]) : undefined
    if (next !== undefined) {
      queue = queue.filter((other) => other !== next)
      running.set(next.part, start(next))
    } else if (running.size > 0) await Promise.race(running.values())
    else break
  }
  await Promise.all(running.values())
}
