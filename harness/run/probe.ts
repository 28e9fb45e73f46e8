/**
 * Checks whether a system still serves requests at the end of a run: clients continue the workload until it answers.
 * This works for every workload, even one without final reads. The probe runs after all checked operations, so the
 * history records only its counts, not its operations.
 */
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { MIN_FAILED_ATTEMPTS } from '../../checkers/run/progress.ts'
import type { LivenessProbe } from '../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../results/defined.ts'
import { milliseconds, seconds } from '../base/clock.ts'
import type { NewEvent } from '../base/recorder.ts'
import type { Context, Generator, Step } from '../plugin/generator.ts'
import { isAnswered, isWrite, listWriteSteps } from './answers.ts'
import { stagger, stream } from './generators/index.ts'
import type { Interpreter } from './interpreter.ts'
import type { UnresponsiveTracker } from './suspects.ts'

export interface ProbeRequest {
  readonly interpreter: Interpreter<Call>
  /** The sources of calls. The probe moves to the next generator when one runs out of calls. */
  readonly generators: readonly Generator[]
  /**
   * When the probe succeeds: on any answer, on a successful write, or on an answer from every node that has clients.
   */
  readonly goal: 'answer' | 'write' | 'each-node'
  /** The operations without side effects. */
  readonly safe: ReadonlySet<string>
  /** The kinds of operations that the system has answered earlier in the run. */
  readonly answeredKinds: ReadonlySet<string>
  /** The probe also waits until these nodes and operation types have recovered. */
  readonly suspects?: UnresponsiveTracker | undefined
  /** When to give up; ns. The probe makes a few attempts in any case. */
  readonly deadline: number
  /** When to give up if the goal is not reached, ns; default: `deadline`. */
  readonly goalDeadline?: number | undefined
  /** A store is probed after each of its many crash states. It gets one call at a time, with a single write. */
  readonly isStore?: boolean
  readonly signal: AbortSignal
}

export type ProbeResult = Pick<LivenessProbe, 'nodes' | 'lacksWrite' | 'silentNodes' | 'failedKinds' | 'error'>

/** The mean time between two calls, so that a system that refuses them at once is not flooded. */
const INTERVAL_NS = milliseconds(10)

/** How long after the deadline the probe waits for a slow workload to make its attempts. */
const OVERTIME_NS = seconds(60)

/**
 * After this many calls, the probe assumes that the workload no longer uses a node or operation type that none of the
 * calls used.
 */
const ENOUGH_CALLS = 100

export const probe = async (request: ProbeRequest): Promise<ProbeResult> => {
  const { interpreter, generators, deadline, goalDeadline = deadline, signal } = request
  const tally = new Tally(request)
  const either = AbortSignal.any([signal, tally.over.signal])
  for (const generator of generators) {
    if (either.aborted) break
    const source = request.isStore ? withSingleWrites(generator) : generator
    const calls = new Backoff(stagger(INTERVAL_NS, stream(0), source), tally)
    await interpreter.run(calls, either, {
      until: goalDeadline + OVERTIME_NS,
      record: (event) => tally.record(event),
    })
  }
  return tally.result()
}

/** Cuts each transaction down to its first write, if it has one. */
const withSingleWrites = (inner: Generator): Generator => ({
  step(context) {
    const step = inner.step(context)
    if (step.kind === 'done') return step
    const next = withSingleWrites(step.next)
    if (step.kind === 'pending') return { ...step, next }
    const write = listWriteSteps(step.call)?.[0]
    return { ...step, next, call: write ? { ...step.call, value: [write] } : step.call }
  },
  update: (context, event) => withSingleWrites(inner.update(context, event)),
})

/**
 * Sends one call at a time to a node whose last call got no answer. A server goes on working for calls that have timed
 * out, so more of them could keep a correct server overloaded for ever, and the probe would blame it for that.
 */
class Backoff implements Generator {
  constructor(
    private readonly inner: Generator,
    private readonly tally: Tally,
  ) {}

  step(context: Context): Step {
    const free = context.free.filter((thread) => this.tally.mayCall(thread))
    const step = this.inner.step({ ...context, free })
    return step.kind === 'done' ? step : { ...step, next: new Backoff(step.next, this.tally) }
  }

  update(context: Context, event: HistoryEvent): Generator {
    return new Backoff(this.inner.update(context, event), this.tally)
  }
}

