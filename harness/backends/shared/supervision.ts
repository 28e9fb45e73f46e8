/**
 * Applies the restart policies of a user's deployment once it is ready, lets its jobs end, and starts those that have a
 * schedule.
 */
import type { Exit, Observation } from '../../../checkers/shared/fault-events.ts'
import { type Clock, milliseconds } from '../../base/clock.ts'
import { findNextStart } from '../../base/cron.ts'
import { succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { ContainerSettings } from '../../plugin/container.ts'

/** Docker's pauses before a restart. A process that has run for `resetAfter` gets the first one again. */
const PAUSE_MS = { first: 100, longest: 60_000, resetAfter: 10_000 }

export type Lifetime = Pick<
  ContainerSettings,
  'isOneShot' | 'restart' | 'maxRestarts' | 'mayFinish' | 'mayBeJob' | 'schedule'
>

export interface SupervisedContainer extends Lifetime {
  readonly name: string
  readonly isHelper: boolean
  /** Does nothing if the container runs. */
  start(): Promise<void>
}

export class Supervision {
  private readonly finished = new Set<string>()
  /** The nodes that a fault has ever ended, and those of them that it keeps down. */
  private readonly killed = new Set<string>()
  private readonly keptDown = new Set<string>()
  private readonly pausesMs = new Map<string, number>()
  private readonly restarts = new Map<string, number>()
  /** The functions that cancel the restarts which are due, and the next starts of the scheduled jobs. */
  private readonly due = new Map<string, () => void>()
  private readonly scheduled = new Map<string, () => void>()
  /** The scheduled jobs that run, or wait for a retry. */
  private readonly busy = new Set<string>()

  constructor(
    private readonly clock: Clock,
    private readonly containers: readonly SupervisedContainer[],
  ) {}

  /** Handles an exit that schism has not asked for, and reports it unless a helper has only done its work. */
  handleExit(exit: Exit, observe: (observation: Observation) => void): void {
    const { node, exitCode, upMs = 0 } = exit
    const container = this.containers.find(({ name }) => name === node)
    const { restart, maxRestarts = Infinity, mayFinish, isHelper, schedule } = container ?? {}
    const hasSucceeded = exitCode === 0
    const isRestarted =
      (restart === 'always' || (restart === 'on-failure' && !hasSucceeded)) &&
      (this.restarts.get(node) ?? 0) < maxRestarts
    // A policy would have repeated the job too.
    const hasRunTwice = container?.mayBeJob && restart === 'no' && this.killed.has(node)
    const final = hasRunTwice ? { ...exit, mayBeJob: true as const } : exit
    if (isRestarted) this.restartLater(container!, upMs)
    if (schedule !== undefined) {
      // A failure is a job's usual way to ask for another try, so it is no crash.
      if (!isRestarted) this.busy.delete(node)
      observe({ kind: 'scheduled-job', node, ended: { hasSucceeded, upMs } })
    } else if (isRestarted) observe({ ...exit, isSupervised: true })
    else if (hasSucceeded && mayFinish) {
      this.finished.add(exit.node)
      if (!isHelper) observe({ ...final, hasFinished: true })
    } else if (!isHelper || restart !== undefined) observe(final)
  }

  /** Starts each job that has a schedule at its times, until `stop`. @param dateMs the containers' wall clock now */
  startSchedules(dateMs: number, observe: (observation: Observation) => void): void {
    for (const container of this.containers) {
      if (container.schedule === undefined) continue
      observe({ kind: 'scheduled-job', node: container.name })
      this.startAfter(container, dateMs)
    }
  }

  /** Cancels all restarts and scheduled starts. */
  stop(): void {
    for (const cancel of this.scheduled.values()) cancel()
    this.cancelRestarts([...this.due.keys()])
  }

  /** Lets faults take over from the policies: a killed node stays down until its heal, and a job does not run twice. */
  wrap(processes: Processes): Processes {
    const start = async (names: readonly string[]): Promise<void> => {
      this.cancelRestarts(names)
      for (const name of names) this.keptDown.delete(name)
      await processes.start(names.filter((name) => !this.finished.has(name)))
    }
    return {
      ...processes,
      start,
      hasFinished: (name) => this.finished.has(name),
      kill: (names) => {
        this.keepDown(names)
        return processes.kill(names)
      },
      terminate: (names, graceMs) => {
        this.keepDown(names)
        return processes.terminate(names, graceMs)
      },
      pause: async (names) => {
        await processes.pause(names)
        // A node may be between its exit and its restart.
        for (const { name, restart = 'no' } of this.containers) {
          if (!names.includes(name) || restart === 'no' || this.keptDown.has(name)) continue
          if ((await processes.state(name)).state !== 'gone') continue
          await start([name])
          await processes.pause([name])
        }
      },
    }
  }

  private startAfter(container: SupervisedContainer, dateMs: number): void {
    const { name, schedule, start } = container
    const nextMs = findNextStart(schedule!, dateMs)
    // Timers of Node overflow after 25 days, and no run is that long.
    if (nextMs - dateMs >= 2 ** 31) return
    const cancel = this.clock.after(milliseconds(Math.ceil(nextMs - dateMs)), () => {
      this.startAfter(container, nextMs)
      if (this.busy.has(name)) return
      this.busy.add(name)
      this.restarts.delete(name)
      void succeeds(start())
    })
    this.scheduled.set(name, cancel)
  }

  private cancelRestarts(names: readonly string[]): void {
    for (const name of names) {
      this.due.get(name)?.()
      this.due.delete(name)
    }
  }

  private keepDown(names: readonly string[]): void {
    this.cancelRestarts(names)
    for (const name of names) for (const set of [this.killed, this.keptDown]) set.add(name)
  }

  private restartLater({ name, start }: SupervisedContainer, upMs: number): void {
    const last = upMs < PAUSE_MS.resetAfter ? this.pausesMs.get(name) : undefined
    const pauseMs = last === undefined ? PAUSE_MS.first : Math.min(2 * last, PAUSE_MS.longest)
    this.pausesMs.set(name, pauseMs)
    this.restarts.set(name, (this.restarts.get(name) ?? 0) + 1)
    this.cancelRestarts([name])
    const cancel = this.clock.after(milliseconds(pauseMs), () => {
      this.due.delete(name)
      // If it ends at once, that is reported like any other exit.
      void succeeds(start())
    })
    this.due.set(name, cancel)
  }
}
