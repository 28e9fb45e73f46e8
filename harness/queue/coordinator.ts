/**
 * Sends runs to workers and collects their results, each exactly once. The coordinator, not Redis, knows which runs are open: it
 * adds a job again if Redis has lost it, and ignores a second result for the same job.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { Redis } from 'ioredis'
import bullmq from '#vendor/bullmq'
import type { WorkerState } from '../../results/campaign.ts'
import { defined } from '../../results/defined.ts'
import { monotonicMs } from '../clock.ts'
import { EnvironmentError, LostRun, UsageError, WithdrawnRun } from '../errors.ts'
import { succeeds } from '../promises.ts'
import type { Inputs } from './inputs.ts'
import { listProblems, unpackOutcome, writeFiles } from './outcomes.ts'
import {
  type ClusterName,
  clusterWords,
  JOINED,
  type JobData,
  nameQueue,
  type Outcome,
  outcomeKey,
  type Presence,
  type Report,
  type Session,
} from './protocol.ts'
import {
  giveTime,
  hidePassword,
  openQueue,
  registerQueues,
  removeQueues,
  sessionsIn,
  waitingConnection,
  workersIn,
} from './redis.ts'
import { type Failure, WorkerFailures } from './worker-failures.ts'

export interface CoordinatorOptions {
  readonly address: string
  readonly redis: Redis
  readonly title: string
  readonly inputs: Inputs
  readonly clusters: readonly ClusterName[]
  /** Shows progress. */
  readonly printLine: (line: string) => void
  /** Shows what the user must know, also if the command is quiet. */
  readonly warn: (line: string) => void
}

export interface JobRequest extends JobData {
  readonly cluster: ClusterName
  /** For the dashboard and the workers' messages. */
  readonly title: string
}

interface OpenJob extends JobRequest {
  readonly id: string
  readonly settle: (report: Ended) => void
  /** Checks in a row at which neither Redis nor a worker had it. */
  missing: number
}

/** Without a worker if Redis has given the job up. */
type Ended = (Outcome & Partial<Report>) | 'withdrawn'

const TICK_MS = 250
/** Every so many ticks, all open jobs are compared with Redis. */
const TICKS_A_CHECK = 8
const TICKS_A_SWEEP = 240
/** After this time without a worker, the user is told how to start one; ms. */
const PATIENCE_MS = 3000
/** Finished jobs that the dashboard still shows. */
const KEPT_JOBS = 100
/** Time for workers to interrupt their runs and send the results, ms. */
const STOP_MS = 100_000

const errors = {
  late: LostRun,
  lost: LostRun,
  usage: UsageError,
  environment: EnvironmentError,
  bug: Error,
}

export class Coordinator {
  private workers: readonly Presence[] = []
  readonly id = randomBytes(6).toString('hex')
  private state: Session['state'] = 'running'
  private readonly queues = new Map<ClusterName, ReturnType<typeof openQueue>>()
  private readonly listeners: { close(): Promise<void> }[] = []
  private readonly open = new Map<string, OpenJob>()
  private readonly failures = new WorkerFailures()
  private jobs = 0
  private withdrawAtMs = Number.POSITIVE_INFINITY
  /** Subject → the last message about it. */
  private readonly said = new Map<string, string>()
  /** Since when the queue answers. Workers need a moment to show up. */
  private connectedMs = monotonicMs()
  private readonly ending = new AbortController()
  private readonly ticking: Promise<void>

