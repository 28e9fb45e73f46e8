/**
 * Turns the adapter of a job queue library into a worker's program. It runs the jobs, and records all that the checker
 * needs.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import type { JobOrder, JobQueueCall, JobReport, JobRules, JobState, Key } from '../../../harness/index.ts'
import { readJournalClock } from './journal.ts'
import type { WorkerContext, WorkerProgram } from './program.ts'

/** A job, as the adapter's methods get it. */
export interface JobReference {
  /** Unique in the run, and made of letters, digits and hyphens. */
  readonly id: string
  /** The name of the job's group, for use as a unique key or as the name of a serial queue. */
  readonly group: string
  /** One of the system's `modes`. It is the same for the whole group. */
  readonly mode: string
}

/** The data of a job. The adapter gives it to the library, and later to `run`. */
export interface JobData extends JobReference, JobOrder {
  readonly key: Key
}

export interface JobQueueContext extends WorkerContext {
  /** The modes of this run. */
  readonly modes: readonly string[]
  /** The library must not give a claimed job to another worker earlier than this. */
  readonly leaseMs: number
  /**
   * The handler of all jobs. It throws at the first attempt of some jobs, so the library must retry at least once.
   * @param attempt how often the library has claimed the job, including this time
   */
  run(data: JobData, attempt: number): Promise<void>
}

export interface JobQueue {
  /** Adds a job with a delay of `data.delayMs`. A job that the library merges with another one counts as accepted. */
  add(data: JobData): Promise<'accepted' | 'duplicate'>
  /** For a completed job, `attempt` is the attempt that completed it, if the library knows. */
  inspect(job: JobReference): Promise<{ readonly state: JobState; readonly attempt?: number }>
  /**
   * `removed`: the job was not running and never will. `cancelled`: its final state is `cancelled`, but it may be
   * running.
   */
  cancel?(job: JobReference): Promise<'removed' | 'cancelled' | 'refused'>
  /** Ends the delay of a job. @returns false if the library refuses */
  promote?(job: JobReference): Promise<boolean>
  /** Shuts the library down in an orderly way. */
  stop(): Promise<unknown>
}

/** The default export of an adapter's file. It starts the library's producer and its workers. */
export type JobQueueAdapter = (context: JobQueueContext) => Promise<JobQueue>

export const MODES_VARIABLE = 'SCHISM_JOB_MODES'

/** A worker asks for a job's state this long after a run, so that a later run shows as a run after the completion. */
const OBSERVE_AFTER_MS = 100

/** The checker has this list too. A worker can import only types from there. */
const STATES: readonly JobState[] = ['pending', 'completed', 'failed', 'cancelled', 'gone']

/** Adapters come from users, and nobody checks their types. A wrong answer must not pass for a missing one. */
const requireOneOf = <T>(allowed: readonly T[], what: string, found: T): T => {
  if (allowed.includes(found)) return found
  throw new Error(`the adapter's ${what} is ${inspect(found)}: expected ${allowed.join(', ')}`)
}

class JobWorker {
  readonly leaseMs: number
  readonly modes: readonly string[]
  queue!: JobQueue
  private readonly rules: Readonly<Record<string, JobRules>> = JSON.parse(process.env[MODES_VARIABLE]!)

  constructor(private readonly context: WorkerContext) {
    const { mode, 'lease-s': leaseS } = context.options
    this.leaseMs = Number(leaseS) * 1000
    this.modes = mode === 'all' ? Object.keys(this.rules) : [String(mode)]
  }

  refer(key: Key, job: number): JobReference {
    const mode = this.modes[(Number(key) || 0) % this.modes.length]!
    return { id: `k${key}-j${job}`, group: `k${key}`, mode }
  }

  async run({ key, job, workMs, throws }: JobData, attempt: number): Promise<void> {
    const start = this.context.record(key, 'start', { job, attempt })
    await sleep(workMs)
    const ok = !throws || attempt > 1
    this.context.record(key, 'end', { job, start, ok })
    if (!ok) throw new Error('the first attempt of this job throws')
    // The final read asks again, so an error here loses nothing.
    setTimeout(() => this.observe(key, job).catch(() => {}), OBSERVE_AFTER_MS)
  }

