/**
 * Calls each action at the end of a run until it succeeds, one call at a time. `checkers/run/stopped-actions.ts` judges the counts.
 * After faults, one success shows that an action has recovered, and the probe tries long for it. Without faults, it only shows
 * which actions succeed readily.
 */
import type { Call, HistoryEvent } from '../../../checkers/core/history/history.ts'
import { MIN_FAILED_ATTEMPTS } from '../../../checkers/run/progress.ts'
import { SUCCESSES_TO_WORK } from '../../../checkers/run/stopped-actions.ts'
import type { Observation, ProbedAction } from '../../../checkers/shared/fault-events.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Context, Generator, Step } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { InputSource } from './inputs.ts'
import type { Journal } from './journal.ts'

export interface ProbedSource extends InputSource {
  readonly mayRunOut?: boolean
}

/** How often an action may be refused. After faults, one that succeeds in 2 % of its calls almost surely does so within these. */
const ATTEMPTS = { withFaults: 250, without: 30 }
/** The first calls follow each other at once. The others are spread over the time that the system has to recover. */
const QUICK_CALLS = 30
const SHORTEST_PAUSE_MS = 10
/** A slow system gets this much more time for its attempts. */
const OVERTIME_MS = 60_000

/** It changes in `update`, unlike other generators, because it runs only once and nothing wraps it. */
export class ActionProbe implements Generator {
  private readonly counts = new Map<string, ProbedAction>()
  private calls = 0
  private begun: number | undefined
  private dueAt = 0
  private drawn: Call | undefined
  private hasEnded = false

  /** @param timeoutMs 0 in a run without faults */
  constructor(
    private readonly sources: readonly ProbedSource[],
    private readonly journal: Journal,
    private readonly random: Random,
    private readonly timeoutMs: number,
  ) {
    for (const { f } of sources) this.counts.set(f, { attempts: 0, successes: 0 })
  }

  /** Undefined if the probe was cut short. */
  get result(): Observation | undefined {
    const judged = this.sources.filter((source) => !this.hasRunOut(source))
    const actions = Object.fromEntries(judged.map(({ f }) => [f, this.counts.get(f)!]))
    return this.hasEnded ? { kind: 'action-probe', actions } : undefined
  }

  step({ free, threads, time }: Context): Step {
    this.begun ??= time
    if (free.length < threads.length) return { kind: 'pending', next: this }
    const open = this.sources.filter((source) => this.isOpen(source, (time - this.begun!) / 1e6))
    this.hasEnded = open.length === 0
    if (this.hasEnded) return { kind: 'done' }
    if (time < this.dueAt) return { kind: 'pending', until: this.dueAt, next: this }
    const { inputs } = this.journal
    const chance = this.random.fork(String(this.calls))
    // An action may need what another one creates, so every third call is of any action.
    const needsOthers = this.calls % 3 === 2 && open.some(({ f }) => this.counts.get(f)!.isRefused)
    const attempts = ({ f }: ProbedSource): number => this.counts.get(f)!.attempts
    const source = needsOthers
      ? chance.pick(this.sources)
      : open.toSorted((a, b) => attempts(a) - attempts(b))[0]!
    this.drawn = inputs.draw(source, inputs.findUnusedId(), chance)
    return { kind: 'call', call: this.drawn, at: time, thread: free[0]!, next: this }
  }

  update({ time }: Context, event: HistoryEvent): Generator {
    const { type, f, error, value } = event
    if (type === 'invoke') {
      this.journal.begin(this.drawn!, event)
      return this
    }
    this.journal.end(event, false)
    const { attempts, successes } = this.counts.get(f)!
    const failure = type !== 'ok' && {
      failure: error ?? (typeof value === 'string' ? value : JSON.stringify(value)),
      isRefused: error === undefined,
    }
    this.counts.set(f, {
      attempts: attempts + 1,
      successes: successes + Number(type === 'ok'),
      ...failure,
    })
    const spreadMs = ++this.calls < QUICK_CALLS ? 0 : this.timeoutMs / ATTEMPTS.withFaults
    this.dueAt = time + milliseconds(Math.ceil(Math.max(SHORTEST_PAUSE_MS, spreadMs)))
    return this
  }

  private hasRunOut({ f, mayRunOut }: ProbedSource): boolean {
    return mayRunOut === true && this.counts.get(f)!.isRefused === true
  }

  private isOpen(source: ProbedSource, waitedMs: number): boolean {
    const { attempts, successes, isRefused } = this.counts.get(source.f)!
    const hasFaults = this.timeoutMs > 0
    if (this.hasRunOut(source) || successes >= (hasFaults ? 1 : SUCCESSES_TO_WORK)) return false
    if (waitedMs >= this.timeoutMs + OVERTIME_MS) return false
    const refusals = hasFaults ? ATTEMPTS.withFaults : ATTEMPTS.without
    const enough = isRefused ? refusals : successes + MIN_FAILED_ATTEMPTS
    return waitedMs < this.timeoutMs || attempts < enough
  }
}