  constructor(private readonly options: CoordinatorOptions) {
    for (const cluster of options.clusters) {
      this.queues.set(cluster, openQueue(options.redis, this.id, cluster))
      const listener = new bullmq.QueueEvents(nameQueue(this.id, cluster), {
        ...waitingConnection(options.address),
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

  /** All workers of the queue, with the reason if one takes no runs of this session. */
  listWorkers(): WorkerState[] {
    return this.workers.map(({ id, name, schism, runs, running, sessions, trouble }) => {
      const refusal = sessions[this.id] === JOINED ? undefined : sessions[this.id]
      return { id, name, schism, runs, running, ...defined({ trouble: trouble ?? refusal }) }
    })
  }

  /** The workers that take runs of this kind. */
  workersFor(cluster: ClusterName): readonly Presence[] {
    return this.workers.filter(
      ({ sessions, capacity }) => sessions[this.id] === JOINED && cluster in capacity,
    )
  }

  /** Runs at the same time; 1 without a worker. */
  slotsFor(cluster: ClusterName): number {
    return this.workersFor(cluster).reduce((sum, one) => sum + one.capacity[cluster]!, 0) || 1
  }

  /** How many jobs keep all workers busy. Simulations are so short that the next one must be waiting already. */
  widthFor(cluster: ClusterName): number {
    return (cluster === 'sim' ? 2 : 1) * this.slotsFor(cluster)
  }

  /** Waits for a worker that takes runs of this kind, or until the signal aborts. */
  async awaitWorker(cluster: ClusterName, signal: AbortSignal): Promise<void> {
    while (this.workersFor(cluster).length === 0 && !signal.aborted && !this.isWithdrawing) {
      this.reportWaiting([cluster])
      await delay(TICK_MS / 5)
    }
  }

  /** Waits for a worker with containers. @returns what faults can use on all such workers; empty if none has come in time */
  async awaitAbilities(signal: AbortSignal): Promise<readonly string[]> {
    await this.awaitWorker('docker', signal)
    const all = this.workersFor('docker').map(({ abilities }) => abilities)
    return all[0]?.filter((ability) => all.every((own) => own.includes(ability))) ?? []
  }

  /**
   * Plays a run on some worker, and writes its files into the store. Waits as long as there is no worker.
   * @throws WithdrawnRun; LostRun if it never ended or killed its workers; what the run threw
   */
  async play<Answer>(request: JobRequest): Promise<{ answer: Answer; tookMs: number }> {
    const failures: Failure[] = []
    for (;;) {
      const ended = this.isWithdrawing ? 'withdrawn' : await this.send(request)
      // A simulation that is asked to stop may have to be killed.
      if (ended === 'withdrawn' || (ended.kind === 'lost' && this.state !== 'running'))
        throw new WithdrawnRun()
      const { worker, tookMs = 0 } = ended
      const name = this.workers.find(({ id }) => id === worker)?.name
      const [reason] = listProblems(ended)
      if (worker && reason === undefined) this.failures.noteSuccess(worker)
      if (worker && reason !== undefined && ended.kind !== 'late' && !this.isWithdrawing) {
        failures.push({ worker, reason, isCrash: ended.kind === 'lost' })
        const workers = this.workersFor(request.cluster).map(({ id }) => id)
        if (this.failures.shouldRetry(failures, workers)) continue
      }
      if (ended.kind !== 'done')
        throw new errors[ended.kind](`${name ? `worker ${name}: ` : ''}${ended.message}`)
      writeFiles(ended.files, request.store)
      return { answer: ended.answer as Answer, tookMs }
    }
  }

  private send(request: JobRequest): Promise<Ended> {
    return new Promise((settle) => {
      const job = { ...request, id: `run-${++this.jobs}`, settle, missing: 0 }
      this.open.set(job.id, job)
      void succeeds(this.add(job))
    })
  }

  /** After this time, takes back the jobs that no worker has begun, and refuses new ones. Replaces an earlier limit. */
  withdrawAfter(ms: number): void {
    this.withdrawAtMs = monotonicMs() + ms
  }

  private get isWithdrawing(): boolean {
    return this.state !== 'running' || monotonicMs() >= this.withdrawAtMs
  }

  /** Interrupts all runs. @param results whether to wait for what they have shown so far */
  stop(results: 'wanted' | 'unwanted'): void {
    if (this.state === 'running') this.state = 'stopping'
    if (results === 'unwanted') this.abandonJobs()
    else setTimeout(() => this.abandonJobs(), STOP_MS).unref()
  }

  private abandonJobs(): void {
    for (const { id } of [...this.open.values()]) this.settle(id, 'withdrawn')
  }

  /** Ends the session, and removes it from Redis. */
  async close(): Promise<void> {
    const { redis, clusters } = this.options
    this.stop('unwanted')
    this.ending.abort()
    await giveTime(this.ticking, 500)
    this.state = 'ended'
    await giveTime(
      Promise.all([
        ...this.listeners.map((listener) => listener.close()),
        ...[...this.queues.values()].map((queue) => queue.close()),
        this.announce().then(() => removeQueues(redis, this.id, clusters)),
      ]),
    )
  }

  private settle(id: string, outcome: Ended): void {
    this.open.get(id)?.settle(outcome)
    this.open.delete(id)
  }

  /** Redis ignores a job whose id it knows. */
  private add({ id, cluster, title, task, store, timeoutMs }: OpenJob) {
    const options = { jobId: id, removeOnComplete: KEPT_JOBS, removeOnFail: KEPT_JOBS }
    return this.queues.get(cluster)!.add(title, { task, store, timeoutMs }, options)
  }

  /** Takes the outcome of a job out of Redis, if it is there. */
  private async collect(id: string): Promise<void> {
    const { redis } = this.options
    const key = outcomeKey(this.id, id)
    const packed = await redis.getBuffer(key)
    if (packed === null) return
    this.settle(id, await unpackOutcome(packed))
    await redis.del(key)
  }

  /** Finds out what became of a job whose events may have been lost. */
  private async check(job: OpenJob): Promise<void> {
    const queue = this.queues.get(job.cluster)!
    const state = await queue.getJobState(job.id)
    await this.collect(job.id)
    if (!this.open.has(job.id)) return
    const isTaken = this.workers.some(({ jobs }) => jobs.includes(outcomeKey(this.id, job.id)))
    job.missing = !isTaken && (state === 'completed' || state === 'unknown') ? job.missing + 1 : 0
    // A worker that has lost its job in a restart of Redis still sends the result.
    if (isTaken) return
    if (state === 'failed') {
      const reason = (await queue.getJob(job.id))?.failedReason ?? ''
      const message = /stalled/.test(reason) ? 'every worker that took the run died' : reason
      this.settle(job.id, { kind: 'lost', message })
    } else if (this.isWithdrawing) {
      // Redis does not remove a job whose worker lives.
      if ((await queue.remove(job.id)) === 1) this.settle(job.id, 'withdrawn')
    } else if (job.missing > 1) {
      await queue.remove(job.id)
      await this.add(job)
    }
  }

  private announce(): Promise<void> {
    const { redis, title, inputs, clusters } = this.options
    const { id, state } = this
    const excluded = Object.fromEntries(this.failures.excluded)
    return sessionsIn(redis).publish({ ...inputs, id, title, clusters, state, excluded })
  }

  private async keepTicking(): Promise<void> {
    const { redis, warn, clusters } = this.options
    const { signal } = this.ending
    const tick = async (nth: number): Promise<void> => {
      await this.announce()
      if (nth % TICKS_A_SWEEP === 1) await registerQueues(redis, { id: this.id, clusters })
      this.noteWorkers(await workersIn(redis).list())
      if (this.isWithdrawing || nth % TICKS_A_CHECK === 0)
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

  private noteWorkers(workers: readonly Presence[]): void {
    const { printLine, warn } = this.options
    for (const { id, name } of this.workers)
      if (this.said.has(id) && workers.every((one) => one.id !== id))
        this.say(id, `worker ${name} is gone; other workers repeat its runs`, printLine)
    this.workers = workers
    for (const { id, name, sessions, trouble } of workers) {
      const reason = trouble ?? sessions[this.id]
      if (reason === JOINED) this.say(id, `worker ${name} joined`, printLine)
      else if (reason !== undefined) this.say(id, `worker ${name} takes no runs: ${reason}`, warn)
    }
    this.reportWaiting([...this.open.values()].map(({ cluster }) => cluster))
  }

  private reportWaiting(clusters: readonly ClusterName[]): void {
    if (monotonicMs() - this.connectedMs < PATIENCE_MS) return
    const start = `npx schism worker --queue ${this.shownAddress}`
    for (const cluster of new Set(clusters))
      if (this.workersFor(cluster).length > 0) this.said.delete(cluster)
      else {
        const line = `waiting for a worker that can run ${clusterWords[cluster]}: ${start}`
        this.say(cluster, line, this.options.warn)
      }
  }

  private say(subject: string, line: string, print: (line: string) => void): void {
    if (this.said.get(subject) !== line) print(line)
    this.said.set(subject, line)
  }
}
