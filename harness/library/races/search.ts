/**
 * Searches for a program and a schedule whose history is not linearizable, and minimizes both.
 *
 * fast-check generates random programs. Each runs under several random schedules, and each history is checked against
 * the model. After a failure, fast-check shrinks the program. Every candidate gets many schedules of its own, because a
 * schedule does not carry over to a smaller program. The search then restarts with a lower limit on the program's
 * length until it finds nothing shorter, and finally picks the failing schedule with the fewest preemptions.
 *
 * Example: `next()` reads a counter from a store, adds 1 and writes it back. The minimized program is two concurrent
 * calls. In its schedule both read before either writes, so both return 1.
 *
 * A search that finds nothing costs `programs` × `schedules` executions, each followed by a linearizability check. The
 * approach follows Lincheck (Koval et al., CAV 2023).
 */
import * as fc from 'fast-check'
import { makeUnjudgedVerdict } from '../../../results/contracts/unjudged.ts'
import { UsageError } from '../../base/errors.ts'
import type { JudgedHistory } from '../check/prepare.ts'
import type { Recording } from '../check/read-history.ts'
import { MAX_STEPS, type ObjectUnderTest, ProgramExecution } from './execute.ts'
import type { Program } from './program.ts'

export interface RaceSearchOptions {
  readonly subject: ObjectUnderTest
  readonly judge: (history: Recording) => JudgedHistory
  readonly drawPrograms: (maxLength: number) => fc.Arbitrary<Program>
  readonly maxCalls: number
  readonly programs: number
  readonly schedules: number
  readonly patienceMs: number
  readonly seed: number
}

/** An execution whose history was not valid, with its program and its trace. */
export interface FailedExecution extends JudgedHistory {
  readonly program: Program
  readonly trace: readonly string[]
  readonly preemptions: number
  readonly isDeadlock: boolean
}

/** Multiplies the number of schedules per program during shrinking, so that a rare race is not lost. */
const SHRINK_EFFORT = 10
/** How long to wait for a blocked program during shrinking, ms. The result is confirmed with the full `patienceMs`. */
const SHRINK_PATIENCE_MS = 20

/** The maximum number of blocked executions that are kept alive until the search ends. */
const MAX_BLOCKED_EXECUTIONS = 200

export class RaceSearch {
  executions = 0
  hasOverlap = false
  /** The first run without a verdict. */
  unknown: FailedExecution | undefined
  /** Executions that ended with blocked calls, where the model allows those calls to block. */
  private readonly waiting: ProgramExecution[] = []

  constructor(private readonly plan: RaceSearchOptions) {}

  /** Runs the search. Returns the smallest violation found, if any. */
  async find(): Promise<FailedExecution | undefined> {
    try {
      return (await this.findAndShrink()) ?? (await this.judgeWaitingRuns())
    } finally {
      for (const execution of this.waiting) await execution.dispose()
    }
  }

  /**
   * Waits for all blocked executions in parallel and rechecks them. A blocked call may only be sleeping on a real
   * timer.
   */
  private async judgeWaitingRuns(): Promise<FailedExecution | undefined> {
    const judged = await Promise.all(
      this.waiting.map(async (execution) =>
        this.toFailure(execution, await this.waitForVerdict(execution, this.plan.patienceMs)),
      ),
    )
    const failures = judged.filter((failure) => failure !== undefined)
    return failures.toSorted((a, b) => a.program.length - b.program.length)[0]
  }

  private async findAndShrink(): Promise<FailedExecution | undefined> {
    const { maxCalls, schedules, patienceMs } = this.plan
    const first = await this.findProgram(maxCalls, patienceMs)
    if (first === undefined) return undefined
    let smallest = first.shrunk
    // Search again for shorter programs. Shrinking alone cannot turn a race of three calls into a different race of
    // two.
    while (smallest.program.length > 1) {
      const smaller = await this.findProgram(smallest.program.length - 1, SHRINK_PATIENCE_MS, first.found)
      if (smaller === undefined) break
      smallest = smaller.shrunk
    }
    const many = schedules * SHRINK_EFFORT
    const confirmed = await this.explore(smallest.program, many, patienceMs, first.found)
    if (confirmed === undefined) return smallest.isDeadlock ? first.found : smallest
    return confirmed.isDeadlock ? confirmed : this.findSimplestSchedule(confirmed, many)
  }

