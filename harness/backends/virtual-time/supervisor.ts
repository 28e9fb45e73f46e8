/**
 * Starts the supervisor and speaks its protocol (`protocol.ts`). schism and the supervisor take turns on one virtual
 * clock: schism runs its events for an instant, and then lets the process trees run until its next event or their next
 * output.
 */
import { totalmem } from 'node:os'
import type { CrashSite } from '../../../checkers/shared/crash-site.ts'
import type { RunCost, StoppedNode } from '../controls.ts'
import type { ClockedProcess, Scheduler } from '../shared/simulated/scheduler.ts'
import { mapHostPids } from './host-pids.ts'
import type { Journal } from './journal.ts'
import {
  type Command,
  type CommandArguments,
  type Event,
  type EventFields,
  encodeMessage,
  isSupervisorQuery,
  type Message,
  type QueryArguments,
  type QueryReply,
  type SupervisorQuery,
} from './protocol.ts'
import { findSignalNumber, nameSignal, SIGNAL_EXIT_BASE } from './signals.ts'
import { describeObstacle } from './snapshot-obstacles.ts'
import { Timeline } from './timeline.ts'
import type { ProcessTree, TreeListener, TreeSpec } from './trees.ts'

export interface SupervisorOptions {
  /** The result of `ensureSupervisor`. */
  readonly executable: string
  readonly seed: number
  /** What the clocks show at the start. Default: `FIXED_START_DATE`. */
  readonly startDate?: Date | undefined
  /** How much processor time a thread may use without a system call. */
  readonly spinLimitMs?: number
  /**
   * The file that gets one line for each step: the time, the process tree, the thread, the call, and the digest so far.
   */
  readonly traceFile?: string | undefined
  /** Lets the run share its beginning with the journal's earlier runs. A traced run shares nothing. */
  readonly journal?: Journal | undefined
  /** Is called at the virtual time at which a process tree meets a difference from Linux. */
  onDifference?(difference: KernelDifference): void
}

/** A known difference from Linux that a process tree ran into. `supervisor/tracee/differences.def` lists them all. */
export interface KernelDifference {
  /** The owner of the process tree, or `clients`. */
  readonly node: string
  readonly kind: 'REFUSED' | 'FORBIDDEN' | 'OPTIONAL' | 'PRETENDED' | 'LENIENT'
  /** What the program has done, usually a call with its arguments. */
  readonly cause: string
  readonly text: string
}

export interface JailSettings {
  /** The folder with its files. Without one, the jail has those of the sandbox. */
  readonly image?: string
  readonly user?: number
  readonly group?: number
  /** Whether signals end process 1 as they end any other process. */
  readonly hasInit?: boolean
  /** The limit in bytes. */
  readonly memory?: number
  /** Whether the input of the node's main process stays open. Otherwise it is empty. */
  readonly hasOpenInput?: boolean
  /** Whether its input and output are a terminal. It needs an image. */
  readonly hasTerminal?: boolean
  /** Whether the node can write only to its mounts. */
  readonly isReadOnly?: boolean
}

type Handlers = { [E in Event]?: (fields: EventFields<E>, time: number) => void }

/** As in `supervisor/clocks/skew.c`. */
export const FIXED_START_DATE = new Date('2030-01-01T00:00:00Z')

const SPIN_LIMIT_MS = 10_000
/**
 * The memory that a node sees. Programs size their heaps by it, so hosts of about the same size must give the same
 * number.
 */
export const NODE_MEMORY_GB = Math.min(8, Math.max(1, Math.round(totalmem() / 2 / 2 ** 30)))
/** Where the supervisor mounts the root folder of the process trees. */
export const SANDBOX = '/sys'

/** The folder of the sandbox whose entries a jail can mount, as in `supervisor/jails/jails.c`. */
export const MOUNTS = '/schism/mounts'
/** After an interrupt, a turn of the supervisor may take this long. */
const PATIENCE_MS = 1000