class Tally {
  readonly over = new AbortController()
  private readonly nodes = new Map<string, { attempts: number; answers: number }>()
  /** Calls that have begun, by node and by kind. */
  private readonly calls = { nodes: new Map<string, number>(), kinds: new Map<string, number>() }
  /** The nodes whose last call got no answer. */
  private readonly failing = new Set<string>()
  private attempts = 0
  /** The attempts of a kind that has worked before. Any other kind may fail because its client is wrong. */
  private tellingAttempts = 0
  private hasWritten = false
  private hasSucceeded = false
  private error: string | undefined

  constructor(private readonly request: ProbeRequest) {}

  record(unplaced: NewEvent<Call>): HistoryEvent {
    const event = unplaced as HistoryEvent
    this.request.suspects?.handleEvent(event)
    if (event.type === 'invoke') {
      const { nodes, kinds } = this.calls
      nodes.set(event.node!, (nodes.get(event.node!) ?? 0) + 1)
      kinds.set(event.f, (kinds.get(event.f) ?? 0) + 1)
      return event
    }
    const node = this.nodes.get(event.node!) ?? { attempts: 0, answers: 0 }
    this.nodes.set(event.node!, node)
    node.attempts++
    this.attempts++
    const { answeredKinds, deadline, goalDeadline = deadline } = this.request
    if (answeredKinds.has(event.f) || answeredKinds.size === 0) this.tellingAttempts++
    if (isAnswered(event)) node.answers++
    if (isAnswered(event)) this.failing.delete(event.node!)
    else this.failing.add(event.node!)
    this.hasWritten ||= event.type === 'ok' && isWrite(event, this.request.safe)
    this.error = event.error ?? this.error
    const giveUpAt = this.hasReachedGoal() ? deadline : goalDeadline
    const isLate =
      event.time >= giveUpAt && (this.tellingAttempts >= MIN_FAILED_ATTEMPTS || this.attempts >= ENOUGH_CALLS)
    this.hasSucceeded ||= this.isDone()
    if (this.hasSucceeded || (isLate && this.hasTriedEnough())) this.over.abort()
    return event
  }

  mayCall(thread: number): boolean {
    const node = this.request.interpreter.findNode(thread)
    const isBusy = this.calls.nodes.get(node) !== this.nodes.get(node)?.attempts
    return !(isBusy && (this.request.isStore || this.failing.has(node)))
  }

  private isDone(): boolean {
    return this.hasReachedGoal() && this.countSuspects() === 0
  }

  /**
   * Whether each suspected node and operation type has been tried several times. One failure may be bad luck, so the
   * probe continues past its deadline until then.
   */
  private hasTriedEnough(): boolean {
    return !this.hasReachedGoal() || this.countSuspects(MIN_FAILED_ATTEMPTS) === this.countSuspects()
  }

  private countSuspects(leastCalls = this.attempts < ENOUGH_CALLS ? 0 : 1): number {
    const { nodes, kinds } = this.listSuspects(leastCalls)
    return nodes.length + kinds.length
  }

  /** The suspects that the probe has tried at least `leastCalls` times. */
  private listSuspects(leastCalls: number) {
    const list = (part: 'nodes' | 'kinds'): readonly string[] =>
      [...(this.request.suspects?.[part] ?? [])]
        .filter((name) => (this.calls[part].get(name) ?? 0) >= leastCalls)
        .toSorted()
    return { nodes: list('nodes'), kinds: list('kinds') }
  }

  private hasReachedGoal(): boolean {
    const { goal, interpreter } = this.request
    if (goal === 'write') return this.hasWritten
    const hasAnswered = (name: string): boolean => (this.nodes.get(name)?.answers ?? 0) > 0
    return goal === 'answer' ? interpreter.nodes.some(hasAnswered) : interpreter.nodes.every(hasAnswered)
  }

  result(): ProbeResult {
    // Once all suspects have recovered, failures of operations that were still pending prove nothing.
    const { nodes, kinds } = this.listSuspects(this.hasSucceeded ? Infinity : 1)
    const hasFailed = !this.hasReachedGoal() || nodes.length + kinds.length > 0
    return {
      nodes: Object.fromEntries(this.nodes),
      lacksWrite: this.request.goal === 'write' && !this.hasWritten,
      ...(nodes.length > 0 && { silentNodes: nodes }),
      ...(kinds.length > 0 && { failedKinds: kinds }),
      ...omitUndefined({ error: hasFailed ? this.error : undefined }),
    }
  }
}
