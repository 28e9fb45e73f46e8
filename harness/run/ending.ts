/**
 * The end of a run: heal all faults, wait until the system is ready, do the final reads, and probe whether it serves
 * requests. This file only records what happens; `checkers/run/` judges it.
 */
import type { Call, HistoryEvent, Key } from '../../checkers/core/history/history.ts'
import { MIN_FAILED_ATTEMPTS } from '../../checkers/run/progress.ts'
import type { Settling } from '../../checkers/shared/final-events.ts'
import { findLoggedError } from '../../checkers/shared/log-patterns.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Environment, RunningCluster } from '../backends/cluster.ts'
import { milliseconds, sleep } from '../base/clock.ts'
import { NotReady } from '../base/errors.ts'
import type { Recorder } from '../base/recorder.ts'
import { isStore } from '../judge/plan-workload.ts'
import type { Generator, Patience } from '../plugin/generator.ts'
import type { Plan } from '../plugin/workload.ts'
import type { AnswerTracker } from './answers.ts'
import { PollingGate, withIdleThreads } from './gate.ts'
import { allowsExtraWait, EXTRA_WAIT_MS, withPatience } from './generators/patience.ts'
import { allowForHalfOpenConnections } from './half-open.ts'
import { addDockerHostLoad, measureHostLoad } from './host-load.ts'
import type { Interpreter, RunSettings } from './interpreter.ts'
import { type ProbeRequest, probe } from './probe.ts'
import type { StallDetector } from './stall.ts'
import type { UnresponsiveTracker } from './suspects.ts'

export interface FinalPhaseContext {
  readonly run: RunRecord
  readonly plan: Plan
  readonly cluster: RunningCluster
  readonly environment: Environment
  readonly recorder: Recorder
  readonly answers: AnswerTracker
  readonly stall: StallDetector
  /**
   * Tracks nodes and operation types that may be dead. Undefined if the system promises progress: the progress checker
   * covers that.
   */
  readonly suspects: UnresponsiveTracker | undefined
  /** The operations without side effects. */
  readonly safe: ReadonlySet<string>
  /** The time that the system has to recover, ms. */
  readonly timeoutMs: number
  /** The clients of the main phase. */
  readonly interpreter: Interpreter<Call>
  /** The generators that the probe can use, in order of preference. */
  readonly generators: readonly Generator[]
  /** Aborts when the user interrupts the run, or when a node has failed for good. */
  readonly signal: AbortSignal
  /** Heals all faults. */
  heal(): Promise<void>
  /** The number of processes that have exited unexpectedly so far. */
  countExits(): Promise<number>
  /** Returns an interpreter with a client on every serving node. */
  reachEachNode(): Interpreter<Call>
}

/** How many times the run restarts nodes that have exited, as a supervisor would. */
const RESTARTS = 2

/** The pause before final reads that got no answer are repeated, ms. */
const REPEAT_MS = 1000

/** How long a system that never answered is probed, ms. */
const SHORT_PROBE_MS = 1000

/**
 * If the system promises progress, it gets three times as long as promised. A longer wait would not change the verdict.
 */
export const chooseRecoveryTimeoutMs = (run: RunRecord, readyMs: number): number =>
  run.recoveryTimeoutMs ?? (run.progress ? 3 * run.progress.withinMs : readyMs)

export class FinalPhase {
  /** When the system was ready after the last heal; ns. */
  private readyAt = 0
  private finalClients: Interpreter<Call> | undefined
  private stalled = new AbortController().signal

  private timeoutMs: number

  constructor(private readonly context: FinalPhaseContext) {
    this.timeoutMs = context.timeoutMs
  }

  /**
   * Heals all faults, waits for recovery and does the final reads.
   * @param keys the keys that clients used. Omit it for a failed run, to skip the final reads and the `end` marker.
   */
  async run(keys?: readonly Key[]): Promise<void> {
    const { plan, cluster, recorder, environment, signal } = this.context
    recorder.recordObservation({ kind: 'phase', phase: 'recovery' })
    // Only a real clock can restart. On virtual time, the host's load has no effect and must stay out of the history.
    const stopMeasuring = environment.restart && measureHostLoad(environment.clock)
    let serves = false
    try {
      const isReady = await this.recover()
      if (isReady && keys !== undefined) await this.readFinalState(keys)
      if (cluster.countMessages !== undefined) recorder.recordObservation(cluster.countMessages())
      serves = isReady ? await this.probeService() : await this.probeEachNode()
      for (const observation of plan.conclude ? await plan.conclude() : []) recorder.recordObservation(observation)
      if (!serves && !signal.aborted) await this.recordLoggedErrors()
      if (isReady && keys !== undefined && !signal.aborted) recorder.recordObservation({ kind: 'phase', phase: 'end' })
    } finally {
      const load = stopMeasuring?.()
      if (load !== undefined && !serves)
        recorder.recordObservation(signal.aborted ? load : await addDockerHostLoad(load, cluster))
    }
  }

