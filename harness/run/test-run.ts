/**
 * The phases of a run: start the cluster, run clients and faults in parallel, heal everything, wait until the system is
 * ready, and do the final reads. Runs on containers in real time or in a simulation on virtual time.
 */

import type { Call, HistoryEvent, Key } from '../../checkers/history/history.ts'
import type { RunRecord } from '../../results/run.ts'
import { placeClient } from '../../results/run-spec.ts'
import type { ExecutedSchedule } from '../../results/schedule.ts'
import { type Catalog, find } from '../catalog.ts'
import { type Clock, milliseconds, seconds, sleep } from '../clock.ts'
import type { Environment, RunningCluster } from '../cluster/cluster.ts'
import { EventStorm } from '../cluster/sim/scheduler.ts'
import { EnvironmentError, messageOf } from '../errors.ts'
import { script, stagger, stream, timeLimit } from '../generators/index.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { readOwnOptions } from '../options.ts'
import type { ClockReading } from '../plugin/capabilities/clocks.ts'
import type { OpenClient } from '../plugin/client.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Fault } from '../plugin/fault.ts'
import type { Generator } from '../plugin/generator.ts'
import type { System } from '../plugin/system.ts'
import type { Plan, Workload } from '../plugin/workload.ts'
import { random } from '../random.ts'
import { type EventLog, Recorder } from '../recorder.ts'
import { listNeeds } from '../schedule/generate.ts'
import { Injector } from '../schedule/injector.ts'
import { healAll } from '../schedule/performer.ts'
import { Triggers, waitsForLogs } from '../schedule/triggers.ts'
import { Interpreter } from './interpreter.ts'
import { StallDetector } from './stall.ts'

/** Returns one offset per node, in ms: that of the process whose clock is furthest from the host's. */
export const measureClockOffsets = async (
  cluster: Cluster,
  nodes: readonly string[],
): Promise<Readonly<Record<string, number>>> => {
  const readings = await cluster.clocks!.read(nodes)
  const furthest = (read: readonly ClockReading[]): number =>
    read.reduce(
      (worst, { offsetMs }) => (Math.abs(offsetMs) > Math.abs(worst) ? offsetMs : worst),
      0,
    )
  return Object.fromEntries(
    nodes.flatMap((node) => {
      const read = readings[node]!
      return read.length === 0 ? [] : [[node, Math.round(furthest(read) * 1000) / 1000]]
    }),
  )
}

/** A plan that lists its calls may have faults after the last one, such as the crash that loses it; s. */
const findEndOfPlannedFaults = ({
  schedule: { calls, episodes },
  timeLimitS,
}: RunRecord): number => {
  const ends = episodes.map(({ at, until, for: length }) =>
    at === undefined || until ? 0 : at + length,
  )
  return calls === undefined ? 0 : Math.min(timeLimitS, Math.max(0, ...ends))
}

/** Usual deadline for the cluster to become ready, at its start and after the last heal; ms. */
const READY_MS = 60_000

/** Interval for asking the system for its leader; ms. */
const OBSERVE_MS = 250

/** Interval for reading the nodes' clocks in a run that skews them; ms. */
const CLOCKS_MS = 1000

export interface RunContext {
  readonly run: RunRecord
  readonly catalog: Catalog
  readonly environment: Environment
  readonly log: EventLog
  /** Called with the run's record, including facts about the cluster, once the cluster is ready. */
  readonly onReady: (run: RunRecord) => void
  /** Called with every event. */
  readonly onEvent: (event: HistoryEvent) => void
  /** Shows a line to the user. */
  readonly printLine: (line: string) => void
  /** Aborts when the user interrupts the run. */
  readonly signal: AbortSignal
}