export class Supervisor implements ClockedProcess {
  /** Two runs with the same digest took the same steps at the same times, and printed the same bytes. */
  digest = ''
  readonly startDate: Date
  /** The system calls of the run so far. */
  systemCalls = 0
  private readonly timeline: Timeline
  private readonly trees = new Map<
    number,
    { listener: TreeListener; backlogBytes: number; site?: CrashSite | undefined }
  >()
  private readonly questions: ((answer: never) => void)[] = []
  private startedTrees = 0
  private readonly owners = new Map<number, NonNullable<TreeSpec['owner']>>()
  private readonly commands: Buffer[] = []
  /** The supervisor's clock. It lags behind while all threads sleep, and may be a few µs ahead after a turn. */
  private time = 0
  /** No thread runs before this time, unless a command wakes it. */
  private nextWake = 0
  private suspendedUntil = 0
  /** The batch that is under way. */
  private turn: Promise<unknown> | undefined
  private failure: Error | undefined
  /** Gets the number of system calls so far, after each batch. */
  onProgress: ((systemCalls: number) => void) | undefined
  private stopWatch = (): void => {}

  private constructor(
    private readonly scheduler: Scheduler,
    private readonly options: SupervisorOptions,
  ) {
    const { executable, seed, spinLimitMs = SPIN_LIMIT_MS, traceFile, journal } = options
    const argv = [`${seed}`, `${spinLimitMs}`, ...(traceFile === undefined ? [] : [traceFile])]
    this.timeline = new Timeline(executable, argv, traceFile === undefined ? journal : undefined)
    this.startDate = options.startDate ?? FIXED_START_DATE
    if (options.startDate) this.send('set_start_date', { seconds: options.startDate.getTime() / 1000 })
  }

  /**
   * Starts a supervisor with an empty sandbox, and makes it the companion of the scheduler.
   * @throws EnvironmentError if this host forbids the namespaces or mounts
   */
  static async start(scheduler: Scheduler, options: SupervisorOptions): Promise<Supervisor> {
    const supervisor = new Supervisor(scheduler, options)
    await supervisor.run(0).catch(async (error: unknown) => {
      await supervisor.close()
      throw error
    })
    scheduler.companion = supervisor
    return supervisor
  }

  get cost(): RunCost {
    const { cost, obstacle } = this.timeline
    if (obstacle === undefined) return cost
    return { ...cost, snapshotProblem: describeObstacle(obstacle, this.owners.get(obstacle.tree ?? 0)?.name) }
  }

  /**
   * Converts a path in the sandbox to a path under which this process can reach the file. It changes at a dead end. In
   * a run with a journal, only the functions of `changeFiles` and `readFiles` may call it.
   */
  toHostPath(path: string): string {
    return `/proc/${this.timeline.pid}/root${SANDBOX}${path}`
  }

  /**
   * Changes the sandbox's files before the commands that are queued, and again for each new supervisor.
   * @param name must tell this change from any other that a run could make at this point
   * @param change must call `toHostPath` itself
   */
  changeFiles(name: string, change: () => void): void {
    this.timeline.changeFiles(name, change)
  }

  /**
   * Reads the sandbox's files, or takes what an earlier run has read here. `use` gets the result at the present virtual
   * time, and usually at once. `name` and `read` are as for `changeFiles`.
   */
  async readFiles<T>(name: string, read: () => T, use: (value: T) => void): Promise<void> {
    const later = this.timeline.readFiles(name, read, use)
    if (later !== undefined) await this.scheduler.standStill(later)
  }

  /** Tells that the cluster is set up, so that later runs can start from here. */
  markReady(): void {
    this.timeline.markReady()
  }

  get isIdle(): boolean {
    return this.nextWake > this.time
  }

  get nextWakeNs(): number {
    return this.nextWake
  }

  /** No thread runs, no timer fires and no packet moves before this time. Commands and questions wait too. */
  suspendUntil(ns: number): void {
    this.suspendedUntil = ns
  }