  /** Heals all faults and waits for the system to recover. @returns whether it became ready */
  private async recover(): Promise<boolean> {
    const { recorder, environment, signal } = this.context
    const begun = environment.clock.now()
    // Heal again, because a node may have crashed after the first heal, when it came across damaged data.
    await this.context.heal()
    this.timeoutMs += await allowForHalfOpenConnections(this.context)
    const reason = await this.awaitReady()
    if (signal.aborted) return false
    this.readyAt = environment.clock.now()
    const afterMs = Math.round((this.readyAt - begun) / 1e6)
    recorder.recordObservation(
      reason === undefined ? { kind: 'recovered', afterMs } : { kind: 'unrecovered', afterMs, reason },
    )
    return reason === undefined
  }

  /** Waits for the system, and restarts nodes that have exited. @returns why it is not ready, if it is not */
  private async awaitReady(): Promise<string | undefined> {
    const { cluster, signal, countExits } = this.context
    let handled = 0
    let exits = await countExits()
    for (let restarts = 0; ;) {
      if (exits > handled) {
        handled = exits
        restarts++
        // If a node exits immediately, that is recorded like any other exit.
        await cluster.processes!.start(cluster.nodes.map(({ name }) => name)).catch(() => {})
      }
      try {
        await cluster.awaitReady(this.timeoutMs, signal)
        return undefined
      } catch (error) {
        if (signal.aborted) return undefined
        if (!(error instanceof NotReady)) throw error
        exits = await countExits()
        if (exits === handled || restarts === RESTARTS) return error.reason
      }
    }
  }

  private reachEachNode(): Interpreter<Call> {
    this.finalClients ??= this.context.reachEachNode()
    return this.finalClients
  }

  /**
   * Whether to wait the full recovery timeout. A system that never answered gets no verdict anyway, so it is not waited
   * for.
   */
  private get shouldWaitForRecovery(): boolean {
    const { calls, episodes } = this.context.run.schedule
    // A scripted run with faults is an exception: it has few calls, and the faults may have made all of them fail.
    return this.context.answers.answers > 0 || (calls !== undefined && episodes.length > 0)
  }

  /** Reads the final state of every node, and retries until the system answers or the recovery timeout expires. */
  private async readFinalState(keys: readonly Key[]): Promise<void> {
    const { run, recorder, plan, stall, answers, environment } = this.context
    const { clock } = environment
    recorder.recordObservation({ kind: 'phase', phase: 'final' })
    const final = typeof plan.final === 'function' ? plan.final(keys) : plan.final
    if (final === undefined) return
    const interpreter = plan.keepsClients ? this.context.interpreter : this.reachEachNode()
    this.stalled = stall.watch()
    const signal = AbortSignal.any([this.context.signal, this.stalled])
    const before = { calls: answers.calls, answers: answers.answers }
    const deadline = this.readyAt + milliseconds(this.timeoutMs)
    // A store has no election to wait for, and hundreds of its crash states may be unreadable.
    const growth = isStore(run, plan) ? 8 : 1
    for (let pauseNs = milliseconds(REPEAT_MS); !signal.aborted; pauseNs *= growth) {
      await this.readPatiently(interpreter, final, signal)
      if (answers.calls === before.calls || answers.answers > before.answers) return
      if (!this.shouldWaitForRecovery || clock.now() >= deadline) return
      await sleep(clock, Math.min(pauseNs, Math.max(milliseconds(REPEAT_MS), deadline - clock.now())), signal)
    }
  }

  /** Makes the final reads, and records how they have ended if they went on beyond the settling time. */
  private async readPatiently(interpreter: Interpreter<Call>, final: Generator, signal: AbortSignal): Promise<void> {
    const { run, cluster, recorder } = this.context
    let settling: Settling | undefined
    const patience: Patience = {
      extraNs: allowsExtraWait(run) ? milliseconds(EXTRA_WAIT_MS) : 0,
      isForced: run.schedule.extraWait === 'always',
      report: (latest) => {
        if (settling === undefined) cluster.allowLongerRun?.()
        settling = latest
      },
    }
    await interpreter.run(withIdleThreads(withPatience(final, patience), new PollingGate()), signal)
    if (settling !== undefined) recorder.recordObservation({ kind: 'settling', ...settling })
  }

