/**
 * The executor for this host: a pool of child processes that are reused between jobs. Some may be in the container
 * engine.
 */
import { setMaxListeners } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { type BackendName, testsHosts } from '../../results/contracts/backends.ts'
import { INTERRUPTION } from '../../results/contracts/outcome.ts'
import type { RemoteHost, RemoteWorkspace } from '../backends/backend.ts'
import { backends, defaultConcurrency, estimateMs } from '../backends/index.ts'
import { classifyError } from '../base/classify-error.ts'
import { isIsolated } from '../base/isolation.ts'
import { createSerialQueue, succeeds } from '../base/promises.ts'
import { Checkout } from './checkout.ts'
import {
  type Executor,
  type ExecutorOptions,
  failedResult,
  type RunObserver,
  type RunResult,
  type RunWatcher,
} from './executor.ts'
import type { Commit, Job } from './job.ts'
import { type JobContext, JobRunner } from './job-runner.ts'
import { RemoteWorkspaces } from './remote.ts'
import { RunnerProcess } from './runner.ts'
import { CoreSemaphore } from './slots.ts'

export interface LocalExecutorOptions extends ExecutorOptions {
  /** Shows slow steps, such as building a commit. */
  readonly printLine?: (line: string) => void
  /** The number of concurrent runs; absent: the backend's default. */
  readonly jobs?: number | undefined
  /** A run that takes longer counts as lost, ms; absent: the backend's generous default. */
  readonly deadlineMs?: number | undefined
  /**
   * Receives the events of every run. If set, even a job with a watcher gets a child process, so that it can be killed.
   */
  readonly observer?: RunObserver | undefined
}

export class LocalExecutor implements Executor {
  private readonly runners = new Set<RunnerProcess>()
  private readonly idle: RunnerProcess[] = []
  private readonly slots = new Map<BackendName, CoreSemaphore>()
  private readonly here = new JobRunner()
  private readonly inTurn = createSerialQueue()
  readonly remote = new RemoteWorkspaces()
  private readonly checkout = new Checkout()
  /** The commit that is checked out, and the working directory of its runs. */
  private current: { readonly hash: string; readonly cwd: Promise<string> } | undefined

  constructor(private readonly options: LocalExecutorOptions) {}

  concurrency(backend: BackendName): number {
    if (testsHosts({ backend })) return 1
    return this.options.jobs ?? this.remote.processors.get(backend) ?? defaultConcurrency(backend)
  }

  backlog(backend: BackendName): number {
    return this.concurrency(backend)
  }

  /**
   * Executes a job in a child process. A job with a watcher executes in this process instead, because it needs the
   * terminal, unless this host cannot run it.
   */
  run(job: Job, signal: AbortSignal, watcher?: RunWatcher): Promise<RunResult> {
    return this.remote.findHost(job.spec, { progress: this.printLine, signal }).then(
      (host) => this.runOn(host, job, signal, watcher),
      (error: unknown) => failedResult(job, classifyError(error)),
    )
  }

  private readonly printLine = (line: string): void => this.options.printLine?.(line)

  private runOn(
    host: RemoteHost | undefined,
    job: Job,
    signal: AbortSignal,
    watcher: RunWatcher | undefined,
  ): Promise<RunResult> {
    const { backend } = job.spec
    const options = {
      store: this.options.store,
      limits: { ...this.options.limits, ...job.limits },
    }
    if (!this.slots.has(backend)) this.slots.set(backend, new CoreSemaphore(this.concurrency(backend)))
    // Lift the listener limit, because every running job listens to this signal.
    setMaxListeners(0, signal)
    return this.slots.get(backend)!.use(1, async () => {
      if (signal.aborted) return failedResult(job, INTERRUPTION)
      const { observer } = this.options
      // Runs on real hosts need the terminal too, because their fault commands may prompt for a password.
      const needsTerminal = watcher !== undefined || testsHosts({ backend })
      const isHere = !host && (!isIsolated() || (needsTerminal && !job.commit && !observer))
      const context = { ...watcher, ...this.observeHere(job), ...options, signal }
      observer?.onStart(job)
      const running = isHere
        ? this.inTurn(() => this.runHere(job, context))
        : this.runInChild(job, options, signal, host && { host, watcher })
      const result = await running.catch((error) => failedResult(job, classifyError(error)))
      observer?.onEnd(job, result)
      return result
    })
  }