export class TestRun {
  /** Includes facts about the cluster once it is up. */
  run: RunRecord
  private readonly clock: Clock
  private readonly system: System
  private readonly workload: Workload
  private readonly faults: ReadonlyMap<string, Fault>
  private readonly plan: Plan
  private readonly recorder: Recorder
  private readonly triggers: Triggers
  private readonly stall: StallDetector
  private readonly writeFailure = new AbortController()
  private closed = false
  private cluster: RunningCluster | undefined
  /** The main clients, and additional ones for the final reads of nodes without a client. */
  private readonly interpreters: Interpreter<Call>[] = []
  private injector: Injector | undefined
  private readonly keys = new Set<Key>()

  constructor(private readonly options: RunContext) {
    const { run, catalog, environment, log, onEvent } = options
    this.run = run
    this.clock = environment.clock
    this.system = find('system', catalog.systems, run.system)
    this.workload = find('workload', catalog.workloads, run.workload)
    this.faults = new Map(
      run.schedule.episodes.map(({ fault }) => [fault, find('fault', catalog.faults, fault)]),
    )
    this.plan = planWorkload(run, this.workload)
    this.triggers = new Triggers(run.schedule.episodes)
    this.stall = new StallDetector(run)
    this.recorder = new Recorder({
      clock: this.clock,
      log,
      onEvent: (event) => {
        onEvent(event)
        this.triggers.handleEvent(event)
        this.stall.handleEvent(event)
        if (event.process !== 'nemesis') this.plan.observe?.(event)
      },
      // Without a history there is nothing to check: stop the run, but keep what was written.
      onWriteError: (error) => this.writeFailure.abort(error),
    })
  }

  /** Executes the run and heals all faults. @param onProblem is told what went wrong with the infrastructure */
  async executeAndHeal(onProblem: (problem: string) => void): Promise<void> {
    const { environment } = this.options
    const finish = async () => this.cluster?.finish?.((one) => this.recorder.recordObservation(one))
    const reported = new Set<unknown>()
    for (const work of [() => this.execute(), () => this.heal(), finish])
      try {
        await environment.drive(work())
      } catch (error) {
        if (error instanceof EventStorm) {
          // Says something about the system, and would go on while faults are healed.
          const { events, withinMs } = error
          this.recorder.recordObservation({ kind: 'storm', events, withinMs })
          return
        }
        if (!reported.has(error)) onProblem(messageOf(error))
        reported.add(error)
      }
  }

  async execute(): Promise<void> {
    const { signal } = this.options
    const cluster = await this.startCluster()
    const watching = new AbortController()
    const watched = Promise.all([
      this.watchLeaders(cluster, watching.signal),
      this.watchClocks(cluster, watching.signal),
    ])
    try {
      await this.runMainPhase(cluster)
      if (!signal.aborted) await this.recover(cluster)
      if (!signal.aborted) await this.readFinalState(cluster)
    } finally {
      watching.abort()
      await watched
      await Promise.all(this.interpreters.map((interpreter) => interpreter.close()))
    }
  }

  private async startCluster(): Promise<RunningCluster> {
    const { run, options, clock, system } = this
    const { environment } = options
    const begun = clock.now()
    this.cluster = await environment.up({
      runId: run.id,
      systemName: run.system,
      system,
      nodes: run.nodes,
      options: readOwnOptions(system, run.options),
      needs: listNeeds(run.schedule, this.faults),
      progress: options.printLine,
      signal: options.signal,
      version: run.systemVersion,
      ...(run.image === undefined ? {} : { image: run.image }),
    })
    await this.cluster.awaitReady(system.readyMs ?? READY_MS, options.signal)
    options.printLine(`cluster ready in ${((clock.now() - begun) / 1e9).toFixed(1)} s`)
    // Histories start here, so that their times do not depend on how long images took to build.
    const origin = environment.restart?.()
    this.run = {
      ...run,
      ...(origin === undefined ? {} : { clockOrigin: origin.toISOString() }),
      environment: { ...run.environment, ...this.cluster.facts },
    }
    options.onReady(this.run)
    return this.cluster
  }