  /** Sends more calls to find out whether the system still serves requests. @returns whether it does */
  private async probeService(): Promise<boolean> {
    const { run, answers, environment } = this.context
    // The history already shows that the system makes no progress.
    if (this.stalled.aborted) return false
    if (this.context.plan.endsWithFinalCalls) return true
    const isScripted = run.schedule.calls !== undefined
    const needsWrite = isScripted ? answers.hasTriedWrite : answers.hasWritten
    const findDeadline = (): number =>
      this.shouldWaitForRecovery
        ? this.silentSince + milliseconds(this.timeoutMs)
        : environment.clock.now() + milliseconds(SHORT_PROBE_MS)
    const deadline = findDeadline()
    const hasProbed = (isScripted || this.shouldWaitForRecovery) && (await this.probeActions())
    // An answer to one of those actions has ended the silence.
    return this.probe(needsWrite && !hasProbed ? 'write' : 'answer', deadline, findDeadline())
  }

  /** Runs the workload's own probe. @returns whether it has one */
  private async probeActions(): Promise<boolean> {
    const { run, plan, suspects, answers, signal } = this.context
    const calls = plan.probe?.(run.schedule.episodes.length > 0 ? this.timeoutMs : 0)
    if (calls === undefined) return false
    const record: RunSettings<Call>['record'] = (event) => {
      suspects?.handleEvent(event as HistoryEvent)
      answers.handleEvent(event as HistoryEvent)
      return event as HistoryEvent
    }
    await this.reachEachNode().run(calls, signal, { record })
    return true
  }

  /** Records which nodes do not answer, after the system has failed its readiness check. Always returns false. */
  private async probeEachNode(): Promise<false> {
    const { run, environment } = this.context
    // If the system promises progress, failing its own readiness check is evidence enough.
    if (run.progress !== undefined || this.context.plan.endsWithFinalCalls) return false
    const enoughMs = MIN_FAILED_ATTEMPTS * run.operationTimeoutMs + SHORT_PROBE_MS
    await this.probe('each-node', environment.clock.now() + milliseconds(enoughMs))
    return false
  }

  private get silentSince(): number {
    return Math.max(this.readyAt, this.context.answers.lastAnswerAt)
  }

  /** Runs a probe and records its result. @returns whether the probe reached its goal */
  private async probe(goal: ProbeRequest['goal'], deadline: number, goalDeadline = deadline): Promise<boolean> {
    const { interpreter, generators, safe, signal, recorder, environment } = this.context
    const suspects = goal === 'each-node' ? undefined : this.context.suspects
    const limits = { goal, deadline, goalDeadline, isStore: isStore(this.context.run, this.context.plan) }
    const { answeredKinds } = this.context.answers
    const result = await probe({ interpreter, generators, safe, answeredKinds, suspects, signal, ...limits })
    if (signal.aborted) return false
    const silentMs = Math.ceil((environment.clock.now() - this.silentSince) / 1e6)
    recorder.recordObservation({ kind: 'probe', ...result, silentMs, timeoutMs: this.timeoutMs })
    return result.error === undefined
  }

  /** Records uncaught errors from the nodes' logs, because a thread can die while its process keeps running. */
  private async recordLoggedErrors(): Promise<void> {
    const { cluster, recorder } = this.context
    const found = await Promise.all(
      cluster.nodes.map(async ({ name }) => {
        const error = findLoggedError((await cluster.readOutput?.(name)) ?? [], false)
        return error === undefined ? [] : [{ node: name, ...error }]
      }),
    )
    const fatalFirst = found.flat().toSorted((a, b) => Number(b.isFatal) - Number(a.isFatal))
    for (const { node, logLine } of fatalFirst) recorder.recordObservation({ kind: 'logged-error', node, logLine })
  }
}

/** The functions that save a cluster's logs into a folder, and its traffic if that was captured. */
export const listSavers = (cluster: RunningCluster | undefined, plan: Plan) => {
  const { saveLogs, saveTraffic: save } = cluster ?? {}
  const saveTraffic = save && ((folder: string) => save(folder, plan.listSentTexts?.()))
  return { saveLogs, saveTraffic }
}
