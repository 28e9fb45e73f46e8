/**
 * The checkpoints between the faults of one run. Each waits until the invariants hold, calls each action until it
 * succeeds, and waits for the invariants again. If any of that fails, no further call may follow, because it could
 * repair the damage. A checkpoint judges nothing: the final phase then does that.
 */
import type { Call, HistoryEvent } from '../../../checkers/core/history/history.ts'
import { milliseconds } from '../../base/clock.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import type { Generator } from '../../plugin/generator.ts'
import type { Random } from '../../plugin/random.ts'
import type { Checkpoint } from '../../plugin/workload.ts'
import type { ProbedSource } from './action-probe.ts'
import type { CallLog } from './call-log.ts'
import { type Asked, listQueries } from './final-queries.ts'
import type { TestWithActions } from './types.ts'

/** The calls of a plan have lower IDs. */
const FIRST_ID = 20_000
const MAX_ATTEMPTS = 8
/** The pause before the first repetition. Each further one is twice as long. */
const PAUSE_MS = 20

interface Settings {
  readonly test: TestWithActions
  readonly actions: readonly ProbedSource[]
  /** Thread n calls the nth of these. */
  readonly servers: readonly string[]
  readonly settleMs: number
  readonly random: Random
}

/** Yields a call, and gets whether it has succeeded; or yields a pause in ms. Returns whether all is well. */
type Steps = globalThis.Generator<{ readonly call: Call; readonly thread: number } | number, boolean, boolean>

export class Checkpoints {
  private nextId = FIRST_ID
  /** The actions that must succeed, each at one replica: those that did so at the first checkpoint. */
  private working: readonly { readonly action: ProbedSource; readonly thread: number }[] | undefined
  /** Whether an answer has shown damage that no waiting repairs, such as a repeated effect. */
  private isBrokenForGood = false

  constructor(
    private readonly log: CallLog,
    private readonly settings: Settings,
  ) {}

  /** Unlike other generators, its calls change themselves. The interpreter discards none of their steps. */
  next(mustSettle = false): Checkpoint {
    const steps = this.check(mustSettle)
    let current = steps.next()
    let dueAt = 0
    const calls: Generator = {
      step({ free, threads, time }) {
        if (free.length < threads.length) return { kind: 'pending', next: this }
        if (time < dueAt) return { kind: 'pending', until: dueAt, next: this }
        if (current.done) return { kind: 'done' }
        const { value } = current
        if (typeof value !== 'number')
          return { kind: 'call', call: value.call, thread: value.thread % threads.length, at: time, next: this }
        dueAt = time + milliseconds(value)
        current = steps.next(true)
        return { kind: 'pending', until: dueAt, next: this }
      },
      update(_, { type }: HistoryEvent) {
        if (type !== 'invoke') current = steps.next(type === 'ok')
        return this
      },
    }
    return { calls, hasPassed: () => current.value === true }
  }

  private *check(mustSettle: boolean): Steps {
    const { test, settleMs } = this.settings
    const settlings = Object.values(test.invariants ?? {}).flatMap(({ settling }) => settling ?? [])
    // Late damage gets its full time to appear. Only a repeated effect can wait for the final phase, because no call
    // repairs it, and only while no fault can drop the work that would cause it.
    if (this.working && settlings.some(({ isDecided }) => mustSettle || !isDecided)) yield settleMs
    if (!(yield* this.awaitInvariants()) || !(yield* this.callActions())) return false
    yield PAUSE_MS
    return yield* this.awaitInvariants()
  }

  private *awaitInvariants(): Steps {
    const { test, servers, settleMs } = this.settings
    for (const query of listQueries(test, [], servers))
      for (let pauseMs = PAUSE_MS; !((yield { call: query.call, thread: 0 }) && this.holds(query)); pauseMs *= 2) {
        if (pauseMs > settleMs || this.isBrokenForGood) return false
        yield pauseMs
      }
    return true
  }

  private holds({ invariant: { settling } }: Asked): boolean {
    const { answers, actions } = this.log
    let holds = false
    // The checker meets the same error again, and reports it.
    collectErrorMessages(() => {
      this.isBrokenForGood ||= settling?.isDecided?.(answers.at(-1)!, actions) === true
      holds = !this.isBrokenForGood && (settling?.holds(answers.at(-1)!, actions) ?? true)
    })
    return holds
  }

  private *callActions(): Steps {
    const { actions, servers, random } = this.settings
    const lasting = actions.filter(({ mayRunOut }) => !mayRunOut)
    const all = this.working ?? servers.flatMap((_, thread) => lasting.map((action) => ({ action, thread })))
    const open = new Set(all)
    for (let attempt = 0; attempt < MAX_ATTEMPTS && open.size > 0; attempt++) {
      if (attempt > 0) yield PAUSE_MS * attempt
      // An action may need what another one creates, so every other attempt calls them all.
      for (const target of attempt % 2 === 0 ? all : [...open]) {
        const id = this.log.inputs.findUnusedId(this.nextId)
        this.nextId = id + 1
        const call = this.log.inputs.draw(target.action, id, random.fork(`${id}`))
        if (call && (yield { call, thread: target.thread })) open.delete(target)
      }
    }
    this.working ??= all.filter((target) => !open.has(target))
    return this.working.every((target) => !open.has(target))
  }
}