  /** Runs clients and faults in parallel until the time limit or until a fault fails. */
  private async runMainPhase(cluster: RunningCluster): Promise<void> {
    const { run, clock, recorder, faults, options } = this
    const stopped = new AbortController()
    const signal = AbortSignal.any([options.signal, stopped.signal, this.writeFailure.signal])
    recorder.recordObservation({ kind: 'phase', phase: 'main' })
    const interpreter = this.startClients(cluster, run.concurrency)
    const unfollow = await this.followLogs(cluster)
    const injector = new Injector({
      schedule: run.schedule,
      faults,
      cluster,
      clock,
      recorder,
      triggers: this.triggers,
      random: random(run.seed).fork('nemesis'),
      lenientFaults: run.lenientFaults,
    })
    this.injector = injector
    const generator = timeLimit(seconds(run.timeLimitS), this.mainGenerator())
    const faultsEnd = clock.now() + seconds(findEndOfPlannedFaults(run))
    const results = await Promise.allSettled([
      interpreter
        .run(generator, signal)
        .then(() =>
          clock.now() < faultsEnd
            ? sleep(clock, Math.ceil(faultsEnd - clock.now()), signal)
            : undefined,
        )
        .finally(() => stopped.abort()),
      injector.run(signal).catch((error: unknown) => {
        stopped.abort()
        throw error
      }),
    ])
    unfollow()
    if (cluster.countMessages !== undefined) recorder.recordObservation(cluster.countMessages())
    const failed = results.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    this.writeFailure.signal.throwIfAborted()
  }

  /**
   * The calls of the clients: those of the schedule if it lists any, otherwise the workload's at the requested rate.
   */
  private mainGenerator(): Generator {
    const { run, plan } = this
    const { calls } = run.schedule
    if (calls !== undefined)
      return script(
        // Rounded, so that a call that is repeated comes at exactly the same time.
        calls.map(({ at, thread, ...call }) => ({ at: Math.round(seconds(at)), thread, call })),
      )
    return stagger(
      seconds(1 / run.rate),
      stream(random(run.seed).fork('rate').seed),
      plan.generator,
    )
  }

  /** Passes the nodes' output to triggers that wait for log lines. @returns a function that stops it */
  private async followLogs(cluster: RunningCluster): Promise<() => void> {
    if (!waitsForLogs(this.run.schedule)) return () => {}
    if (cluster.logs === undefined)
      throw new EnvironmentError('triggers on log lines do not work on this kind of cluster')
    return cluster.logs.follow((line) => this.triggers.handleLine(line))
  }

  private async recover(cluster: RunningCluster): Promise<void> {
    const { recorder, options } = this
    recorder.recordObservation({ kind: 'phase', phase: 'recovery' })
    const begun = this.clock.now()
    // A node may have crashed after its heal, on damage that it found late.
    await this.heal()
    const afterMs = (): number => Math.round((this.clock.now() - begun) / 1e6)
    // Long after the promised time, a longer wait would not change the verdict.
    const { progress } = this.run
    const deadlineMs = progress ? 3 * progress.withinMs : (this.system.readyMs ?? READY_MS)
    try {
      await cluster.awaitReady(deadlineMs, options.signal)
    } catch (error) {
      if (!options.signal.aborted)
        recorder.recordObservation({
          kind: 'unrecovered',
          afterMs: afterMs(),
          reason: messageOf(error),
        })
      throw error
    }
    recorder.recordObservation({ kind: 'recovered', afterMs: afterMs() })
  }

  /** Reads the final state of every node. If some nodes had no client, each node gets one now. */
  private async readFinalState(cluster: RunningCluster): Promise<void> {
    const { run, recorder, plan, options } = this
    recorder.recordObservation({ kind: 'phase', phase: 'final' })
    const final = typeof plan.final === 'function' ? plan.final([...this.keys]) : plan.final
    if (final !== undefined) {
      const serving = cluster.nodes.filter(({ serves }) => serves).length
      const isEachNodeUsed = run.placement === 'spread' && run.concurrency >= serving
      const interpreter = isEachNodeUsed
        ? this.interpreters[0]!
        : this.startClients(cluster, serving, 'spread')
      await interpreter.run(final, AbortSignal.any([options.signal, this.stall.watch()]))
    }
    if (!options.signal.aborted) recorder.recordObservation({ kind: 'phase', phase: 'end' })
  }