  async invoke({ f, key = 0, value }: JobQueueCall): Promise<JobQueueCall['value']> {
    if (f === 'read') return this.read(key)
    if (f === 'add') await this.add(key, value)
    else if (f === 'cancel') await this.cancel(key, value.job)
    else if (!(await this.queue.promote?.(this.refer(key, value.job)))) this.context.refuse(value)
    return value
  }

  private async add(key: Key, order: JobOrder): Promise<void> {
    const { job } = order
    if (this.listJobs(key).includes(job)) this.context.fail('this job was added before')
    const reference = this.refer(key, job)
    // A delay would take the job out of the order.
    const delayMs = this.rules[reference.mode]!.ordered ? 0 : order.delayMs
    this.context.record(key, 'add', { job })
    const answer = await this.queue.add({ ...reference, ...order, key, delayMs })
    requireOneOf(['accepted', 'duplicate'], 'result of add', answer)
    this.context.record(key, answer, { job })
    if (answer === 'duplicate') this.context.refuse(order)
  }

  private async cancel(key: Key, job: number): Promise<void> {
    const reference = this.refer(key, job)
    // A merged job may stand for others, so the checker could not judge its group after a cancellation.
    if (!this.queue.cancel || this.rules[reference.mode]!.merges) this.context.refuse({ job })
    this.context.record(key, 'cancel', { job })
    const answer = await this.queue.cancel(reference)
    requireOneOf(['removed', 'cancelled', 'refused'], 'result of cancel', answer)
    if (answer === 'refused') this.context.refuse({ job })
    if (answer === 'removed') this.context.record(key, 'removed', { job })
    else this.context.record(key, 'state', { job, state: 'cancelled' })
  }

  private listJobs(key: Key): readonly number[] {
    const adds = this.context.effects(key).filter(({ type }) => type === 'add')
    return adds.map(({ value }) => (value as { readonly job: number }).job)
  }

  private async observe(key: Key, job: number): Promise<JobState> {
    const answer = await this.queue.inspect(this.refer(key, job))
    const state = requireOneOf(STATES, 'state from inspect', answer?.state)
    const { attempt } = answer
    if (attempt !== undefined && !Number.isInteger(attempt))
      throw new Error(`the adapter's attempt from inspect is ${inspect(attempt)}: expected an integer`)
    if (state === 'pending' || state === 'gone') return state
    const value = { job, state, ...(state === 'completed' && attempt !== undefined && { attempt }) }
    const isKnown = this.context.effects(key).some((one) => JSON.stringify(one.value) === JSON.stringify(value))
    if (!isKnown) this.context.record(key, 'state', value)
    return state
  }

  private async read(key: Key): Promise<JobReport> {
    const readEffects = () => this.context.effects(key) as unknown as JobReport['effects']
    const before = readEffects().length
    const states = await Promise.all(
      this.listJobs(key).map(async (job) => [job, await this.observe(key, job)] as const),
    )
    const effects = readEffects()
    // A job that arrived during the questions may have been missing when the worker asked, so its state is left open.
    const arrived = effects.slice(before).filter(({ type }) => type === 'accepted' || type === 'start')
    const known = states.filter(([job]) => !arrived.some(({ value }) => value.job === job))
    const { mode } = this.refer(key, 0)
    const { leaseMs } = this
    return {
      mode,
      rules: this.rules[mode]!,
      leaseMs,
      states: Object.fromEntries(known),
      effects,
      ms: readJournalClock(),
    }
  }
}

export const wrap =
  (adapter: JobQueueAdapter): WorkerProgram<JobQueueCall> =>
  async (context) => {
    const worker = new JobWorker(context)
    const { modes, leaseMs } = worker
    worker.queue = await adapter({
      ...context,
      modes,
      leaseMs,
      run: (data, attempt) => worker.run(data, attempt),
    })
    return {
      invoke: (call) => worker.invoke(call),
      ready: () => worker.queue.inspect(worker.refer(0, 0)),
      stop: () => worker.queue.stop(),
    }
  }
