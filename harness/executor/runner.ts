/**
 * The parent's handle on a child process that executes jobs. Unlike a thread, a process can be killed with its
 * children.
 */

import { resolve } from 'node:path'
import chalk from 'chalk'
import { INTERRUPTION, type Reason } from '../../results/contracts/outcome.ts'
import { mapUserFiles } from '../../results/contracts/user-system.ts'
import { withForwardSlashes } from '../../results/platform.ts'
import { formatDuration } from '../../results/report/text.ts'
import type { RemoteWorkspace } from '../backends/backend.ts'
import { backends } from '../backends/index.ts'
import { classifyError } from '../base/classify-error.ts'
import { monotonicMs } from '../base/clock.ts'
import {
  awaitEnd,
  forkHelper,
  type HelperProcess,
  killTree,
  toContainerPath,
  toPortablePath,
} from '../base/platform.ts'
import { type ExecutorOptions, failedResult, type RunObserver, type RunResult, type RunWatcher } from './executor.ts'
import type { Job } from './job.ts'
import { requireOwnFolder, writeFiles } from './run-files.ts'
import type { JobMessage, MessageFromRunner, MessageToRunner } from './runner-main.ts'

/** The usual time for healing faults and removing nodes, ms. */
const STOP_MS = 90_000

export interface RunnerOptions {
  /** The working directory of the runs; absent: that of this process. */
  readonly cwd?: string | undefined
  /** Where the process runs; absent: on this host. */
  readonly workspace?: RemoteWorkspace | undefined
  readonly printLine?: ((line: string) => void) | undefined
  readonly observer?: RunObserver | undefined
}

const forkHere = (cwd: string | undefined, onMessage: (message: MessageFromRunner) => void): HelperProcess => {
  const child = forkHelper(new URL('./runner-main.js', import.meta.url), { cwd, stderr: 'inherit' })
  child.on('message', onMessage)
  return {
    ended: awaitEnd(child),
    // Ignore send errors: if the child has died, its end settles the job.
    send: (message) => child.send(message as MessageToRunner, () => {}),
    kill: () => killTree(child),
  }
}

/** Writes the paths of the user's files so that they are valid in a workspace too. Only those of Windows change. */
const withPortablePaths = (job: Job): Job => {
  let hasMoved = false
  const move = (path: string): string => {
    hasMoved ||= toPortablePath(path) !== path
    return toPortablePath(path)
  }
  const files = mapUserFiles(job.spec, move)
  return hasMoved ? { ...job, spec: { ...job.spec, ...files } } : job
}

/** The job that a runner is executing. */
interface CurrentJob {
  readonly job: Job
  readonly store: string
  readonly watcher: RunWatcher | undefined
  /** Takes the result, or a description of how the process died. */
  settle(ending: RunResult | string): void
}

export class RunnerProcess {
  /** Whether the process can take another job. */
  isUsable = true
  /** Whether the process died during a run, and so may have left containers behind. */
  hasCrashed = false
  private readonly child: HelperProcess
  /** A process that has had no job has nothing to clean up. */
  private graceMs = 3000
  private killer: NodeJS.Timeout | undefined
  private onExecuted: (() => void) | undefined
  private current: CurrentJob | undefined

  constructor(readonly options: RunnerOptions) {
    const receive = (message: MessageFromRunner): void => void this.receive(message)
    this.child = options.workspace?.fork('harness/executor/runner-main.js', receive) ?? forkHere(options.cwd, receive)
    void this.child.ended.then((how) => {
      this.isUsable = false
      this.current?.settle(how)
    })
  }

