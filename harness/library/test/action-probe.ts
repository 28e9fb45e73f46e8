/**
 * Calls each action at each replica at the end of a run until it succeeds, one call at a time.
 * `checkers/run/stopped-actions.ts` judges the counts. After faults, one success shows that an action has recovered,
 * and the probe tries long for it. Without faults, it only shows which actions succeed readily.
 */
import type { Call, HistoryEvent } from '../../../checkers/core/history/history.ts'
import { findFailedAssertion } from '../../../checkers/data-types/invariants/calls.ts'
import { MIN_FAILED_ATTEMPTS } from '../../../checkers/run/progress.ts'
import { SUCCESSES_TO_WORK } from '../../../checkers/run/stopped-actions.ts'
import type { Observation } from '../../../checkers/shared/fault-events.ts'
import type { ProbedAction } from '../../../checkers/shared/final-events.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { CallLog } from './call-log.ts'
import type { InputSource } from './inputs.ts'

export interface ProbedSource extends InputSource {
  readonly mayRunOut?: boolean
}

export interface ProbeSettings {
  readonly sources: readonly ProbedSource[]
  /** Thread n calls the nth of these. */
  readonly replicas: readonly string[]
  readonly random: Random
  /** 0 in a run without faults. */
  readonly timeoutMs: number
}

/** One action at one replica. */
interface Target {
  readonly source: ProbedSource
  readonly thread: number
  counts: ProbedAction
}

/**
 * How often an action may be refused. One that succeeds in 2 % of its calls almost surely does so within the first
 * number. Without faults, one that has succeeded gets only the second.
 */
const ATTEMPTS = { withFaults: 250, without: 30 }
/** The first calls follow each other at once. The others are spread over the time that the system has to recover. */
const QUICK_CALLS = 30
const SHORTEST_PAUSE_MS = 10
/** A slow system gets this much more time for its attempts. */
const OVERTIME_MS = 60_000

const hasRunOut = ({ source, counts }: Target): boolean => source.mayRunOut === true && counts.isRefused === true

/** Unlike other generators, it changes itself. It runs only once, and the interpreter discards none of its steps. */
export class ActionProbe implements Generator {
  private readonly targets: readonly Target[]
  /** The IDs of the probe's own calls. */
  private readonly ids = new Set<number>()
  private turns = 0
  private begun: number | undefined
  private dueAt = 0
  private current: { readonly target: Target; readonly call: Call } | undefined
  private hasEnded = false

  constructor(
    private readonly log: CallLog,
    private readonly settings: ProbeSettings,
  ) {
    this.targets = settings.replicas.flatMap((replica, thread) =>
      settings.sources.map((source) => ({
        source,
        thread,
        counts: { action: source.f, replica, attempts: 0, successes: 0, hasOldInputs: true, isUnsent: true },
      })),
    )
  }

  /** Undefined if the probe was cut short. */
  get result(): Observation | undefined {
    const actions = this.targets.flatMap((target) => (hasRunOut(target) ? [] : [target.counts]))
    const runOut = [...new Set(this.targets.filter(hasRunOut).map(({ source }) => source.f))]
    return this.hasEnded ? { kind: 'action-probe', actions, ...(runOut[0] && { runOut }) } : undefined
  }

  step({ free, threads, time }: Context): Step {
    this.begun ??= time
    if (free.length < threads.length) return { kind: 'pending', next: this }
    const open = this.targets.filter((target) => this.isOpen(target, (time - this.begun!) / 1e6))
    this.hasEnded = open.length === 0 || this.targets.some(({ counts }) => counts.assertion)
    if (this.hasEnded) return { kind: 'done' }
    if (time < this.dueAt) return { kind: 'pending', until: this.dueAt, next: this }
    const { inputs } = this.log
    const chance = this.settings.random.fork(String(this.turns))
    // An action may need what another one creates, so every third call is of any action.
    const needsOthers = this.turns % 3 === 2 && open.some(({ counts }) => counts.isRefused)
    const target = needsOthers
      ? chance.pick(this.targets)
      : open.toSorted((a, b) => a.counts.attempts - b.counts.attempts)[0]!
    const call = inputs.draw(target.source, inputs.findUnusedId(), chance)
    if (call === undefined) {
      this.count(target, time, { failure: 'its input has nothing to pick', isRefused: true })
      return { kind: 'pending', until: this.dueAt, next: this }
    }
    this.current = { target, call }
    return { kind: 'call', call, at: time, thread: target.thread, next: this }
  }

  update({ time }: Context, event: HistoryEvent): Generator {
    const { type, error, value } = event
    const { target, call } = this.current!
    if (type === 'invoke') {
      const { id, after = 0 } = this.log.begin(call, event)!
      this.ids.add(id)
      target.counts = { ...target.counts, isUnsent: false }
      if (this.ids.has(after) || !this.log.inputs.hasReadCalls(call))
        target.counts = { ...target.counts, hasOldInputs: false }
      return this
    }
    this.log.end(event, false)
    const assertion = findFailedAssertion(value)
    const failure = error ?? (typeof value === 'string' ? value : JSON.stringify(value))
    if (type !== 'ok') this.count(target, time, { failure, isRefused: error === undefined })
    else if (assertion !== undefined) this.count(target, time, { assertion })
    else this.count(target, time, { successes: target.counts.successes + 1 })
    return this
  }

  private count(target: Target, time: number, news: Partial<ProbedAction>): void {
    target.counts = { ...target.counts, attempts: target.counts.attempts + 1, ...news }
    const spreadMs = ++this.turns < QUICK_CALLS ? 0 : this.settings.timeoutMs / ATTEMPTS.withFaults
    this.dueAt = time + milliseconds(Math.ceil(Math.max(SHORTEST_PAUSE_MS, spreadMs)))
  }

  private isOpen(target: Target, waitedMs: number): boolean {
    const { attempts, successes, isRefused, isUnsent } = target.counts
    const { timeoutMs } = this.settings
    const hasFaults = timeoutMs > 0
    if (hasRunOut(target) || successes >= (hasFaults ? 1 : SUCCESSES_TO_WORK)) return false
    if (waitedMs >= timeoutMs + OVERTIME_MS) return false
    const refusals = hasFaults || (successes === 0 && !isUnsent) ? ATTEMPTS.withFaults : ATTEMPTS.without
    const enough = isRefused ? refusals : successes + MIN_FAILED_ATTEMPTS
    return waitedMs < timeoutMs || attempts < enough
  }
}
