/**
 * The caller's side of a call such as `runTest`. The work happens in a child process (`main.ts`). That keeps drivers,
 * the user's files, secret variables and uncaught errors out of the test process, which may also use fake timers.
 */
import { isAbsolute } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { deriveConclusion, exitCodeOf, exitCodes, INTERRUPTION } from '../../../results/contracts/outcome.ts'
import { relativePath } from '../../../results/platform.ts'
import { UsageError } from '../../base/errors.ts'
import { awaitEnd, forkHelper, killTree } from '../../base/platform.ts'
import type { RunEvent } from './events.ts'
import type { ChildCallOutcome, MessageFromChild, MessageToChild } from './main.ts'
import type { CommonOptions } from './options.ts'
import type { RunCall } from './perform.ts'
import { type Result, RunError } from './result.ts'

/** How long to wait for the child after an abort if no run has started. A user's file may hang while it loads. */
const LOADING_GRACE_MS = 30_000

/**
 * Runs one function such as `runTest` in a child process.
 * @throws UsageError; RunError if it fails; any error from `onEvent`
 */
export const callInChildProcess = async (
  name: RunCall['name'],
  given: CommonOptions,
  run?: unknown,
): Promise<Result> => {
  if (typeof given !== 'object' || given === null || given instanceof URL)
    throw new UsageError(`${name}: expected an object with options, found ${String(given)}`)
  const { signal, onEvent, reject, env, ...options } = given
  const request = toPlainData(name, { name, run, options }) as RunCall
  const ending = signal?.aborted ? { failure: INTERRUPTION } : await performInChild(request, given)
  const result = toResult(ending)
  if ('failure' in ending && exitCodeOf([result]) === exitCodes.usage) throw new UsageError(ending.failure.message)
  if (result.passed || reject === false) return result
  throw new RunError(name, result)
}

/**
 * Converts options to JSON data. File URLs become relative paths, because a finding stores them and must work in any
 * checkout.
 */
const toPlainData = (name: string, data: object): unknown =>
  JSON.parse(
    JSON.stringify(data, (key, value: unknown) => {
      if (typeof value === 'function')
        throw new UsageError(
          `${name}: ${key}: found a function, but runs take place in other processes; name your code by the path or URL of its file`,
        )
      if (typeof value === 'bigint') return String(value)
      if (typeof value !== 'string' || !value.startsWith('file://')) return value
      const path = relativePath(process.cwd(), fileURLToPath(value))
      return path.startsWith('../') || isAbsolute(path) ? path : `./${path}`
    }),
  )

const toResult = (ending: ChildCallOutcome): Result => {
  if ('result' in ending) return ending.result
  const { failure } = ending
  return {
    passed: false,
    ...deriveConclusion([failure]),
    anomalies: [],
    runs: [],
    text: failure.message,
  }
}

/** Resolves when the child and the processes of its runs have all exited, because they all hold its stderr open. */
const performInChild = async (request: RunCall, { signal, onEvent, env }: CommonOptions): Promise<ChildCallOutcome> => {
  const child = forkHelper(new URL('./main.js', import.meta.url), {
    env: { ...process.env, ...env },
    stdout: 'pipe',
    stderr: 'pipe',
  })
  const send = (message: MessageToChild): void => void child.send(message, () => {})
  const kill = (): void => killTree(child)
  const thrown: unknown[] = []
  let ending: ChildCallOutcome | undefined
  let hasRuns = false
  let killer: NodeJS.Timeout | undefined
  const abort = (): void => {
    send('abort')
    killer ??= setTimeout(() => hasRuns || kill(), LOADING_GRACE_MS)
  }
  const emit = (event: RunEvent): void => {
    hasRuns ||= event.type === 'run-start'
    try {
      if (thrown.length === 0) onEvent?.(event)
    } catch (error) {
      thrown.push(error)
      abort()
    }
  }
  child.on('message', (message: MessageFromChild) => {
    if ('event' in message) emit(message.event)
    else ending ??= message
  })
  for (const input of [child.stdout!, child.stderr!])
    createInterface({ input }).on('line', (message) => emit({ type: 'output', message }))
  // Kill leftover processes when the child exits. A program started by a user's file would keep the pipes open.
  child.on('exit', kill)
  signal?.addEventListener('abort', abort)
  send(request)
  const how = await awaitEnd(child)
  signal?.removeEventListener('abort', abort)
  clearTimeout(killer)
  if (thrown.length > 0) throw thrown[0]
  const message = `the process of ${request.name} ended early (${how})`
  return ending ?? { failure: signal?.aborted ? INTERRUPTION : { code: 'run-lost', message } }
}