  /** Tells that many runs will part here. If they share a journal, this takes a snapshot. */
  markBranchPoint(): Promise<void> {
    return this.timeline.markBranchPoint()
  }

  /** Takes a snapshot for later runs with the same journal. Returns why it cannot, or undefined. */
  save(): Promise<string | undefined> {
    return this.timeline.save()
  }

  /** Shows a file or folder of the host to the process trees. */
  bind(source: string, target: string): void {
    this.send('bind', { source, target })
  }

  createJail(node: number, hostname: string, settings: JailSettings = {}): void {
    const memory = NODE_MEMORY_GB * 2 ** 30
    const defaults = { image: '', user: 0, group: 0, hasInit: true, memory }
    this.send('create_jail', {
      node,
      hostname,
      hasOpenInput: false,
      hasTerminal: false,
      isReadOnly: false,
      ...defaults,
      ...settings,
    })
  }

  /** Sets how far the wall clock of a node is ahead. */
  setClockOffset(node: number, ns: number): void {
    this.send('set_offset', { node, offset: ns })
  }

  /** From now on, the order of the threads follows another seed. */
  reseed(seed: number): void {
    this.send('reseed', { seed })
  }

  startTree({ node, argv, env, folder, owner, isSpare = false }: TreeSpec, listener: TreeListener): ProcessTree {
    const id = ++this.startedTrees
    const state = { listener, backlogBytes: 0 }
    this.trees.set(id, state)
    if (owner !== undefined) this.owners.set(id, owner)
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    this.send('start', { id, node, folder, argv, env: variables, isSpare })
    return {
      id,
      get backlogBytes() {
        return state.backlogBytes
      },
      write: (bytes) => this.send('input', { tree: id, bytes }),
      closeInput: () => this.send('close_input', { tree: id }),
      signal: (name) => this.send('signal', { tree: id, signal: findSignalNumber(name) }),
      setPaused: (isPaused) => this.send('pause', { tree: id, isPaused }),
    }
  }

  /** Sets the handler of an event. It gets the event's time, which may lie ahead of the scheduler's. */
  listen<E extends Event>(name: E, handler: Handlers[E]): void {
    this.handlers[name] = handler
  }

  /** Sends a command that has an answer. No thread runs meanwhile. */
  ask<Q extends SupervisorQuery>(name: Q, values: QueryArguments<Q>): Promise<QueryReply<Q>> {
    this.enqueue(encodeMessage(name, values))
    return new Promise((resolve) => this.questions.push(resolve))
  }

  runUntil(ns: number): Promise<void> | undefined {
    if (this.suspendedUntil > 0 && ns <= this.suspendedUntil) return undefined
    if (this.questions.length > 0) return this.run(this.time)
    const hasWork = this.commands.length > 0 || this.nextWake < ns
    return ns > this.time && hasWork ? this.run(ns) : undefined
  }

  /**
   * Stops all process trees, so that a debugger can attach to them. If the run goes on, it does so with other
   * processes. Returns the nodes that have had a process tree.
   */
  async release(): Promise<readonly StoppedNode[]> {
    if (this.options.journal !== undefined) await this.save()
    const commands = Buffer.concat([...this.commands, ...encodeMessage('release', {})])
    const released = (await this.timeline.runAside(commands)).flatMap(({ name, values }) =>
      name === 'released' ? [values as EventFields<'released'>] : [],
    )
    const hostPids = mapHostPids(this.timeline.pid)
    const folders = new Map([...this.owners.values()].map(({ name, folder }) => [name, folder]))
    return [...folders].map(([name, folder]) => ({
      name,
      folder: this.toHostPath(folder),
      pids: released
        .filter(({ tree }) => this.owners.get(tree)?.name === name)
        .toSorted((a, b) => a.pid - b.pid)
        .flatMap(({ pid }) => hostPids.get(pid) ?? []),
    }))
  }