  /** Executes a job. Never rejects. @param deadlineMs the run is interrupted after this time, and counts as lost */
  async run(
    job: Job,
    options: ExecutorOptions,
    signal: AbortSignal,
    deadlineMs: number,
    watcher?: RunWatcher,
  ): Promise<RunResult> {
    const begun = monotonicMs()
    const { stopMs } = backends[job.spec.backend]
    const fullGraceMs = STOP_MS + options.limits.timeoutMs
    this.graceMs = stopMs ?? fullGraceMs
    // A kill during the check would lose the run's violation.
    if (stopMs !== undefined) this.onExecuted = () => this.extendGrace(fullGraceMs)
    let cause: Reason | undefined
    const stop = (reason: Reason): void => {
      cause ??= reason
      this.send('interrupt')
      this.killAfterGrace()
    }
    const interrupt = (): void => stop(INTERRUPTION)
    const message = `the run did not end within ${formatDuration(deadlineMs)}`
    const timer = setTimeout(() => stop({ code: 'run-timeout', message }), deadlineMs)
    // The user decides how long a shell stays open.
    if (watcher?.stop !== undefined) clearTimeout(timer)
    signal.addEventListener('abort', interrupt)
    const ending = await new Promise<RunResult | string>((settle) => {
      this.current = { job, store: options.store, watcher, settle }
      this.send(this.describeJob(job, options, watcher))
    })
    watcher?.progress?.stop()
    signal.removeEventListener('abort', interrupt)
    clearTimeout(timer)
    this.cancelKill()
    this.onExecuted = undefined
    const tookMs = monotonicMs() - begun
    if (typeof ending === 'string') {
      this.noteCrash()
      const message = `the process of the run ended early (${ending})`
      return failedResult(job, cause ?? { code: 'run-lost', message }, tookMs)
    }
    // A violation found before the deadline still counts.
    const isLost = cause?.code === 'run-timeout' && ending.verdict.outcome === 'interrupted'
    return isLost ? failedResult(job, cause!, tookMs) : ending
  }

  /** Ends the process. A current run is interrupted, and still gets its result. */
  async close(): Promise<void> {
    this.isUsable = false
    this.send('close')
    const timer = setTimeout(() => this.child.kill(), this.graceMs)
    await this.child.ended
    clearTimeout(timer)
  }

  private killAfterGrace(): void {
    this.killer ??= setTimeout(() => this.child.kill(), this.graceMs)
  }

  private cancelKill(): void {
    clearTimeout(this.killer)
    this.killer = undefined
  }

  private extendGrace(graceMs: number): void {
    this.graceMs = graceMs
    if (this.killer === undefined) return
    this.cancelKill()
    this.killAfterGrace()
  }

  private describeJob(job: Job, options: ExecutorOptions, watcher: RunWatcher = {}): JobMessage {
    const { progress, stop } = watcher
    const { workspace, observer } = this.options
    const store = resolve(options.store)
    return {
      colours: chalk.level,
      job: workspace ? withPortablePaths(job) : job,
      limits: options.limits,
      events: progress ? 'live' : observer ? 'faults' : 'none',
      ...(stop && { stop: { atNs: stop.atNs, command: stop.command } }),
      ...(workspace
        ? { store: toContainerPath(store), parentStore: withForwardSlashes(store) }
        : { store: options.store }),
    }
  }

  private async receive(message: MessageFromRunner): Promise<void> {
    const { job, store, settle, watcher: { progress, stop } = {} } = this.current!
    const { printLine, observer } = this.options
    if ('line' in message) return progress ? progress.printLine(message.line) : printLine?.(message.line)
    if ('status' in message) return progress?.[message.status]()
    if ('isExecuted' in message) return this.onExecuted?.()
    if ('isStopped' in message) return stop?.onStop()
    if ('shellEnd' in message) return this.send({ nextNs: (await stop?.onShellEnd(message.shellEnd)) ?? null })
    if ('events' in message) {
      for (const event of message.events) {
        progress?.handleEvent(event)
        if (event.process === 'nemesis') observer?.onEvent(job, event)
      }
      return
    }
    if (message.isLast) this.noteCrash()
    try {
      if (this.options.workspace) requireOwnFolder(message, store)
      writeFiles(message.files ?? {}, store)
      settle(message.result)
    } catch (error) {
      settle(failedResult(job, classifyError(error)))
    }
  }

  private noteCrash(): void {
    this.isUsable = false
    this.hasCrashed = true
    // Kill the whole process tree, because tested programs may have outlived the child.
    this.child.kill()
  }

  private send(message: MessageToRunner): void {
    this.child.send(message)
  }
}
