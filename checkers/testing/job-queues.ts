/**
 * A model of a job queue with leases, as an oracle for the checker `job-queue`. Every step of a producer, the database
 * and a worker is separate, so a list of choices gives any interleaving. The model notes each misbehaviour from its own
 * state.
 */
import type { JobEffect, JobReport, JobRules, JobState } from '../data-types/job-queue/calls.ts'

export const LEASE_MS = 100

/** Each bug, with the anomaly that shows it and the rules that it needs. */
export const queueBugs = {
  'forgets jobs': ['lost', {}],
  'gives up early': ['failed', {}],
  'claims active jobs': ['concurrent-runs', {}],
  'revives completed jobs': ['ran-after-completion', {}],
  'removes claimed jobs': ['ran-after-removal', {}],
  'ignores the limit': ['over-limit', { concurrency: 2 }],
  'ignores the order': ['out-of-order', { ordered: true }],
  'ignores the key': ['not-unique', { unique: true }],
  'keeps the key': ['dropped', { unique: true }],
  'runs duplicates': ['phantom', { unique: true }],
} as const satisfies Record<string, readonly [string, JobRules]>
export type QueueBug = keyof typeof queueBugs

interface Row {
  readonly job: number
  state: 'waiting' | 'active' | 'completed' | 'failed' | 'gone'
  attempt: number
  expiresMs: number
}

export interface QueueSettings {
  readonly rules: JobRules
  readonly jobs: number
  /** Whether time passes and workers die. */
  readonly hasFaults: boolean
  readonly bug?: QueueBug
}

export class ModelQueue {
  /** The anomalies that the model has noticed in its own behaviour. */
  readonly noticed = new Set<string>()
  private readonly effects: JobEffect[] = []
  private readonly rows: Row[] = []
  /** The next step of each producer and worker. A worker's step can be lost. */
  private readonly steps: { readonly isOfWorker: boolean; run(): void }[] = []
  private readonly running: number[] = []
  private readonly succeeded = new Set<number>()
  private readonly cancelled = new Set<number>()
  private readonly removed = new Set<number>()
  private readonly seenCompleted = new Set<number>()
  private added = 0
  private ms = 0

  constructor(private readonly settings: QueueSettings) {}

  /** Takes one step for each choice, and then finishes all work. */
  run(choices: readonly number[]): JobReport {
    for (const choice of choices) this.choose(choice % 12, Math.floor(choice / 12))
    for (let round = 0; round < 4 * this.settings.jobs; round++) {
      while (this.steps.length > 0) this.steps.shift()!.run()
      if (this.settings.hasFaults) this.expire(LEASE_MS)
      this.claim(round, true)
    }
    const states: Record<string, JobState> = {}
    for (const row of this.rows) {
      states[row.job] = row.state === 'waiting' || row.state === 'active' ? 'pending' : row.state
      this.observe(row)
    }
    const { effects, ms, settings } = this
    return { mode: 'model', rules: settings.rules, leaseMs: LEASE_MS, states, effects, ms }
  }

  private choose(kind: number, pick: number): void {
    const row = this.rows[pick % this.rows.length]
    const { hasFaults, jobs } = this.settings
    const at = pick % this.steps.length
    if (kind < 2 && this.added < jobs) this.add(++this.added)
    else if (kind < 4) this.claim(pick, false)
    else if (kind === 4 && row) this.misbehaveOrObserve(row)
    else if (kind === 5 && hasFaults && pick % 3 > 0) this.expire(pick % LEASE_MS)
    else if (kind === 5 && hasFaults && this.steps[at]?.isOfWorker) this.steps.splice(at, 1)
    else if (kind === 6 && row && this.cancels) this.cancel(row)
    else this.steps.splice(at, 1)[0]?.run()
  }

  /** Cancelled jobs are exempt from most rules, so only the correct queue and the bug in removals use them. */
  private get cancels(): boolean {
    return this.settings.bug === undefined || this.has('removes claimed jobs')
  }

  private has(bug: QueueBug): boolean {
    return this.settings.bug === bug
  }

  private record(type: JobEffect['type'], value: object): number {
    const seq = this.effects.length + 1
    return this.effects.push({ seq, ms: this.ms, by: 'w1.1', type, value } as JobEffect)
  }

  private later(isOfWorker: boolean, run: () => void): void {
    this.steps.push({ isOfWorker, run })
  }

