/**
 * `schism worker`: joins every session whose runs it can play, and plays their jobs in child processes. BullMQ gives the job of a
 * worker that dies to another one, when its lock is no longer renewed.
 */
import { randomBytes } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import type { Job } from 'bullmq'
import type { Redis } from 'ioredis'
import bullmq from '#vendor/bullmq'
import { monotonicMs } from '../clock.ts'
import { succeeds } from '../promises.ts'
import { findDifference, identifyBuild } from './inputs.ts'
import { listProblems, packOutcome } from './outcomes.ts'
import {
  type ClusterName,
  clusterWords,
  JOINED,
  type JobData,
  nameQueue,
  type Outcome,
  outcomeKey,
  type Presence,
  type Session,
} from './protocol.ts'
import { giveTime, removeQueues, sessionsIn, waitingConnection, workersIn } from './redis.ts'
import { Runner } from './runner.ts'
import { Slots } from './slots.ts'

export interface WorkerOptions extends Pick<Presence, 'capacity' | 'abilities'> {
  readonly address: string
  readonly redis: Redis
  readonly name?: string | undefined
  /** Replaces the coordinator's time limit for each run, ms. */
  readonly timeoutMs?: number | undefined
  /** Whether to end after the first session. */
  readonly isOnce?: boolean
  /** Removes the containers of killed runs. */
  readonly clean: () => Promise<unknown>
  readonly printLine: (line: string) => void
  /** Ends the worker. Its runs are interrupted, and go back to the queue. */
  readonly signal: AbortSignal
}

const TICK_MS = 500
/** The job of a dead worker is repeated after this time, and at most half as much again; ms. */
const LOCK_MS = 10_000
/** A job that has outlived more workers probably kills them. */
const MOST_DEATHS = 5
/** A coordinator announces its session again within this time after a restart of Redis, ms. */
const RETURN_MS = 10_000
/** A worker checks again after this time whether it can join a session, ms. */
const REFUSAL_MS = 5000
/** Attempts to store a result that Redis refuses. */
const MOST_REFUSALS = 8
const OUTCOME_S = 3600
const LEAST_FREE_BYTES = 100 * 2 ** 20
/** After a run has failed on a full disk, the worker rests at least so long, ms. */
const REST_MS = 60_000

interface Joined {
  session: Session
  seenMs: number
  readonly consumers: readonly InstanceType<typeof bullmq.Worker<JobData>>[]
  readonly runners: Set<Runner>
  readonly idle: Runner[]
  readonly working: Set<Promise<unknown>>
  /** Whether its jobs go back to the queue. */
  isLeaving: boolean
}

export class QueueWorker {
  readonly id = randomBytes(6).toString('hex')
  readonly name: string
  /** Runs that it has finished. */
  runs = 0
  private readonly slots: Slots
  private readonly cores: number
  private readonly joined = new Map<string, Joined>()
  private readonly leaving = new Map<string, Promise<void>>()
  private readonly refused = new Map<string, { readonly says: string; readonly atMs: number }>()
  /** The outcome keys of the jobs that it has taken. */
  private readonly taken = new Set<string>()
  /** Idle processes for simulated hunts. They outlive a session, because their code needs a hundred runs to reach full speed. */
  private readonly warm: Runner[] = []
  private readonly running = new Map<Job, string>()
  private trouble: { readonly says: string; readonly untilMs: number } | undefined
  private hasServed = false

  constructor(private readonly options: WorkerOptions) {
    this.name = options.name ?? `${hostname()}-${process.pid}`
    this.cores = Math.max(...Object.values(options.capacity))
    this.slots = new Slots(this.cores)
  }

  /** Works until the signal aborts. */
  async work(): Promise<void> {
    const { redis, signal, isOnce, printLine } = this.options
    let wasConnected = true
    while (!signal.aborted && !(isOnce && this.hasServed && this.joined.size === 0)) {
      const isConnected = (await giveTime(this.tick(), 5000)) === true
      if (isConnected !== wasConnected)
        printLine(
          isConnected
            ? 'the queue is back'
            : 'the queue does not answer or refuses commands; waiting for it',
        )
      if (!isConnected) for (const one of this.joined.values()) one.seenMs = monotonicMs()
      wasConnected = isConnected
      await succeeds(delay(TICK_MS, undefined, { signal }))
    }
    for (const one of [...this.joined.values()]) this.leave(one, 'to others')
    await Promise.all(this.leaving.values())
    await Promise.all(this.warm.map((runner) => runner.close()))
    await giveTime(workersIn(redis).remove(this.id))
  }

