/**
 * The executor behind `--queue`: sends runs to workers and collects exactly one result for each. The coordinator, not
 * Redis, tracks the open jobs. It re-adds a job that Redis has lost, and ignores duplicate results.
 */

import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { QueueEvents } from 'bullmq'
import type { Redis } from 'ioredis'
import type { BackendName } from '../../../results/contracts/backends.ts'
import { INTERRUPTION, type Reason } from '../../../results/contracts/outcome.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { backends, isQuick } from '../../backends/index.ts'
import { classifyError } from '../../base/classify-error.ts'
import { monotonicMs } from '../../base/clock.ts'
import { succeeds } from '../../base/promises.ts'
import { withReasons } from '../../judge/record.ts'
import { type Executor, type ExecutorOptions, failedResult, type RunResult } from '../executor.ts'
import type { Job } from '../job.ts'
import { writeFiles } from '../run-files.ts'
import { shortenEnding, unpackJobResult } from './delivery.ts'
import { BadEntry, reportOnce } from './entries.ts'
import type { RunInputs } from './inputs.ts'
import { describeJob, explainFailure, findStoredJob, signJob } from './jobs.ts'
import {
  ENTRY_TTL_MS,
  formatJobId,
  formatQueueName,
  type Heartbeat,
  JOINED,
  type JobResultPayload,
  jobResultKey,
  type Session,
  type WorkerState,
} from './protocol.ts'
import {
  hidePassword,
  makeBlockingConnectionOptions,
  openQueue,
  openSessionRegistry,
  openWorkerRegistry,
  registerQueues,
  removeQueues,
  type SignedConnection,
  waitAtMost,
} from './redis.ts'
import type { Signer } from './signer.ts'
import { type WorkerFailure, WorkerFailures } from './worker-failures.ts'

export interface CoordinatorOptions extends ExecutorOptions {
  readonly address: string
  readonly redis: Redis
  readonly signer: Signer
  readonly title: string
  readonly inputs: RunInputs
  readonly needsPermission: boolean
  readonly hasServers: boolean
  readonly backends: readonly BackendName[]
  /** Shows progress. */
  readonly printLine: (line: string) => void
  /** Prints a warning, even with `--quiet`. */
  readonly warn: (line: string) => void
}

interface OpenJob {
  readonly id: string
  readonly job: Job
  readonly settle: (ended: Ended) => void
  /** The number of consecutive checks that found the job neither in Redis nor on a worker. */
  missing: number
}

/** `withdrawn`: no worker started the job, or its result is no longer needed. */
type Ended = JobResultPayload | 'withdrawn'

const TICK_MS = 250
/** The number of ticks between checks of all open jobs against Redis. */
const TICKS_PER_CHECK = 8
const TICKS_PER_SWEEP = 240
/** After this time without a worker, the user is told how to start one; ms. */
const NO_WORKER_HINT_MS = 3000
/** How many finished jobs stay in Redis, where the coordinator looks up a job whose result is missing. */
const KEPT_JOBS = 100
/** Time for workers to interrupt their runs and send the results, ms. */
const STOP_MS = 100_000

const NOT_RUN: Reason = { code: 'not-run', message: 'no worker began the run in time' }

export class Coordinator implements Executor {
  private workers: readonly Heartbeat[] = []
  readonly id = randomBytes(6).toString('hex')
  private state: Session['state'] = 'running'
  private readonly queues = new Map<BackendName, ReturnType<typeof openQueue>>()
  private readonly listeners: { close(): Promise<void> }[] = []
  private readonly open = new Map<string, OpenJob>()
  private readonly failures = new WorkerFailures()
  private readonly channel: SignedConnection
  private jobs = 0
  private announcements = 0
  private withdrawAtMs = Number.POSITIVE_INFINITY
  /** The last message printed on each subject, to avoid repeating it. */
  private readonly said = new Map<string, string>()
  /** When the connection to Redis was last (re)established. Workers need a moment to appear after that. */
  private connectedMs = monotonicMs()
  private readonly ending = new AbortController()
  private readonly ticking: Promise<void>