  /** From now on, a long turn fails with `reason`. Otherwise an interrupt would wait for a thread that spins. */
  limitTurns(reason: Error): void {
    let last = this.turn
    const timer = setInterval(() => {
      if (last !== undefined && last === this.turn) {
        this.failure ??= reason
        void this.timeline.close()
      }
      last = this.turn
    }, PATIENCE_MS).unref()
    this.stopWatch = () => clearInterval(timer)
  }

  /**
   * Kills all process trees and removes the sandbox, unless the journal keeps them. Returns what the supervisor has
   * printed, which is nothing if all is well.
   */
  close(): Promise<string> {
    this.scheduler.companion = undefined
    this.stopWatch()
    return this.timeline.close()
  }

  /** Queues a command. It goes out with the next `run`. */
  send<C extends Command>(name: C, values: CommandArguments<C>): void {
    this.enqueue(encodeMessage(name, values))
  }

  private enqueue(message: readonly Buffer[]): void {
    if (this.time < this.scheduler.now()) {
      this.time = this.scheduler.now()
      this.send('advance', { time: this.time })
    }
    this.commands.push(...message)
  }

  private async run(limit: number): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    // This brings the supervisor's clock up to date.
    this.enqueue([])
    const turn = this.timeline.runBatch(Buffer.concat(this.commands.splice(0)), limit)
    this.turn = turn
    try {
      for (const message of await turn) this.receive(message)
    } catch (error) {
      this.failure ??= error as Error
      throw this.failure
    } finally {
      this.turn = undefined
    }
  }

  private receive({ name, time, values, place }: Message): void {
    if (isSupervisorQuery(name)) {
      const resolve = this.questions.shift()!
      this.at(time, () => resolve(values as never))
    } else if (name === 'fatal_signal') {
      const { tree, signal } = values as EventFields<'fatal_signal'>
      this.trees.get(tree)!.site = place && { signal: nameSignal(signal)!, ...place }
    } else this.handlers[name]?.(values as never, time)
  }

  private readonly handlers: Handlers = {
    done: ({ nextWake, digest, steps }, time) => {
      this.systemCalls = steps
      this.onProgress?.(steps)
      this.time = time
      this.nextWake = nextWake
      this.digest = digest
    },
    // Without an event at this time, the clock would jump to the next one while threads can still run.
    overflow: (_, time) => this.at(time, () => {}),
    difference: ({ tree, kind, cause, text }, time) => {
      const node = this.owners.get(tree)?.name ?? 'clients'
      const difference = { node, kind: kind as KernelDifference['kind'], cause, text }
      this.at(time, () => this.options.onDifference?.(difference))
    },
    backlog: ({ tree, size }) => {
      this.trees.get(tree)!.backlogBytes = size
    },
    output: ({ tree, fd, bytes }, time) => this.notify(tree, time, (listener) => listener.onOutput(fd as 1 | 2, bytes)),
    stuck: ({ tree, reason }, time) => this.notify(tree, time, (listener) => listener.onStuck(reason)),
    crash: ({ tree }, time) => this.notify(tree, time, (listener) => listener.onCrash?.()),
    exit: ({ tree, code }, time) => {
      const { site } = this.trees.get(tree)!
      // A process tree may outlive the crash of a child, and then end for another reason.
      const isCause = site && findSignalNumber(site.signal) === (code < 0 ? -code : code - SIGNAL_EXIT_BASE)
      this.notify(tree, time, (listener) =>
        listener.onExit(code < 0 ? null : code, nameSignal(-code), isCause ? site : undefined),
      )
      this.trees.delete(tree)
    },
  }

  private notify(tree: number, time: number, callback: (listener: TreeListener) => void): void {
    const { listener } = this.trees.get(tree)!
    this.at(time, () => callback(listener))
  }

  private at(time: number, callback: () => void): void {
    this.scheduler.after(time - this.scheduler.now(), callback)
  }
}
