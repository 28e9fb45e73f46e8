/** Runs checks and records their results. */
import { appendFileSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { execa } from 'execa'
import type { Check, Context, Part } from './part.ts'
import { findState, writeEntry } from './records.ts'
import { root } from './sources.ts'

export interface PartChecks {
  readonly part: Part
  readonly checks: readonly Check[]
}

export interface Settings {
  /** The number of parts that use containers at the same time. */
  readonly jobs: number
  readonly records: string
  /** The folder for the logs and the runs of failed checks. */
  readonly output: string
  readonly signal: AbortSignal
  report(line: string): void
}

const MAX_NOTE_LENGTH = 300

/** Linux may share the processor between sessions before it looks at `nice`, so the session needs a low priority too. */
const AT_LOW_PRIORITY = [
  'sh',
  '-c',
  '{ echo 15 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 15 "$@"',
  'sh',
]

const createContext = (folder: string, signal: AbortSignal, prefix: readonly string[]): Context => {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const log = join(folder, 'output.log')
  return {
    folder,
    exec: async (argv, env = {}) => {
      signal.throwIfAborted()
      appendFileSync(log, `$ ${argv.join(' ')}\n`)
      const [file, ...args] = [...prefix, ...argv]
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

/** Runs all checks, whether or not some fail. A check that `signal` interrupts leaves no result. */
export const runChecks = async (work: readonly PartChecks[], settings: Settings): Promise<void> => {
  const { jobs, records, output, signal, report } = settings
  const total = work.flatMap(({ checks }) => checks).length
  let done = 0

  const runCheck = async (part: Part, check: Check): Promise<void> => {
    const folder = join(output, part.name, check.name.replaceAll(' ', '-'))
    const prefix = part.runs === 'in the background' ? AT_LOW_PRIORITY : []
    const context = createContext(folder, signal, prefix)
    const begun = performance.now()
    const { passed, note } = await check
      .run(context)
      .catch((error: unknown) => ({ passed: false, note: String(error) }))
    if (signal.aborted) return
    const entry = {
      passed,
      on: new Date().toISOString().slice(0, 10),
      seconds: Math.round((performance.now() - begun) / 1000),
      digest: check.digest,
      note: stripVTControlCharacters(note).replaceAll(root, '.').slice(0, MAX_NOTE_LENGTH),
    }
    writeEntry(part, check, entry, records)
    const state = findState(check, { [check.name]: entry })
    report(
      `[${++done}/${total}] ${state}  ${part.name}: ${check.name} (${entry.seconds} s): ${entry.note}`,
    )
    if (passed) rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
    else report(`    see ${folder}`)
  }

  const drain = async (queue: PartChecks[]): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift())
      for (const check of next.checks) if (!signal.aborted) await runCheck(next.part, check)
  }

  const select = (runs: Part['runs']): PartChecks[] => work.filter(({ part }) => part.runs === runs)
  const waiting = select(undefined)
  await Promise.all([
    drain(select('in the background')),
    ...Array.from({ length: jobs }, () => drain(waiting)),
  ])
  await drain(select('alone'))
}