  private async tick(): Promise<void> {
    const { redis, signal } = this.options
    const sessions = await sessionsIn(redis).list()
    if (signal.aborted) return
    this.checkDisk()
    for (const session of sessions) this.follow(session)
    for (const one of [...this.joined.values()])
      if (one.session.state === 'ended' || monotonicMs() - one.seenMs > RETURN_MS)
        this.leave(one, 'for good')
      else if (this.trouble || this.id in one.session.excluded) this.leave(one, 'to others')
    for (const id of this.refused.keys())
      if (sessions.every((session) => session.id !== id)) this.refused.delete(id)
    await workersIn(redis).publish(this.describe())
  }

  private describe(): Presence {
    const { id, name, runs } = this
    const { capacity, abilities } = this.options
    const refused = [...this.refused].map(([session, { says }]) => [session, says] as const)
    const joined = [...this.joined.keys()].map((session) => [session, JOINED] as const)
    return {
      ...{ id, name, runs, capacity, abilities, schism: identifyBuild() },
      running: [...this.running.values()],
      sessions: Object.fromEntries([...refused, ...joined]),
      jobs: [...this.taken],
      ...(this.trouble && { trouble: this.trouble.says }),
    }
  }

  private checkDisk(): void {
    if (this.trouble !== undefined && monotonicMs() < this.trouble.untilMs) return
    const { bavail, bsize } = statfsSync(tmpdir())
    if (bavail * bsize < LEAST_FREE_BYTES)
      this.rest(
        `${tmpdir()} has less than ${LEAST_FREE_BYTES / 2 ** 20} MB free; make room there`,
        0,
      )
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
      if (session.state === 'stopping' && known.session.state === 'running')
        for (const runner of known.runners) void runner.close()
      Object.assign(known, { session, seenMs: monotonicMs() })
      return
    }
    const { capacity, printLine } = this.options
    const earlier = this.refused.get(session.id)
    const isKnown =
      monotonicMs() - (earlier?.atMs ?? -Infinity) < REFUSAL_MS || this.leaving.has(session.id)
    if (isKnown || session.state !== 'running' || this.trouble !== undefined) return
    const clusters = session.clusters.filter((cluster) => cluster in capacity)
    const wanted = session.clusters.map((cluster) => clusterWords[cluster]).join(' or ')
    const refusal =
      clusters.length === 0
        ? `it cannot run ${wanted}`
        : (session.excluded[this.id] ?? findDifference(session))
    if (refusal === undefined) {
      this.refused.delete(session.id)
      this.join(session, clusters)
      printLine(`joined ${session.title}`)
      return
    }
    this.refused.set(session.id, { says: refusal, atMs: monotonicMs() })
    if (refusal !== earlier?.says)
      printLine(`this worker takes no runs of ${session.title}: ${refusal}`)
  }

  private join(session: Session, clusters: readonly ClusterName[]): void {
    const { address, capacity } = this.options
    const consumers = clusters.map((cluster) =>
      new bullmq.Worker<JobData>(
        nameQueue(session.id, cluster),
        (job, token) => {
          const count = Math.floor(this.cores / capacity[cluster]!)
          const work = this.slots.use(count, () => this.handleJob(one, cluster, job, token))
          one.working.add(work)
          const key = outcomeKey(session.id, job.id!)
          this.taken.add(key)
          return work.finally(() => {
            one.working.delete(work)
            this.taken.delete(key)
          })
        },
        {
          ...waitingConnection(address),
          ...{ concurrency: capacity[cluster]!, maxStalledCount: MOST_DEATHS },
          ...{ lockDuration: LOCK_MS, lockRenewTime: LOCK_MS / 3, stalledInterval: LOCK_MS / 4 },
          runRetryDelay: 500,
        },
        // `work` reports a lost connection, and the coordinator repeats a lost job.
      ).on('error', () => {}),
    )
    const one: Joined = {
      ...{ session, consumers, seenMs: monotonicMs(), isLeaving: false },
      ...{ runners: new Set(), idle: [], working: new Set() },
    }
    this.joined.set(session.id, one)
  }

  /** Interrupts the runs of a session. @param how `for good` also removes its queues, which a killed coordinator leaves */
  private leave(one: Joined, how: 'to others' | 'for good'): void {
    const { redis, printLine } = this.options
    const { id, title, clusters } = one.session
    const finish = async (): Promise<void> => {
      const closing = Promise.all(one.consumers.map((consumer) => succeeds(consumer.close())))
      await Promise.all([...one.runners].map((runner) => runner.close()))
      await giveTime(Promise.all([closing, Promise.allSettled(one.working)]))
      for (const consumer of one.consumers) void succeeds(consumer.disconnect())
      if (how === 'for good') await giveTime(removeQueues(redis, id, clusters))
      printLine(`left ${title}; ${this.runs} runs so far`)
      this.leaving.delete(id)
    }
    one.isLeaving = true
    this.hasServed ||= how === 'for good'
    this.joined.delete(id)
    this.leaving.set(id, finish())
  }

  private async handleJob(
    one: Joined,
    cluster: ClusterName,
    job: Job<JobData>,
    token: string | undefined,
  ): Promise<string> {
    const begun = monotonicMs()
    const unstarted = { kind: 'lost', message: 'the command is stopping' } as const
    const canStart = !one.isLeaving && !this.trouble
    const isWanted = one.session.state === 'running'
    const outcome = !isWanted
      ? unstarted
      : canStart
        ? await this.play(one, cluster, job)
        : undefined
    const isFull = outcome !== undefined && hasFilledDisk(outcome)
    if (isFull) this.rest('a run failed because a disk is full; make room there', REST_MS)
    if (outcome === undefined || isFull || one.isLeaving) {
      // Without a pause, this worker would take the job again at once.
      if (!one.isLeaving) await delay(TICK_MS)
      await job.moveToWait(token)
      throw new bullmq.WaitingError()
    }
    await this.report(one, job, outcome, monotonicMs() - begun)
    this.runs++
    return `played by ${this.name}`
  }

  /** Stores the outcome of a job. Waits for a Redis that is down, but not for one that is full. */
  private async report(one: Joined, job: Job, outcome: Outcome, tookMs: number): Promise<void> {
    const { redis, printLine } = this.options
    if (outcome.kind !== 'done') printLine(`${job.name}: ${outcome.message}`)
    const packed = await packOutcome({ ...outcome, worker: this.id, tookMs })
    const key = outcomeKey(one.session.id, job.id!)
    for (let refusals = 0; !one.isLeaving; await delay(TICK_MS)) {
      const error = await redis.set(key, packed, 'EX', OUTCOME_S).catch((error: Error) => error)
      if (error === 'OK') return
      if (!error.message.startsWith('OOM') || ++refusals < MOST_REFUSALS) continue
      throw new Error(
        `Redis has no room for a result of ${packed.length} bytes: raise its maxmemory`,
      )
    }
  }

  private async play(one: Joined, cluster: ClusterName, job: Job<JobData>): Promise<Outcome> {
    const { timeoutMs = job.data.timeoutMs, clean, printLine } = this.options
    const isSimulated = cluster === 'sim'
    // All other processes load files of the user, which may change between sessions.
    const idle = job.data.task.kind === 'trial' ? this.warm : one.idle
    let runner = idle.pop()
    if (runner?.isUsable !== true) runner = new Runner()
    one.runners.add(runner)
    this.running.set(job, job.name)
    if (!isSimulated) {
      printLine(`starts ${job.name}`)
      void succeeds(job.updateProgress({ worker: this.name }))
    }
    const outcome = await runner.play({ ...job.data, timeoutMs }, isSimulated)
    if (runner.isUsable) idle.push(runner)
    else await runner.close()
    if (!one.idle.includes(runner)) one.runners.delete(runner)
    if (runner.wasKilled) await succeeds(clean())
    this.running.delete(job)
    return outcome
  }
}

/** Whether the worker's own disk made a run fail. A tested node whose disk a fault has filled only says so in its log. */
const hasFilledDisk = (outcome: Outcome): boolean =>
  listProblems(outcome).some(
    (problem) =>
      /^cannot |: cannot be |^ENOSPC/.test(problem) && /ENOSPC|no space left/i.test(problem),
  )
