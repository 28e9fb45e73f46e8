/**
 * `schism worker`: joins every session whose runs it can execute, and passes the jobs to a local executor. If a worker
 * dies, its job locks expire and BullMQ hands the jobs to other workers.
 */

import { randomBytes } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { type Job as QueuedJob, WaitingError, Worker } from 'bullmq'
import type { Redis } from 'ioredis'
import type { BackendName } from '../../../results/contracts/backends.ts'
import { backendTraits } from '../../../results/contracts/backends.ts'
import { hasReason, INTERRUPTION } from '../../../results/contracts/outcome.ts'
import { isQuick } from '../../backends/index.ts'
import { classifyError } from '../../base/classify-error.ts'
import { monotonicMs } from '../../base/clock.ts'
import { Interrupted, messageOf } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import { cleanTempFolders, withTempFolder } from '../../base/temp-folder.ts'
import { DEFAULT_CHECK_LIMITS } from '../../judge/limits.ts'
import { failedResult } from '../executor.ts'
import type { Job } from '../job.ts'
import { LocalExecutor } from '../local.ts'
import { collectFiles } from '../run-files.ts'
import { CoreSemaphore } from '../slots.ts'
import { packJobResult } from './delivery.ts'
import { BadEntry, reportOnce } from './entries.ts'
import { describeInputMismatch, identifyBuild, listUserFiles } from './inputs.ts'
import { describeJob, REDIS_FULL_MESSAGE, readJob } from './jobs.ts'
import { NO_PERMISSION_MESSAGE, needsPermission } from './permission.ts'
import {
  formatQueueName,
  type Heartbeat,
  JOINED,
  type JobResultPayload,
  jobResultKey,
  type Session,
} from './protocol.ts'
import {
  makeBlockingConnectionOptions,
  openSessionRegistry,
  openWorkerRegistry,
  removeQueues,
  type SignedConnection,
  waitAtMost,
} from './redis.ts'
import { isJobFinished, ReplayAttackGuard } from './replays.ts'
import type { Signer } from './signer.ts'

export interface WorkerOptions extends Pick<Heartbeat, 'capacity' | 'abilities'> {
  readonly address: string
  readonly redis: Redis
  readonly signer: Signer
  /** Whether the worker may execute the user's programs, files and images. */
  readonly allowsCode: boolean
  /** For each backend that can run only Maelstrom programs on this machine: why it cannot run servers. */
  readonly whyOnlyPrograms?: Readonly<Partial<Record<BackendName, string>>>
  readonly name?: string | undefined
  /** Replaces the usual deadline of each run, ms. */
  readonly timeoutMs?: number | undefined
  /** Whether to end after the first session. */
  readonly isOnce?: boolean
  readonly printLine: (line: string) => void
  /** Ends the worker. Its runs are interrupted, and go back to the queue. */
  readonly signal: AbortSignal
}

const TICK_MS = 500
/** A dead worker's job is retried after 1 to 1.5 times this duration, in ms. */
const LOCK_MS = 10_000
/** If more workers than this die during one job, the job is probably killing them. */
const MAX_DEATHS = 5
/** A coordinator announces its session again within this time after a restart of Redis, ms. */
const RETURN_MS = 10_000
/** How long a worker waits before it reconsiders a session that it refused, in ms. */
const REFUSAL_MS = 5000
/** How many times to try storing a result while Redis is out of memory. */
const MAX_STORE_ATTEMPTS = 8
const DELIVERY_S = 3600
const MIN_FREE_BYTES = 100 * 2 ** 20
/** After a run fails on a full disk, the worker takes no jobs for at least this long, in ms. */
const REST_MS = 60_000

interface JoinedSession {
  session: Session
  /** Ticks since the session's last fresh entry. Counting ticks excludes time when the worker or Redis was stalled. */
  silentTicks: number
  readonly consumers: readonly Worker<unknown>[]
  /** One executor per session, because its processes load user files, which may change between sessions. */
  readonly executor: LocalExecutor
  readonly interrupt: AbortController
  readonly working: Set<Promise<unknown>>
  /** Whether the worker is leaving this session and returning its jobs to the queue. */
  isLeaving: boolean
}