  constructor(private readonly options: CoordinatorOptions) {
    this.channel = {
      redis: options.redis,
      signer: options.signer,
      report: reportOnce(options.warn),
    }
    for (const backend of options.backends) {
      this.queues.set(backend, openQueue(options.redis, this.id, backend))
      const listener = new QueueEvents(formatQueueName(this.id, backend), {
        ...makeBlockingConnectionOptions(options.address),
        lastEventId: '0',
      })
      listener.on('completed', ({ jobId }) => void succeeds(this.collect(jobId)))
      this.listeners.push(listener.on('error', () => {}))
    }
    this.ticking = this.keepTicking()
  }

  get shownAddress(): string {
    return hidePassword(this.options.address)
  }

  /** Lists all workers. For a worker that takes no runs from this session, includes the reason. */
  listWorkers(): WorkerState[] {
    return this.workers.map(({ id, name, schism, runs, running, sessions, trouble }) => {
      const refusal = sessions[this.id] === JOINED ? undefined : sessions[this.id]
      return { id, name, schism, runs, running, ...omitUndefined({ trouble: trouble ?? refusal }) }
    })
  }

  /** The workers that take runs of this kind. */
  workersFor(backend: BackendName): readonly Heartbeat[] {
    return this.workers.filter(({ sessions, capacity }) => sessions[this.id] === JOINED && backend in capacity)
  }

  /** How many runs the workers can execute concurrently; 1 if there are no workers. */
  concurrency(backend: BackendName): number {
    return this.workersFor(backend).reduce((sum, one) => sum + one.capacity[backend]!, 0) || 1
  }

  /** How many jobs keep all workers busy. Simulations are so short that the next one must be waiting already. */
  backlog(backend: BackendName): number {
    return (isQuick(backend) ? 2 : 1) * this.concurrency(backend)
  }

  /** Waits for a worker that takes runs of this kind, or until the signal aborts. */
  async awaitWorker(backend: BackendName, signal: AbortSignal): Promise<void> {
    while (this.workersFor(backend).length === 0 && !signal.aborted && !this.isWithdrawing) {
      this.reportWaiting([backend])
      await delay(TICK_MS / 5)
    }
  }

  /**
   * Waits for a worker of a backend.
   * @returns the abilities that all such workers share; empty if none joined in time
   */
  async awaitAbilities(backend: BackendName, signal: AbortSignal): Promise<readonly string[]> {
    await this.awaitWorker(backend, signal)
    const all = this.workersFor(backend).map(({ abilities }) => abilities)
    return all[0]?.filter((ability) => all.every((own) => own.includes(ability))) ?? []
  }

  /**
   * Executes a job on some worker, and writes its files into the store. Waits as long as there is no worker.
   * @param signal interrupts all runs of the session, not only this one
   */
  async run(job: Job, signal: AbortSignal): Promise<RunResult> {
    signal.addEventListener('abort', this.stop)
    if (signal.aborted) this.stop()
    const failures: WorkerFailure[] = []
    for (;;) {
      const ended = this.isWithdrawing ? 'withdrawn' : await this.send(job)
      if (ended === 'withdrawn') return failedResult(job, signal.aborted ? INTERRUPTION : NOT_RUN)
      const { worker, result } = ended
      const error = result.verdict.outcome === 'error' ? result.verdict.reasons[0] : undefined
      if (worker && error === undefined) this.failures.noteSuccess(worker)
      if (worker && error !== undefined && error.code !== 'run-timeout' && this.state === 'running') {
        failures.push({ worker, reason: error.message, isCrash: error.code === 'run-lost' })
        await this.awaitJoiningWorkers()
        const workers = this.workersFor(job.spec.backend).map(({ id }) => id)
        if (this.failures.shouldRetry(failures, workers)) continue
      }
      return this.receive(ended)
    }
  }

  /** Waits until each worker has joined or refused. A broken worker can fail a run before the others have answered. */
  private async awaitJoiningWorkers(): Promise<void> {
    const deadlineMs = monotonicMs() + ENTRY_TTL_MS
    const isJoining = ({ sessions, trouble }: Heartbeat) => (trouble ?? sessions[this.id]) === undefined
    while (this.workers.some(isJoining) && monotonicMs() < deadlineMs && this.state === 'running')
      await delay(TICK_MS / 5)
  }

