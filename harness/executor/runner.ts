/** The parent's handle on a child process that executes jobs. Unlike a thread, a process can be killed with its children. */
import type { ChildProcess } from 'node:child_process'
import { INTERRUPTION, type Reason } from '../../results/outcome.ts'
import { formatDuration } from '../../results/report/text.ts'
import { backends } from '../backends/index.ts'
import { monotonicMs } from '../base/clock.ts'
import { forkHelper, killTree } from '../base/platform.ts'
import {
  type ExecutorOptions,
  failedResult,
  type Job,
  type RunObserver,
  type RunResult,
} from './executor.ts'
import type { MessageFromRunner, MessageToRunner } from './runner-main.ts'

/**
 * Time for healing faults and removing containers, ms. A simulation has nothing to clean up, so it only has to stop. Once it has
 * stopped, it gets the same time as a real run, because a kill during the check would lose its violation.
 */
const GRACE_MS = { real: 90_000, simulated: 3000 }

export interface RunnerOptions {
  /** The working directory of the runs; absent: that of this process. */
  readonly cwd?: string | undefined
  readonly printLine?: ((line: string) => void) | undefined
  readonly observer?: RunObserver | undefined
}

export class RunnerProcess {
  /** Whether the process can take another job. */
  isUsable = true
  /** Whether the process died during a run, and so may have left containers behind. */
  hasCrashed = false
  private readonly child: ChildProcess
  private readonly ended: Promise<string>
  private graceMs = GRACE_MS.simulated
  private killer: NodeJS.Timeout | undefined
  private onExecuted: (() => void) | undefined
  private settle: ((result: RunResult) => void) | undefined
  private job: Job | undefined
  private readonly isObserved: boolean

  constructor({ cwd, printLine, observer }: RunnerOptions) {
    this.isObserved = observer !== undefined
    this.child = forkHelper(new URL('./runner-main.js', import.meta.url), {
      cwd,
      stderr: 'inherit',
    })
    this.child.on('message', (message: MessageFromRunner) => {
      if ('line' in message) return printLine?.(message.line)
      if ('event' in message) return observer?.onEvent(this.job!, message.event)
      if ('isExecuted' in message) return this.onExecuted?.()
      if (message.isLast) this.noteCrash()
      this.settle?.(message.result)
    })
    this.ended = new Promise<string>((resolve) => {
      this.child.on('close', (code, signal) => resolve(signal ?? `exit code ${code}`))
      this.child.on('error', (error) => resolve(error.message))
    }).finally(() => {
      this.isUsable = false
    })
  }

  /** Executes a job. Never rejects. @param deadlineMs the run is interrupted after this time, and counts as lost */
  async run(
    job: Job,
    options: ExecutorOptions,
    signal: AbortSignal,
    deadlineMs: number,
  ): Promise<RunResult> {
    const begun = monotonicMs()
    const isSimulated = backends[job.spec.backend].isInMemory
    const fullGraceMs = GRACE_MS.real + options.limits.timeoutMs
    this.graceMs = isSimulated ? GRACE_MS.simulated : fullGraceMs
    if (isSimulated) this.onExecuted = () => this.extendGrace(fullGraceMs)
    let cause: Reason | undefined
    const stop = (reason: Reason): void => {
      cause ??= reason
      this.send('interrupt')
      this.killAfterGrace()
    }
    const interrupt = (): void => stop(INTERRUPTION)
    const message = `the run did not end within ${formatDuration(deadlineMs)}`
    const timer = setTimeout(() => stop({ code: 'run-timeout', message }), deadlineMs)
    signal.addEventListener('abort', interrupt)
    this.job = job
    const { store, limits } = options
    const ending = await this.sendJob({ job, store, limits, isObserved: this.isObserved })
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
    const timer = setTimeout(() => killTree(this.child), this.graceMs)
    await this.ended
    clearTimeout(timer)
  }

  private killAfterGrace(): void {
    this.killer ??= setTimeout(() => killTree(this.child), this.graceMs)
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

  /** Sends a job to the child. Returns its result, or a description of how the process died. */
  private sendJob(message: MessageToRunner): Promise<RunResult | string> {
    return new Promise((resolve) => {
      const onClose = (): void => void this.ended.then(resolve)
      this.settle = (result) => {
        this.child.off('close', onClose).off('error', onClose)
        resolve(result)
      }
      this.child.once('close', onClose).once('error', onClose)
      this.send(message)
    })
  }

  private noteCrash(): void {
    this.isUsable = false
    this.hasCrashed = true
    // Kill the whole process tree, because tested programs may have outlived the child.
    killTree(this.child)
  }

  private send(message: MessageToRunner): void {
    // Ignore send errors: if the child has died, its exit handler settles the job.
    this.child.send(message, () => {})
  }
}