export class QueueWorker {
  readonly id = randomBytes(6).toString('hex')
  readonly name: string
  /** The number of runs that this worker has finished. */
  runs = 0
  private readonly channel: SignedConnection
  private readonly replays = new ReplayAttackGuard(this.id)
  private readonly slots: CoreSemaphore
  private readonly cores: number
  private readonly joined = new Map<string, JoinedSession>()
  private readonly leaving = new Map<string, Promise<void>>()
  private readonly refused = new Map<string, { readonly says: string; readonly atMs: number }>()
  /** The jobs that this worker has taken, identified by their result keys (`jobResultKey`). */
  private readonly taken = new Set<string>()
  /** Runs built-in simulations. It is kept across sessions, because the JIT needs about a hundred runs to warm up. */
  private warm: LocalExecutor | undefined
  /** Holds the files of a run until they are sent. */
  private store = ''
  private readonly running = new Set<Job>()
  private trouble: { readonly says: string; readonly untilMs: number } | undefined
  private hasServed = false

  constructor(private readonly options: WorkerOptions) {
    this.name = options.name ?? `${hostname()}-${process.pid}`
    this.cores = Math.max(...Object.values(options.capacity))
    this.slots = new CoreSemaphore(this.cores)
    const { redis, signer, printLine } = options
    this.channel = { redis, signer, report: reportOnce(printLine) }
  }

  /** Works until the signal aborts. */
  async work(): Promise<void> {
    await withTempFolder((store) => {
      this.store = store
      return this.serveSessions()
    })
    // Remove temporary folders left by killed workers on this machine.
    await succeeds(cleanTempFolders(false))
  }

  private async serveSessions(): Promise<void> {
    const { signal, isOnce, printLine } = this.options
    let wasConnected = true
    while (!signal.aborted && !(isOnce && this.hasServed && this.joined.size === 0)) {
      const isConnected = (await waitAtMost(this.tick(), 5000)) === true
      if (isConnected !== wasConnected)
        printLine(isConnected ? 'the queue is back' : 'the queue does not answer or refuses commands; waiting for it')
      if (!isConnected) for (const one of this.joined.values()) one.silentTicks = 0
      wasConnected = isConnected
      await succeeds(delay(TICK_MS, undefined, { signal }))
    }
    for (const one of [...this.joined.values()]) this.leave(one, 'to others')
    await Promise.all(this.leaving.values())
    await this.warm?.close()
    await waitAtMost(openWorkerRegistry(this.channel).remove(this.id))
  }

  private async tick(): Promise<void> {
    const sessions = this.replays.keepCurrent(await openSessionRegistry(this.channel).list())
    if (this.options.signal.aborted) return
    this.checkDisk()
    for (const session of sessions) this.follow(session)
    for (const one of [...this.joined.values()])
      if (one.session.state === 'ended' || one.silentTicks++ * TICK_MS > RETURN_MS) this.leave(one, 'for good')
      else if (this.trouble || this.id in one.session.excluded) this.leave(one, 'to others')
    for (const id of this.refused.keys()) if (sessions.every((session) => session.id !== id)) this.refused.delete(id)
    await openWorkerRegistry(this.channel).publish(this.describe())
  }

  private describe(): Heartbeat {
    const { id, name, runs } = this
    const { capacity, abilities } = this.options
    const refused = [...this.refused].map(([session, { says }]) => [session, says] as const)
    const joined = [...this.joined.keys()].map((session) => [session, JOINED] as const)
    return {
      id,
      name,
      runs,
      capacity,
      abilities,
      schism: identifyBuild(),
      running: [...this.running].map(describeJob),
      clockMs: monotonicMs(),
      sessions: Object.fromEntries([...refused, ...joined]),
      jobs: [...this.taken],
      ...(this.trouble && { trouble: this.trouble.says }),
    }
  }

  private checkDisk(): void {
    if (this.trouble !== undefined && monotonicMs() < this.trouble.untilMs) return
    const { bavail, bsize } = statfsSync(tmpdir())
    if (bavail * bsize < MIN_FREE_BYTES)
      this.rest(`${tmpdir()} has less than ${MIN_FREE_BYTES / 2 ** 20} MB free; make room there`, 0)
    else if (this.trouble !== undefined) {
      this.trouble = undefined
      this.options.printLine('taking runs again')
    }
  }