  private receive({ result, files, worker }: JobResultPayload): RunResult {
    const { verdict, folder: _, ...rest } = result
    try {
      writeFiles(files, this.options.store)
    } catch (error) {
      return { ...rest, verdict: withReasons(verdict, [classifyError(error)]) }
    }
    const name = this.workers.find(({ id }) => id === worker)?.name
    if (result.report !== undefined) return { ...result, report: shortenEnding(result.report, this.options.store) }
    if (name === undefined || verdict.outcome !== 'error') return result
    // Name the worker in each reason, because this run has no report that says where it failed.
    const reasons = verdict.reasons.map((one) => ({
      ...one,
      message: `worker ${name}: ${one.message}`,
    }))
    return { ...result, verdict: { ...verdict, reasons } }
  }

  private send(asked: Job): Promise<Ended> {
    const job = { ...asked, limits: { ...this.options.limits, ...asked.limits } }
    return new Promise((settle) => this.openJob(job, settle))
  }

  private openJob(job: Job, settle: OpenJob['settle']): void {
    const open = { job, id: formatJobId(++this.jobs), settle, missing: 0 }
    this.open.set(open.id, open)
    void succeeds(this.add(open))
  }

  /** After `ms`, withdraws the jobs that no worker has started and rejects new ones. Replaces any earlier deadline. */
  withdrawAfter(ms: number): void {
    this.withdrawAtMs = monotonicMs() + ms
  }

  private get isWithdrawing(): boolean {
    return this.state !== 'running' || monotonicMs() >= this.withdrawAtMs
  }

  /** Interrupts all runs, and gives workers `STOP_MS` to send partial results. */
  private readonly stop = (): void => {
    if (this.state !== 'running') return
    this.state = 'stopping'
    setTimeout(() => this.abandonJobs(), STOP_MS).unref()
  }

  private abandonJobs(): void {
    for (const { id } of [...this.open.values()]) this.settle(id, 'withdrawn')
  }

  /** Ends the session, and removes it from Redis. */
  async close(): Promise<void> {
    const { redis, backends } = this.options
    this.stop()
    this.abandonJobs()
    this.ending.abort()
    await waitAtMost(this.ticking, 500)
    this.state = 'ended'
    await waitAtMost(
      Promise.all([
        ...this.listeners.map((listener) => listener.close()),
        ...[...this.queues.values()].map((queue) => queue.close()),
        this.announce().then(() => removeQueues(redis, this.id, backends)),
      ]),
    )
  }

  private settle(id: string, ended: Ended): void {
    this.open.get(id)?.settle(ended)
    this.open.delete(id)
  }

  /** Adds a job to its queue. This is idempotent, because BullMQ ignores a job whose id already exists. */
  private add({ id, job }: OpenJob) {
    const queue = this.queues.get(job.spec.backend)!
    const options = { jobId: id, removeOnComplete: KEPT_JOBS, removeOnFail: KEPT_JOBS }
    return queue.add(describeJob(job), signJob(this.options.signer, queue.name, id, job), options)
  }

  /** Takes the result of a job out of Redis, if it is there. */
  private async collect(id: string): Promise<void> {
    const { redis, signer, report } = this.channel
    const key = jobResultKey(this.id, id)
    // Use MGET because, unlike GET, it does not fail if the key has the wrong type.
    const [sealed] = await redis.mgetBuffer(key)
    if (!sealed) return
    const delivery = await unpackJobResult(signer, key, sealed)
    if (delivery instanceof BadEntry) report(delivery)
    else this.settle(id, delivery)
    await redis.del(key)
  }

