/**
 * A child process of the local executor, which executes one job at a time. If its parent dies, it heals the faults of
 * its run, removes its containers and ends.
 */

import type { ColorSupportLevel } from 'chalk'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { classifyError } from '../base/classify-error.ts'
import { tuneV8 } from '../base/compiler.ts'
import { Interrupted } from '../base/errors.ts'
import { guardOutput, setColours } from '../base/output-guard.ts'
import { killOwnTree } from '../base/platform.ts'
import { createSerialQueue, succeeds } from '../base/promises.ts'
import { keepThreadPoolAwake } from '../base/thread-pool.ts'
import { abortRunsWithError, hasAbortedRun } from '../base/uncaught.ts'
import type { RunProgress } from '../run/progress.ts'
import { type ExecutorOptions, failedResult, type RunResult, type ShellEnd, type StopWatcher } from './executor.ts'
import type { Job } from './job.ts'
import { JobRunner } from './job-runner.ts'
import { collectFiles, type ResultWithFiles } from './run-files.ts'

export interface JobMessage extends ExecutorOptions {
  readonly job: Job
  /** The colours of the parent, which prints the report. */
  readonly colours: ColorSupportLevel
  /** Which events the parent wants: those of faults, or all that its live progress shows. */
  readonly events: 'none' | 'faults' | 'live'
  readonly stop?: Pick<StopWatcher, 'atNs' | 'command'>
  /** Given if the parent is on another machine: the path of its store. The result then brings the run's files. */
  readonly parentStore?: string
}

/**
 * A message from the parent: a job, the answer to `shellEnd`, `interrupt` to end the current run, or `close` to end the
 * process too.
 */
export type MessageToRunner = JobMessage | { readonly nextNs: number | null } | 'interrupt' | 'close'

/**
 * A message to the parent. `isExecuted` means that only the check and the teardown of the run remain. `isLast` means
 * that this process will exit after an uncaught error.
 */
export type MessageFromRunner =
  | { readonly line: string }
  | { readonly events: readonly HistoryEvent[] }
  | { readonly status: 'start' | 'stop' }
  | { readonly isStopped: true }
  | { readonly shellEnd: ShellEnd }
  | { readonly isExecuted: true }
  | (Partial<ResultWithFiles> & { readonly result: RunResult; readonly isLast?: true })

// This process writes to the parent's standard error, so its output must be filtered too.
guardOutput()
tuneV8()
keepThreadPoolAwake()

const runner = new JobRunner()
const inTurn = createSerialQueue()
let current: { readonly job: Job; readonly interrupt: AbortController } | undefined

/** Sends a message to the parent. Never rejects, even if the parent has died. */
const send = (message: MessageFromRunner): Promise<unknown> => new Promise((sent) => process.send!(message, sent))

/** Forwards progress to the parent's observer, except client operations, which are too frequent. */
const progress: RunProgress = {
  printLine: (line) => void send({ line }),
  handleEvent: (event) => void (event.process === 'nemesis' && send({ events: [event] })),
  start: () => {},
  stop: () => {},
}

/** How long the events of clients wait, so that one message carries many. */
const BATCH_MS = 200
let batch: HistoryEvent[] = []

/** Forwards all that the parent's status line needs. That only counts the operations, so their values stay here. */
const liveProgress: RunProgress = {
  ...progress,
  start: () => void send({ status: 'start' }),
  stop: () => void send({ status: 'stop' }),
  handleEvent: (event) => {
    if (event.process === 'nemesis') return progress.handleEvent(event)
    if (event.type === 'invoke' || batch.push({ ...event, value: null }) > 1) return
    setTimeout(() => {
      void send({ events: batch })
      batch = []
    }, BATCH_MS)
  },
}

let resume: ((nextNs: number | undefined) => void) | undefined

/** Lets the parent decide about the stops of a run. */
const forwardStops = (stop: NonNullable<JobMessage['stop']>): StopWatcher => ({
  ...stop,
  onStop: () => void send({ isStopped: true }),
  onShellEnd: (shellEnd) =>
    new Promise((resolve) => {
      resume = resolve
      void send({ shellEnd })
    }),
})

/** Each run asks the engine to build a user's image again, which should be said only once. */
const imageLines = new Set<string>()

/** Without an observer, only the building of an image shows progress, because it can take minutes. */
const imageProgress: RunProgress = {
  ...progress,
  printLine: (line, topic) => {
    if (topic !== 'build' || imageLines.has(line)) return
    imageLines.add(line)
    void send({ line })
  },
  handleEvent: () => {},
}

/** Kills this process and its children. Otherwise an open socket or a tested program could keep the process alive. */
const end = killOwnTree

const interrupt = (): void => current?.interrupt.abort(new Interrupted())

const close = (): void => {
  interrupt()
  void inTurn(() => succeeds(runner.close())).then(end)
}

process.on('message', (message: MessageToRunner) => {
  if (message === 'interrupt') return interrupt()
  if (message === 'close') return close()
  if ('nextNs' in message) return resume?.(message.nextNs ?? undefined)
  const { job, events, stop, parentStore, colours, ...options } = message
  setColours(colours)
  current = { job, interrupt: new AbortController() }
  const { signal } = current.interrupt
  void inTurn(async () => {
    const result = await runner.run(job, {
      ...options,
      signal,
      onExecuted: () => void send({ isExecuted: true }),
      progress: { none: imageProgress, faults: progress, live: liveProgress }[events],
      ...(stop && { stop: forwardStops(stop) }),
    })
    const whole = parentStore ? collectFiles(result, options.store, parentStore) : { result }
    await send({ ...whole, ...(hasAbortedRun() && { isLast: true }) })
  })
})
process.on('disconnect', close)
process.on('SIGTERM', close)
process.on('uncaughtException', (error) => {
  if (abortRunsWithError(error)) return
  if (current === undefined) return end()
  void send({ result: failedResult(current.job, classifyError(error)), isLast: true }).then(end)
})
// Ignore write errors, because the parent's terminal may have closed.
process.stderr.on('error', () => {})