  private rest(says: string, ms: number): void {
    if (this.trouble === undefined) this.options.printLine(`taking no runs: ${says}`)
    this.trouble = { says: this.trouble?.says ?? says, untilMs: monotonicMs() + ms }
  }

  private follow(session: Session): void {
    const known = this.joined.get(session.id)
    if (known !== undefined) {
      if (session.state === 'stopping') known.interrupt.abort(new Interrupted())
      Object.assign(known, { session, silentTicks: 0 })
      return
    }
    const { capacity, whyOnlyPrograms, printLine } = this.options
    const earlier = this.refused.get(session.id)
    const isKnown = monotonicMs() - (earlier?.atMs ?? -Infinity) < REFUSAL_MS || this.leaving.has(session.id)
    if (isKnown || session.state !== 'running' || this.trouble !== undefined) return
    const backends = session.backends.filter(
      (one) => one in capacity && !(session.hasServers && whyOnlyPrograms?.[one]),
    )
    const refusal = this.findObstacle(session, backends)
    if (refusal === undefined) {
      this.refused.delete(session.id)
      this.join(session, backends)
      printLine(`joined ${session.title}`)
      return
    }
    this.refused.set(session.id, { says: refusal, atMs: monotonicMs() })
    if (refusal !== earlier?.says) printLine(`this worker takes no runs of ${session.title}: ${refusal}`)
  }

  private findObstacle(session: Session, backends: readonly BackendName[]): string | undefined {
    if (session.needsPermission && !this.options.allowsCode) return NO_PERMISSION_MESSAGE
    const offered = session.backends.find((one) => one in this.options.capacity)
    if (backends.length === 0 && offered) return this.options.whyOnlyPrograms?.[offered]
    if (backends.length === 0)
      return `it cannot run ${session.backends.map((one) => backendTraits[one].label).join(' or ')}`
    try {
      return session.excluded[this.id] ?? describeInputMismatch(session)
    } catch (error) {
      return `it cannot compare its files: ${messageOf(error)}`
    }
  }

  private join(session: Session, backends: readonly BackendName[]): void {
    const { address, capacity } = this.options
    const consumers = backends.map((backend) =>
      new Worker<unknown>(
        formatQueueName(session.id, backend),
        (job, token) => {
          const count = Math.floor(this.cores / capacity[backend]!)
          const work = this.slots.use(count, () => this.handleJob(one, job, token))
          one.working.add(work)
          const key = jobResultKey(session.id, job.id!)
          this.taken.add(key)
          return work.finally(() => {
            one.working.delete(work)
            this.taken.delete(key)
          })
        },
        {
          ...makeBlockingConnectionOptions(address),
          concurrency: capacity[backend]!,
          maxStalledCount: MAX_DEATHS,
          lockDuration: LOCK_MS,
          lockRenewTime: LOCK_MS / 3,
          stalledInterval: LOCK_MS / 4,
          runRetryDelay: 500,
        },
        // Ignore errors here: `work` reports a lost connection, and the coordinator resends a lost job.
      ).on('error', () => {}),
    )
    const one: JoinedSession = {
      session,
      consumers,
      silentTicks: 0,
      isLeaving: false,
      executor: this.createExecutor(),
      interrupt: new AbortController(),
      working: new Set(),
    }
    this.joined.set(session.id, one)
  }

  /** Interrupts a session's runs. @param how `for good` also removes its queues, in case the coordinator was killed */
  private leave(one: JoinedSession, how: 'to others' | 'for good'): void {
    const { redis, printLine } = this.options
    const { id, title, backends } = one.session
    const finish = async (): Promise<void> => {
      const closing = Promise.all(one.consumers.map((consumer) => succeeds(consumer.close())))
      one.interrupt.abort(new Interrupted())
      await one.executor.close()
      await waitAtMost(Promise.all([closing, Promise.allSettled(one.working)]))
      for (const consumer of one.consumers) void succeeds(consumer.disconnect())
      if (how === 'for good') await waitAtMost(removeQueues(redis, id, backends))
      printLine(`left ${title}; ${this.runs} runs so far`)
      this.leaving.delete(id)
    }
    one.isLeaving = true
    this.hasServed ||= how === 'for good'
    this.joined.delete(id)
    this.leaving.set(id, finish())
  }