  /** Searches for a failing program of at most `maxLength` calls. If `like` is given, the failure must resemble it. */
  private async findProgram(maxLength: number, patienceMs: number, like?: FailedExecution) {
    const { drawPrograms, programs, schedules, seed } = this.plan
    // Short programs have few schedules. So when looking for a shorter program, try more programs with one schedule
    // each.
    const [numRuns, each] = like === undefined ? [programs, schedules] : [programs * schedules, 1]
    let found: FailedExecution | undefined
    let shrunk: FailedExecution | undefined
    let crash: { readonly error: unknown } | undefined
    const passes = async (program: Program): Promise<boolean> => {
      // Stop early: looping programs are slow, and the result can no longer be valid.
      if (this.unknown !== undefined && (found ?? like) === undefined) return true
      const failure =
        found === undefined
          ? await this.explore(program, each, patienceMs, like)
          : await this.explore(program, schedules * SHRINK_EFFORT, SHRINK_PATIENCE_MS, found)
      found ??= failure
      shrunk = failure ?? shrunk
      return failure === undefined
    }
    const property = fc.property(drawPrograms(maxLength), async (program) => {
      if (crash !== undefined) return true
      // An error in the model or in `create` is not a race, so fast-check must not shrink it.
      return passes(program).catch((error: unknown) => {
        crash = { error }
        return false
      })
    })
    // The default plug-in would throw the failure, which `passes` has already kept.
    await fc.assert(property, { seed, numRuns, noDefaultPlugins: true, noGlobalPlugins: true })
    if (crash !== undefined) throw crash.error
    return found && shrunk && { found, shrunk }
  }

  private async explore(program: Program, count: number, patienceMs: number, like?: FailedExecution) {
    for (const schedule of await this.drawSchedules(program, count)) {
      const failure = await this.execute(program, schedule, patienceMs)
      if (failure !== undefined && failure.isDeadlock === (like ?? failure).isDeadlock) return failure
    }
    return undefined
  }

  /** Tries `count` schedules of a failing program, and returns the failure with the fewest preemptions. */
  private async findSimplestSchedule(known: FailedExecution, count: number): Promise<FailedExecution> {
    let simplest = known
    for (const schedule of await this.drawSchedules(known.program, count)) {
      const failure = await this.execute(known.program, schedule, SHRINK_PATIENCE_MS)
      if (failure?.isDeadlock === false && failure.preemptions < simplest.preemptions) simplest = failure
    }
    return simplest
  }

  /**
   * Generates `count` random schedules. They are seeded by the program, so a larger `count` only extends the same list.
   */
  private drawSchedules(program: Program, count: number): Promise<readonly fc.Scheduler[]> {
    const seed = this.plan.seed ^ fc.hash(fc.stringify(program))
    return fc.sample(fc.scheduler(), { seed, numRuns: count, noGlobalPlugins: true })
  }

  private async execute(program: Program, schedule: fc.Scheduler, patienceMs: number) {
    this.executions++
    const execution = new ProgramExecution(this.plan.subject, program, schedule, this.plan.patienceMs)
    try {
      // If calls are blocked and the model allows that, postpone the wait for real timers. Otherwise wait for them now.
      const isBlocked = (await execution.run(0)) === 'blocked'
      if (isBlocked && !execution.hasOpenCalls)
        throw new UsageError(`create: it did not return within ${this.plan.patienceMs} ms`)
      if (!isBlocked || this.plan.judge(execution.eventsWithBlockedCalls()).verdict.valid !== true)
        return this.toFailure(execution, await this.waitForVerdict(execution, patienceMs))
      if (this.waiting.length < MAX_BLOCKED_EXECUTIONS) this.waiting.push(execution)
      return undefined
    } finally {
      this.hasOverlap ||= execution.hasOverlap
      if (this.waiting.at(-1) !== execution) await execution.dispose()
    }
  }

  private toFailure(
    { program, trace, preemptions }: ProgramExecution,
    judged: JudgedHistory & Pick<FailedExecution, 'isDeadlock'>,
  ): FailedExecution | undefined {
    const failure = { ...judged, program, trace: [...trace], preemptions }
    if (judged.verdict.valid === 'unknown') this.unknown ??= failure
    return judged.verdict.valid === false ? failure : undefined
  }

  private async waitForVerdict(execution: ProgramExecution, patienceMs: number) {
    const { judge } = this.plan
    const ending = await execution.run(patienceMs)
    const soFar = { ...judge(execution.events()), isDeadlock: false }
    if (ending === 'done' || soFar.verdict.valid === false) return soFar
    if (!execution.hasOpenCalls) throw new UsageError(`create: it did not return within ${this.plan.patienceMs} ms`)
    if (ending === 'endless') {
      const message = `the calls had not returned after ${MAX_STEPS} pauses`
      return { ...soFar, verdict: makeUnjudgedVerdict('history', { code: 'undecided', message }) }
    }
    const { history, verdict } = judge(execution.eventsWithBlockedCalls())
    const anomalies = verdict.anomalies.map((anomaly) => ({ ...anomaly, type: 'deadlock' }))
    return { history, verdict: { ...verdict, anomalies }, isDeadlock: verdict.valid === false }
  }
}