  private startClients(
    cluster: RunningCluster,
    threads: number,
    placement = this.run.placement,
  ): Interpreter<Call> {
    const { run, workload, clock, recorder, plan } = this
    const serving = cluster.nodes.filter(({ serves }) => serves)
    const nodeOf = (thread: number) => serving[placeClient(thread, placement, serving.length)]!
    // The workload and the client use the same data type, which this code does not know.
    const open = this.system.clients[workload.client] as OpenClient
    const options = readOwnOptions(this.system, run.options)
    const timeoutMs = run.operationTimeoutMs
    const fresh = Math.max(0, ...this.interpreters.map(({ freshProcess }) => freshProcess))
    const interpreter = new Interpreter<Call>({
      threads,
      firstProcess: Math.ceil(fresh / threads) * threads,
      clock,
      open: (thread, session) => {
        const opening = open({ cluster, session, node: nodeOf(thread), options, timeoutMs })
        return plan.guard && run.schedule.calls ? opening.then(plan.guard) : opening
      },
      nodeOf: (thread) => nodeOf(thread).name,
      safe: new Set(workload.safe),
      timeoutMs,
      record: (event) => {
        if (event.key !== undefined) this.keys.add(event.key)
        return recorder.record(event)
      },
    })
    this.interpreters.push(interpreter)
    return interpreter
  }

  /** Records every change of leader. */
  private async watchLeaders(cluster: RunningCluster, signal: AbortSignal): Promise<void> {
    if (this.system.primaries === undefined) return
    let known = ''
    while (!signal.aborted) {
      const primaries = (await cluster.primaries().catch(() => [])).toSorted()
      if (signal.aborted) return
      if (primaries.join() !== known)
        this.recorder.recordObservation({ kind: 'primaries', primaries })
      known = primaries.join()
      await sleep(this.clock, milliseconds(OBSERVE_MS), signal)
    }
  }

  /** Records the nodes' clock offsets in a run that skews clocks. */
  private async watchClocks(cluster: RunningCluster, signal: AbortSignal): Promise<void> {
    const needed = Object.values(listNeeds(this.run.schedule, this.faults)).flat()
    if (cluster.clocks === undefined || !needed.includes('clock')) return
    const names = cluster.nodes.map(({ name }) => name)
    while (!signal.aborted) {
      const offsets = await measureClockOffsets(cluster, names).catch(() => ({}))
      if (signal.aborted) return
      this.recorder.recordObservation({ kind: 'clock', offsets })
      await sleep(this.clock, milliseconds(CLOCKS_MS), signal)
    }
  }

  /** Heals all faults once more. It is cheap, and necessary if the run failed halfway. */
  async heal(): Promise<void> {
    if (this.cluster !== undefined) await healAll(this.faults, this.cluster, this.clock)
  }

  /** Records a warning in the history, so that later checks see it. If the history is closed, only prints it. */
  warn(message: string): void {
    if (this.closed) this.options.printLine(message)
    else this.recorder.recordObservation({ kind: 'warning', message })
  }

  close(): void {
    this.closed = true
    this.recorder.close()
  }

  /** The executed schedule, in the format of `--plan`. */
  executedSchedule(): ExecutedSchedule {
    const { id, system, seed, timeLimitS } = this.run
    const executed = [...(this.injector?.executedEpisodes() ?? [])]
    return { version: 1, run: id, system, seed, timeLimitS, executed }
  }

  async saveLogs(folder: string): Promise<void> {
    await this.cluster?.saveLogs(folder)
  }

  async removeCluster(): Promise<void> {
    await this.cluster?.down()
  }
}
