/** For tests: a job queue with a mutant for each rule. It simulates its workers whenever a call arrives. */
import type { JobEffect } from '../../../checkers/data-types/job-queue/calls.ts'
import {
  DefiniteError,
  type JobOrder,
  type JobQueueCall,
  type JobRules,
  type JobState,
} from '../../../harness/index.ts'
import { lazyMap, type Store } from './store.ts'

const MODES: readonly (readonly [string, JobRules])[] = [
  ['plain', {}],
  ['limited', { concurrency: 1 }],
  ['ordered', { ordered: true }],
  ['unique', { unique: true }],
]
const LEASE_MS = 5000

interface Job {
  readonly order: JobOrder
  dueMs: number
  attempts: number
  /** Whether it waits for a worker. */
  isQueued: boolean
  state: JobState
}

interface Run {
  readonly job: Job
  readonly attempt: number
  readonly start: number
  readonly untilMs: number
}

class Group {
  readonly effects: JobEffect[] = []
  readonly jobs = new Map<number, Job>()
  private runs: Run[] = []
  private nowMs = 0

  constructor(
    private readonly rules: JobRules,
    private readonly bug: string | undefined,
  ) {}

  /** Starts and ends runs in the order of their times. */
  advance(toMs: number): void {
    for (;;) {
      for (const job of this.jobs.values()) if (this.mayStart(job)) this.start(job)
      const dueTimes = [...this.jobs.values()].map(({ dueMs }) => dueMs).filter((ms) => ms > this.nowMs)
      const nextMs = Math.min(...dueTimes, ...this.runs.map(({ untilMs }) => untilMs))
      this.nowMs = Math.min(nextMs, toMs)
      if (nextMs > toMs) return
      const ended = this.runs.filter(({ untilMs }) => untilMs <= nextMs)
      this.runs = this.runs.filter((run) => !ended.includes(run))
      for (const run of ended) this.end(run)
    }
  }

  add(order: JobOrder, isBusy: boolean): void {
    const { bug, rules } = this
    const { job, delayMs } = order
    this.record('add', { job })
    if (isBusy && bug !== 'phantom') throw new DefiniteError('busy')
    const hasRival = rules.unique && bug !== 'not-unique' && this.listPending().length > 0
    if (hasRival || (bug === 'dropped' && job === 2)) {
      this.record('duplicate', { job })
      throw new DefiniteError('duplicate')
    }
    const dueMs = this.nowMs + (rules.ordered || bug === 'ran-early' ? 0 : delayMs)
    const isDropped = job === 2 && (bug === 'lost' || bug === 'unfinished')
    this.jobs.set(job, {
      order,
      dueMs,
      attempts: 0,
      isQueued: !isDropped,
      state: isDropped && bug === 'lost' ? 'gone' : 'pending',
    })
    if (isBusy) throw new DefiniteError('busy')
    this.record('accepted', { job })
  }

  cancel(id: number): void {
    const job = this.jobs.get(id)
    this.record('cancel', { job: id })
    if (job?.state !== 'pending') throw new DefiniteError('too late')
    if (job.isQueued) this.record('removed', { job: id })
    job.isQueued &&= this.bug === 'ran-after-removal'
    this.settle(job, 'cancelled')
  }

  promote(id: number): void {
    const job = this.jobs.get(id)
    if (!job?.isQueued) throw new DefiniteError('not delayed')
    job.dueMs = this.nowMs
  }

  private listPending(): readonly Job[] {
    return [...this.jobs.values()].filter(({ state }) => state === 'pending')
  }

  private mayStart(job: Job): boolean {
    const { bug, rules } = this
    if (!job.isQueued || job.dueMs > this.nowMs) return false
    if (rules.ordered && bug !== 'out-of-order' && job.state === 'pending') return this.listPending()[0] === job
    return bug === 'over-limit' || this.runs.length < (rules.concurrency ?? Infinity)
  }

  private start(job: Job): void {
    job.isQueued = false
    const next = ++job.attempts
    const attempts = { 'concurrent-runs': [next, next], 'claimed-twice': [next + 1, next] }[this.bug!] ?? [next]
    for (const attempt of attempts) {
      const start = this.record('start', { job: job.order.job, attempt })
      this.runs.push({ job, attempt, start, untilMs: this.nowMs + job.order.workMs })
    }
  }

  private end({ job, attempt, start }: Run): void {
    const { bug } = this
    const ok = !job.order.throws || attempt > 1
    this.record('end', { job: job.order.job, start, ok })
    if (job.state !== 'pending')
      job.isQueued = bug === 'ran-after-cancellation' && job.state === 'cancelled' && attempt === 1
    else if (!ok && bug !== 'failed') job.isQueued = true
    else {
      this.settle(job, ok ? 'completed' : 'failed', attempt)
      if (bug === 'changed-outcome') this.settle(job, 'cancelled')
      job.isQueued = bug === 'ran-after-completion'
    }
  }

  private settle(job: Job, state: JobState, attempt?: number): void {
    job.state = state
    this.record('state', { job: job.order.job, state, ...(state === 'completed' && { attempt }) })
  }

  /** @returns the effect's position in the journal */
  private record(type: JobEffect['type'], value: object): number {
    const seq = this.effects.length + 1
    return this.effects.push({ seq, ms: this.nowMs, by: 'w1.1', type, value } as JobEffect)
  }
}

export const jobQueues: Store<JobQueueCall> = (world, bug) => {
  const modeOf = (key: unknown) => MODES[Number(key) % MODES.length]!
  const groupOf = lazyMap((key) => new Group(modeOf(key)[1], bug))
  return ({ f, key, value }) => {
    const group = groupOf(key)
    const ms = world.now()
    group.advance(ms)
    if (f === 'add') group.add(value, value.job === 6)
    else if (f !== 'read') group[f](value.job)
    if (f !== 'read') return value
    const [mode, rules] = modeOf(key)
    const states = Object.fromEntries([...group.jobs].map(([id, { state }]) => [id, state]))
    return { mode, rules, leaseMs: LEASE_MS, states, effects: [...group.effects], ms }
  }
}
