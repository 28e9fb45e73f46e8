/**
 * The probe shows whether a system serves at the end of a run: clients go on with the workload until it answers. That
 * works for every workload, also for one without final reads. The operations come after all that is judged, so they
 * stay out of the history, and only their count goes there.
 */
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { ATTEMPTS } from '../../checkers/run/progress.ts'
import type { Probe } from '../../checkers/shared/fault-events.ts'
import { defined } from '../../results/defined.ts'
import { milliseconds, seconds } from '../clock.ts'
import { stagger, stream } from '../generators/index.ts'
import type { Generator } from '../plugin/generator.ts'
import type { NewEvent } from '../recorder.ts'
import { isAnswered } from './answers.ts'
import type { Interpreter } from './interpreter.ts'

export interface ProbeRequest {
  readonly interpreter: Interpreter<Call>
  /** The next one is used if one has no calls left. */
  readonly generators: readonly Generator[]
  /** The answer that ends the probe: any, one to a write, or one at each node that has clients. */
  readonly goal: 'answer' | 'write' | 'each-node'
  /** The operations without side effects. */
  readonly safe: ReadonlySet<string>
  /** When to give up; ns. The probe makes a few attempts in any case. */
  readonly deadline: number
  readonly signal: AbortSignal
}

export type ProbeResult = Pick<Probe, 'nodes' | 'lacksWrite' | 'error'>

/** The mean time between two calls, so that a system that refuses them at once is not flooded. */
const INTERVAL_NS = milliseconds(10)

/** How long after the deadline the probe waits for a slow workload to make its attempts. */
const OVERTIME_NS = seconds(60)

export const probe = async (request: ProbeRequest): Promise<ProbeResult> => {
  const { interpreter, generators, deadline, signal } = request
  const tally = new Tally(request)
  const either = AbortSignal.any([signal, tally.over.signal])
  for (const generator of generators) {
    if (either.aborted) break
    await interpreter.run(stagger(INTERVAL_NS, stream(0), generator), either, {
      until: deadline + OVERTIME_NS,
      record: (event) => tally.record(event),
    })
  }
  return tally.result()
}

class Tally {
  readonly over = new AbortController()
  private readonly nodes = new Map<string, { attempts: number; answers: number }>()
  private attempts = 0
  private hasWritten = false
  private error: string | undefined

  constructor(private readonly request: ProbeRequest) {}

  record(unplaced: NewEvent<Call>): HistoryEvent {
    const event = unplaced as HistoryEvent
    if (event.type === 'invoke') return event
    const node = this.nodes.get(event.node!) ?? { attempts: 0, answers: 0 }
    this.nodes.set(event.node!, node)
    node.attempts++
    this.attempts++
    if (isAnswered(event)) node.answers++
    this.hasWritten ||= event.type === 'ok' && !this.request.safe.has(event.f)
    this.error = event.error ?? this.error
    const isLate = event.time >= this.request.deadline && this.attempts >= ATTEMPTS
    if (isLate || this.hasReachedGoal()) this.over.abort()
    return event
  }

  private hasReachedGoal(): boolean {
    const { goal, interpreter } = this.request
    if (goal === 'write') return this.hasWritten
    const hasAnswered = (name: string): boolean => (this.nodes.get(name)?.answers ?? 0) > 0
    return goal === 'answer'
      ? interpreter.nodes.some(hasAnswered)
      : interpreter.nodes.every(hasAnswered)
  }

  result(): ProbeResult {
    return {
      nodes: Object.fromEntries(this.nodes),
      lacksWrite: this.request.goal === 'write' && !this.hasWritten,
      ...defined({ error: this.hasReachedGoal() ? undefined : this.error }),
    }
  }
}