  private createExecutor(): LocalExecutor {
    const { store, cores: jobs } = this
    // These limits are only placeholders: each job carries the coordinator's limits.
    const limits = DEFAULT_CHECK_LIMITS
    return new LocalExecutor({ store, limits, jobs, deadlineMs: this.options.timeoutMs })
  }

  private async handleJob(one: JoinedSession, queued: QueuedJob<unknown>, token: string | undefined): Promise<string> {
    const job = readJob(this.options.signer, queued.queueName, queued.id!, queued.data)
    if (job instanceof BadEntry) {
      this.channel.report(job)
      return job.message
    }
    if (isJobFinished(one.session, queued.id!)) return 'ignored: the command no longer waits for it'
    const canStart = !one.isLeaving && !this.trouble
    const isWanted = one.session.state === 'running'
    const delivery = !isWanted
      ? { result: failedResult(job, INTERRUPTION), files: {} }
      : canStart
        ? await this.execute(one, job, queued)
        : undefined
    const verdict = delivery?.result.verdict
    const isFull = verdict?.outcome === 'error' && hasReason(verdict, 'disk-full')
    if (isFull) this.rest('a run failed because a disk is full; make room there', REST_MS)
    if (delivery === undefined || isFull || one.isLeaving) {
      // Without a pause, this worker would take the job again at once.
      if (!one.isLeaving) await delay(TICK_MS)
      await queued.moveToWait(token)
      throw new WaitingError()
    }
    if (verdict?.outcome === 'error') this.options.printLine(`${describeJob(job)}: ${verdict.reasons[0]!.message}`)
    await this.deliver(one, queued, delivery)
    this.runs++
    return `executed by ${this.name}`
  }

  /**
   * Stores a job's result in Redis. Keeps retrying while Redis is down, but gives up after a few attempts if it is out
   * of memory.
   */
  private async deliver(one: JoinedSession, queued: QueuedJob, delivery: JobResultPayload): Promise<void> {
    const { redis, signer } = this.options
    const key = jobResultKey(one.session.id, queued.id!)
    const packed = await packJobResult(signer, key, { ...delivery, worker: this.id })
    for (let refusals = 0; !one.isLeaving; await delay(TICK_MS)) {
      const error = await redis.set(key, packed, 'EX', DELIVERY_S).catch((error: Error) => error)
      if (error === 'OK') return
      if (error.message.startsWith('OOM') && ++refusals >= MAX_STORE_ATTEMPTS) throw new Error(REDIS_FULL_MESSAGE)
    }
  }

  private async execute(one: JoinedSession, job: Job, queued: QueuedJob): Promise<JobResultPayload> {
    // Check the job itself, because the session's `needsPermission` flag does not prove what will run.
    if (!this.options.allowsCode && (needsPermission(job.spec) || job.commit !== undefined))
      return {
        result: failedResult(job, { code: 'usage', message: NO_PERMISSION_MESSAGE }),
        files: {},
      }
    const isShort = isQuick(job.spec.backend)
    this.running.add(job)
    if (!isShort) {
      this.options.printLine(`starts ${describeJob(job)}`)
      void succeeds(queued.updateProgress({ worker: this.name }))
    }
    this.warm ??= this.createExecutor()
    const executor = isShort && !job.commit && listUserFiles(job.spec).length === 0 ? this.warm : one.executor
    // A job from the queue is input, so this host validates and plans it, whatever the sender has done.
    const result = await executor.run({ ...job, isPlanned: false }, one.interrupt.signal)
    this.running.delete(job)
    try {
      return collectFiles(result, this.store, one.session.store)
    } catch (error) {
      return { result: failedResult(job, classifyError(error, 'infrastructure')), files: {} }
    }
  }
}