  private listUnfinished(): readonly Row[] {
    return this.rows.filter(({ state }) => state === 'waiting' || state === 'active')
  }

  private add(job: number): void {
    this.record('add', { job })
    const hadOnlyCompleted = this.added - 1 > 0 && this.rows.every((row) => this.seenCompleted.has(row.job))
    const insert = () => {
      const rivals = this.has('keeps the key') ? this.rows : this.listUnfinished()
      const isDuplicate = this.settings.rules.unique === true && rivals.length > 0 && !this.has('ignores the key')
      if (isDuplicate && hadOnlyCompleted && this.has('keeps the key')) this.noticed.add('dropped')
      if (isDuplicate && this.has('runs duplicates')) this.noticed.add('phantom')
      if (this.has('ignores the key') && rivals.some((row) => !this.succeeded.has(row.job)))
        this.noticed.add('not-unique')
      if (!isDuplicate || this.has('runs duplicates'))
        this.rows.push({ job, state: 'waiting', attempt: 0, expiresMs: 0 })
      return isDuplicate ? 'duplicate' : 'accepted'
    }
    // With a bug, an add is atomic, so that the journal shows all that the model notices.
    if (this.settings.bug !== undefined) return void this.record(insert(), { job })
    this.later(true, () => {
      const answer = insert()
      this.later(true, () => this.record(answer, { job }))
    })
  }

  private claim(pick: number, isDraining: boolean): void {
    const { concurrency = Infinity, ordered } = this.settings.rules
    const unfinished = this.listUnfinished()
    const active = unfinished.filter(({ state }) => state === 'active')
    if (active.length >= concurrency && !this.has('ignores the limit')) return
    const candidates = ordered && !this.has('ignores the order') ? unfinished.slice(0, 1) : unfinished
    const free = candidates.filter(
      ({ state }) => state === 'waiting' || (this.has('claims active jobs') && !isDraining),
    )
    const row = free[pick % free.length]
    if (row === undefined) return
    Object.assign(row, { state: 'active', attempt: row.attempt + 1, expiresMs: this.ms + LEASE_MS })
    const { attempt } = row
    this.later(true, () => this.start(row, attempt))
  }

  private start(row: Row, attempt: number): void {
    const { job } = row
    const { concurrency = Infinity, ordered } = this.settings.rules
    const note = (anomaly: string, happens: boolean | undefined) => happens && this.noticed.add(anomaly)
    note('concurrent-runs', this.running.includes(job))
    note('over-limit', this.running.length >= concurrency)
    note('ran-after-removal', this.removed.has(job))
    note('ran-after-completion', this.seenCompleted.has(job))
    note('out-of-order', ordered && this.rows.some((other) => other.job < job && !this.succeeded.has(other.job)))
    const start = this.record('start', { job, attempt })
    this.running.push(job)
    this.later(true, () => {
      const ok = attempt > 1 || job % 3 > 0
      this.record('end', { job, start, ok })
      this.running.splice(this.running.indexOf(job), 1)
      if (ok) this.succeeded.add(job)
      this.later(true, () => {
        if (row.state !== 'active' || row.attempt !== attempt) return
        row.state = ok ? 'completed' : this.has('gives up early') ? 'failed' : 'waiting'
        note('failed', row.state === 'failed')
      })
    })
  }

  private expire(afterMs: number): void {
    this.ms += afterMs
    for (const row of this.rows) if (row.state === 'active' && row.expiresMs <= this.ms) row.state = 'waiting'
  }

  private cancel(row: Row): void {
    if (this.cancelled.has(row.job)) return
    this.cancelled.add(row.job)
    this.record('cancel', { job: row.job })
    if (row.state === 'active' && !this.has('removes claimed jobs')) return
    row.state = 'gone'
    this.removed.add(row.job)
    this.record('removed', { job: row.job })
  }

  private misbehaveOrObserve(row: Row): void {
    this.observe(row)
    if (this.has('revives completed jobs') && row.state === 'completed') row.state = 'waiting'
    if (!this.has('forgets jobs') || row.state !== 'waiting') return
    row.state = 'gone'
    this.noticed.add('lost')
  }

  private observe({ job, state, attempt }: Row): void {
    if (state === 'failed') this.record('state', { job, state })
    if (state !== 'completed') return
    this.record('state', { job, state, attempt })
    this.seenCompleted.add(job)
  }
}