  /** Polls the state of a job, because its events may have been lost. */
  private async check(open: OpenJob): Promise<void> {
    const queue = this.queues.get(open.job.spec.backend)!
    const state = await queue.getJobState(open.id)
    await this.collect(open.id)
    if (!this.open.has(open.id)) return
    const isTaken = this.workers.some(({ jobs }) => jobs.includes(jobResultKey(this.id, open.id)))
    open.missing = !isTaken && (state === 'completed' || state === 'unknown') ? open.missing + 1 : 0
    // Do not add the job again if a worker is running it. The worker sends the result even if Redis has lost the job.
    if (isTaken) return
    const stored = await findStoredJob(this.channel, queue, open.id)
    if (stored instanceof BadEntry) {
      this.channel.report(stored)
      // The corrupt job still occupies its id, so a retry needs a new one.
      if (this.isWithdrawing) this.settle(open.id, 'withdrawn')
      else if (this.open.delete(open.id)) this.openJob(open.job, open.settle)
    } else if (state === 'failed') {
      const message = explainFailure(stored?.failedReason)
      this.settle(open.id, {
        result: failedResult(open.job, { code: 'run-lost', message }),
        files: {},
      })
    } else if (this.isWithdrawing) {
      // `remove` refuses a job that is locked by a live worker.
      if ((await queue.remove(open.id)) === 1) this.settle(open.id, 'withdrawn')
    } else if (open.missing > 1) {
      await queue.remove(open.id)
      await this.add(open)
    }
  }

  private announce(): Promise<void> {
    const { title, inputs, backends, store, needsPermission, hasServers } = this.options
    return openSessionRegistry(this.channel).publish({
      ...inputs,
      id: this.id,
      title,
      backends,
      store,
      needsPermission,
      hasServers,
      state: this.state,
      excluded: Object.fromEntries(this.failures.excluded),
      sequence: ++this.announcements,
      workerClocks: Object.fromEntries(this.workers.map(({ id, clockMs }) => [id, clockMs])),
      sentJobs: this.jobs,
      openJobs: [...this.open.keys()],
    })
  }

  private async keepTicking(): Promise<void> {
    const { warn, backends } = this.options
    const { signal } = this.ending
    const tick = async (nth: number): Promise<void> => {
      this.noteWorkers(await openWorkerRegistry(this.channel).list())
      await this.announce()
      if (nth % TICKS_PER_SWEEP === 1) await registerQueues(this.channel, { id: this.id, backends })
      if (this.isWithdrawing || nth % TICKS_PER_CHECK === 0)
        await Promise.all([...this.open.values()].map((job) => this.check(job)))
    }
    const queue = `the queue ${this.shownAddress}`
    this.said.set('queue', `${queue} is back`)
    for (let nth = 1; !signal.aborted; nth++) {
      const problem = await tick(nth).catch((error: Error) => error)
      if (signal.aborted) return
      const refusal = problem?.name === 'ReplyError' && `refuses commands (${problem.message})`
      const says = problem ? `${refusal || 'does not answer'}; waiting for it` : 'is back'
      this.say('queue', `${queue} ${says}`, warn)
      if (problem) this.connectedMs = monotonicMs()
      if (problem && this.isWithdrawing) this.abandonJobs()
      await succeeds(delay(TICK_MS, undefined, { signal }))
    }
  }

  private noteWorkers(workers: readonly Heartbeat[]): void {
    const { printLine, warn } = this.options
    for (const { id, name } of this.workers)
      if (this.said.has(id) && workers.every((one) => one.id !== id))
        this.say(id, `worker ${name} is gone; other workers repeat its runs`, printLine)
    this.workers = workers
    const willing = workers.filter(({ sessions }) => (sessions[this.id] ?? JOINED) === JOINED)
    this.failures.noteWorkers(willing.map(({ id }) => id))
    for (const { id, name, sessions, trouble } of workers) {
      const reason = trouble ?? sessions[this.id]
      if (reason === JOINED) this.say(id, `worker ${name} joined`, printLine)
      else if (reason !== undefined) this.say(id, `worker ${name} takes no runs: ${reason}`, warn)
    }
    this.reportWaiting([...this.open.values()].map(({ job }) => job.spec.backend))
  }

  private reportWaiting(names: readonly BackendName[]): void {
    if (monotonicMs() - this.connectedMs < NO_WORKER_HINT_MS) return
    const start = `npx schism worker --queue ${this.shownAddress}${this.options.needsPermission ? ' --allow-code' : ''}`
    for (const backend of new Set(names))
      if (this.workersFor(backend).length > 0) this.said.delete(backend)
      else {
        const line = `waiting for a worker that can run ${backends[backend].label}: ${start}`
        this.say(backend, line, this.options.warn)
      }
  }

  private say(subject: string, line: string, print: (line: string) => void): void {
    if (this.said.get(subject) !== line) print(line)
    this.said.set(subject, line)
  }
}
