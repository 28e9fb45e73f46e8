/** Applies the restart policies of a user's deployment once it is ready, and lets its jobs end. */
import type { Exit } from '../../../checkers/shared/fault-events.ts'
import { type Clock, milliseconds } from '../../base/clock.ts'
import { succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { ContainerSettings } from '../../plugin/container.ts'

/** Docker's pauses before a restart. A process that has run for `resetAfter` gets the first one again. */
const PAUSE_MS = { first: 100, longest: 60_000, resetAfter: 10_000 }

export interface SupervisedContainer extends Pick<ContainerSettings, 'restart' | 'mayFinish'> {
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
  /** The functions that cancel the restarts which are due. */
  private readonly due = new Map<string, () => void>()

  constructor(
    private readonly clock: Clock,
    private readonly containers: readonly SupervisedContainer[],
  ) {}

  /** Handles an exit that schism has not asked for, and reports it unless a helper has only done its work. */
  handleExit(exit: Exit, observe: (exit: Exit) => void): void {
    const container = this.containers.find(({ name }) => name === exit.node)
    const { restart, mayFinish, isHelper } = container ?? {}
    const hasSucceeded = exit.exitCode === 0
    if (restart === 'always' || (restart === 'on-failure' && !hasSucceeded)) {
      this.restartLater(container!, exit.upMs ?? 0)
      observe({ ...exit, isSupervised: true })
    } else if (hasSucceeded && mayFinish) {
      this.finished.add(exit.node)
      if (!isHelper) observe({ ...exit, hasFinished: true })
    } else if (mayFinish && this.killed.has(exit.node)) observe({ ...exit, mayBeJob: true })
    else if (!isHelper || restart !== undefined) observe(exit)
  }

  /** Cancels the restarts that are due. */
  stop(names: readonly string[] = [...this.due.keys()]): void {
    for (const name of names) {
      this.due.get(name)?.()
      this.due.delete(name)
    }
  }

  /** Lets faults take over from the policies: a killed node stays down until its heal, and a job does not run twice. */
  wrap(processes: Processes): Processes {
    const start = async (names: readonly string[]): Promise<void> => {
      this.stop(names)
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

  private keepDown(names: readonly string[]): void {
    this.stop(names)
    for (const name of names) for (const set of [this.killed, this.keptDown]) set.add(name)
  }

  private restartLater({ name, start }: SupervisedContainer, upMs: number): void {
    const last = upMs < PAUSE_MS.resetAfter ? this.pausesMs.get(name) : undefined
    const pauseMs = last === undefined ? PAUSE_MS.first : Math.min(2 * last, PAUSE_MS.longest)
    this.pausesMs.set(name, pauseMs)
    this.stop([name])
    const cancel = this.clock.after(milliseconds(pauseMs), () => {
      this.due.delete(name)
      // If it ends at once, that is reported like any other exit.
      void succeeds(start())
    })
    this.due.set(name, cancel)
  }
}