  /** Gives the observer what a child process would send it. */
  private observeHere(job: Job): RunWatcher {
    const { observer } = this.options
    if (observer === undefined) return {}
    const progress: RunWatcher['progress'] = {
      printLine: this.printLine,
      handleEvent: (event) => void (event.process === 'nemesis' && observer.onEvent(job, event)),
      start: () => {},
      stop: () => {},
    }
    return { progress }
  }

  private async runHere(job: Job, context: JobContext): Promise<RunResult> {
    // A simulation never yields to the event loop, so the timers of a search would starve.
    await setImmediate()
    if (job.commit === undefined) return this.here.run(job, context)
    const [home, runner] = [process.cwd(), new JobRunner()]
    process.chdir(await this.checkOut(job.commit, context.signal))
    try {
      return await runner.run(job, context)
    } finally {
      process.chdir(home)
      await runner.close()
    }
  }

  /** Ends all processes, and removes the containers that they have kept. */
  async close(): Promise<void> {
    await this.closeRunners()
    await this.here.close()
    await this.checkout.remove()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private async closeRunners(): Promise<void> {
    await Promise.all([...this.runners].map((runner) => runner.close()))
    this.runners.clear()
    await this.remote.close()
  }

  /**
   * Checks out and builds a commit. Restarts the child processes, because each process caches the user's TypeScript
   * files.
   */
  private checkOut(commit: Commit, signal: AbortSignal): Promise<string> {
    const { hash, build } = commit
    if (this.current?.hash !== hash) {
      if (build !== undefined) this.options.printLine?.(`building ${hash.slice(0, 7)}`)
      const cwd = this.closeRunners().then(() => this.checkout.switchTo(commit, signal))
      this.current = { hash, cwd }
    }
    return this.current.cwd
  }

  private async runInChild(
    job: Job,
    options: ExecutorOptions,
    signal: AbortSignal,
    remote: { readonly host: RemoteHost; readonly watcher: RunWatcher | undefined } | undefined,
  ): Promise<RunResult> {
    const { deadlineMs = estimateMs(job.spec, 'deadline') + options.limits.timeoutMs } = this.options
    const cwd = job.commit && (await this.checkOut(job.commit, signal))
    const workspace = await (remote &&
      this.remote.ensure(remote.host, job, {
        cwd: cwd ?? process.cwd(),
        store: options.store,
        isInspected: remote.watcher?.stop !== undefined,
        progress: this.printLine,
        signal,
      }))
    signal.throwIfAborted()
    const { printLine, observer } = this.options
    const runner = this.takeIdle(workspace) ?? new RunnerProcess({ cwd, workspace, printLine, observer })
    this.runners.add(runner)
    const result = await runner.run(job, options, signal, deadlineMs, remote?.watcher)
    if (runner.isUsable) this.idle.push(runner)
    else this.runners.delete(runner)
    if (runner.hasCrashed) await succeeds(backends[job.spec.backend].clean({ all: false }))
    return result
  }

  private takeIdle(workspace: RemoteWorkspace | undefined): RunnerProcess | undefined {
    const at = this.idle.findLastIndex((one) => one.isUsable && one.options.workspace === workspace)
    if (at >= 0) return this.idle.splice(at, 1)[0]
    // A new runner takes the place of one in another workspace, so that their number stays bounded.
    void this.idle.shift()?.close()
    return undefined
  }
}
