/**
 * Starts the supervisor and speaks its protocol (`protocol.ts`). schism and the supervisor take turns on one virtual
 * clock: schism runs its events for an instant, and then lets the process trees run until its next event or their next output.
 */
import { constants, totalmem } from 'node:os'
import { EnvironmentError } from '../../base/errors.ts'
import type { StoppedNode } from '../controls.ts'
import type { Companion, Scheduler } from '../shared/simulated/scheduler.ts'
import { mapHostPids } from './host-pids.ts'
import { type Batch, type FileChange, Journal } from './journal.ts'
import {
  type Answer,
  type Command,
  type CommandArguments,
  type Event,
  type EventFields,
  encodeMessage,
  isQuestion,
  type Message,
  type Question,
  type QuestionArguments,
} from './protocol.ts'
import { SupervisorProcess } from './supervisor-process.ts'

export interface SupervisorOptions {
  /** The result of `ensureSupervisor`. */
  readonly executable: string
  readonly seed: number
  /** How much processor time a thread may use without a system call. */
  readonly spinLimitMs?: number
  /** The file that gets one line for each step: the time, the process tree, the thread, the call, and the digest so far. */
  readonly traceFile?: string | undefined
  /** Is called at the virtual time at which a process tree meets a difference from Linux. */
  onDifference?(difference: Difference): void
}

/** A row of `supervisor/differences.def` that a process tree has met. */
export interface Difference {
  /** The owner of the process tree, or `clients`. */
  readonly node: string
  readonly kind: 'REFUSED' | 'FORBIDDEN' | 'OPTIONAL' | 'PRETENDED'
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
}

export interface TreeSpec {
  /** The index of the node whose clock the process tree sees. */
  readonly node: number
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The working folder, as a path in the sandbox. */
  readonly folder: string
  /** The node that `replay --stop-at` lists the process tree under, and the folder in the sandbox with that node's files. */
  readonly owner?: { readonly name: string; readonly folder: string }
}

/** Each method is called at the virtual time of its event. */
export interface TreeListener {
  onOutput(fd: 1 | 2, bytes: Buffer): void
  /** The supervisor cannot run the process tree, and kills it. @param reason a sentence without its subject */
  onStuck(reason: string): void
  /** A breakpoint kills the process tree, as planned. `onExit` follows. */
  onCrash?(): void
  onExit(code: number | null, signal: NodeJS.Signals | null): void
}

/** A running command with all its descendants. */
export interface ProcessTree {
  readonly id: number
  /** The input that does not fit into the process tree's pipe yet. */
  readonly backlogBytes: number
  write(bytes: Buffer): void
  /** Ends the input. What does not fit into the pipe yet is dropped. */
  closeInput(): void
  signal(name: NodeJS.Signals): void
  setPaused(isPaused: boolean): void
}

type Handlers = { [E in Event]?: (fields: EventFields<E>, time: number) => void }

const SPIN_LIMIT_MS = 10_000
/** The memory of the machine that a node sees. */
const NODE_MEMORY = 8 * 2 ** 30
/** Where the supervisor mounts the root folder of the process trees. */
export const SANDBOX = '/sys'
/** After an interrupt, a turn of the supervisor may take this long. */
const PATIENCE_MS = 1000

export const findSignalNumber = (name: string): number => {
  // A compose file may also say `QUIT` or `3`.
  const full = name.toUpperCase().replace(/^(SIG)?/, 'SIG') as NodeJS.Signals
  const number = /^\d+$/.test(name) ? Number(name) : constants.signals[full]
  if (number === undefined) throw new EnvironmentError(`there is no signal ${name}`)
  return number
}

const nameSignal = (number: number): NodeJS.Signals | null =>
  (Object.entries(constants.signals).find(
    ([, value]) => value === number,
  )?.[0] as NodeJS.Signals) ?? null

export class Supervisor implements Companion {
  /** Two runs with the same digest took the same steps at the same times, and printed the same bytes. */
  digest = ''
  /** How many system calls the scheduler has counted. */
  steps = 0
  private child: SupervisorProcess
  private readonly journal = new Journal()
  /** The commands that lead a new supervisor past the dead ends so far. */
  private readonly deadEnds: Buffer[] = []
  /** While a new supervisor catches up, this gets its digests, and its other messages are dropped. */
  private onRepeated: ((digest: string) => void) | undefined
  private readonly trees = new Map<number, { listener: TreeListener; backlogBytes: number }>()
  private readonly questions: ((answer: never) => void)[] = []
  private startedTrees = 0
  private readonly owners = new Map<number, NonNullable<TreeSpec['owner']>>()
  private readonly released: { readonly tree: number; readonly pid: number }[] = []
  private commands: Buffer[] = []
  /** The supervisor's clock. It lags behind while all threads sleep, and may be a few µs ahead after a turn. */
  private time = 0
  /** No thread runs before this time, unless a command wakes it. */
  private nextWake = 0
  private waiter: { resolve(): void; reject(error: Error): void } | undefined
  private failure: Error | undefined
  private onClose = (): void => {}

  private constructor(
    private readonly scheduler: Scheduler,
    private readonly options: SupervisorOptions,
  ) {
    this.child = this.spawn()
  }

  /**
   * Starts a supervisor with an empty sandbox, and makes it the companion of the scheduler.
   * @throws EnvironmentError if this host forbids the namespaces or mounts
   */
  static async start(scheduler: Scheduler, options: SupervisorOptions): Promise<Supervisor> {
    const supervisor = new Supervisor(scheduler, options)
    await supervisor.run(0)
    scheduler.companion = supervisor
    return supervisor
  }

  /** Converts a path in the sandbox to a path under which this process can reach the file. It changes at a dead end. */
  toHostPath(path: string): string {
    return `/proc/${this.child.pid}/root${SANDBOX}${path}`
  }

  /** Runs a change of the sandbox's files now, and again for each new supervisor. It must call `toHostPath` itself. */
  changeFiles(change: FileChange): void {
    change()
    this.journal.add(change)
  }

  /** Shows a file or folder of the host to the process trees. */
  bind(source: string, target: string): void {
    this.send('bind', { source, target })
  }

  createJail(node: number, hostname: string, settings: JailSettings = {}): void {
    const memory = Math.min(NODE_MEMORY, Math.floor(totalmem() / 2))
    const defaults = { image: '', user: 0, group: 0, hasInit: true, memory }
    this.send('create_jail', { node, hostname, ...defaults, ...settings })
  }

  /** Sets how far the wall clock of a node is ahead. */
  setClockOffset(node: number, ns: number): void {
    this.send('set_offset', { node, offset: ns })
  }

  /** From now on, the order of the threads follows another seed. */
  reseed(seed: number): void {
    this.send('reseed', { seed })
  }

  startTree({ node, argv, env, folder, owner }: TreeSpec, listener: TreeListener): ProcessTree {
    const id = ++this.startedTrees
    const state = { listener, backlogBytes: 0 }
    this.trees.set(id, state)
    if (owner !== undefined) this.owners.set(id, owner)
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    this.send('start', { id, node, folder, argv, env: variables })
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
  ask<Q extends Question>(name: Q, values: QuestionArguments<Q>): Promise<Answer<Q>> {
    this.enqueue(encodeMessage(name, values))
    return new Promise((resolve) => this.questions.push(resolve))
  }

  runUntil(ns: number): Promise<void> | undefined {
    if (this.questions.length > 0) return this.run(this.time)
    const hasWork = this.commands.length > 0 || this.nextWake < ns
    return ns > this.time && hasWork ? this.run(ns) : undefined
  }

  /** Stops all process trees for good, so that a debugger can attach to them. Returns the nodes that have had a process tree. */
  async release(): Promise<readonly StoppedNode[]> {
    this.scheduler.companion = undefined
    this.send('release', {})
    await this.run(0)
    const hostPids = mapHostPids(this.child.pid)
    const folders = new Map([...this.owners.values()].map(({ name, folder }) => [name, folder]))
    return [...folders].map(([name, folder]) => ({
      name,
      folder: this.toHostPath(folder),
      pids: this.released
        .filter(({ tree }) => this.owners.get(tree)?.name === name)
        .toSorted((a, b) => a.pid - b.pid)
        .flatMap(({ pid }) => hostPids.get(pid) ?? []),
    }))
  }

  /** From now on, a turn that takes long fails with `reason`. Otherwise an interrupt would wait for a thread that spins. */
  limitTurns(reason: Error): void {
    let last = this.waiter
    const timer = setInterval(() => {
      if (last !== undefined && last === this.waiter) {
        this.failure ??= reason
        this.child.kill()
      }
      last = this.waiter
    }, PATIENCE_MS).unref()
    this.onClose = () => clearInterval(timer)
  }

  /** Kills all process trees and removes the sandbox. Returns what the supervisor has printed, which is nothing if all is well. */
  async close(): Promise<string> {
    this.scheduler.companion = undefined
    // A supervisor that is in the middle of a run does not read its input.
    if (this.waiter === undefined) this.child.endInput()
    else this.child.kill()
    await this.child.closed
    return this.child.errors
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
    this.send('run', { limit })
    const batch: Batch = { commands: Buffer.concat(this.commands) }
    this.commands = []
    this.journal.add(batch)
    this.child.write(batch.commands)
    await new Promise<void>((resolve, reject) => {
      this.waiter = { resolve, reject }
    })
    batch.digest = this.digest
  }

  private spawn(): SupervisorProcess {
    const { executable, seed, spinLimitMs = SPIN_LIMIT_MS, traceFile } = this.options
    const argv = [`${seed}`, `${spinLimitMs}`, ...(traceFile === undefined ? [] : [traceFile])]
    const child = new SupervisorProcess(executable, argv, (message) => this.receive(message))
    void child.closed.then((why) => {
      if (child === this.child) this.fail(new EnvironmentError(`the supervisor failed: ${why}`))
    })
    return child
  }

  private fail(error: Error): void {
    this.failure ??= error
    this.waiter?.reject(this.failure)
    this.onClose()
  }

  /** Replaces a supervisor that is at a dead end with one that has run the same commands, and knows the way out. */
  private async startAgain(): Promise<void> {
    const child = this.spawn()
    this.child = child
    child.write(Buffer.concat(this.deadEnds))
    const send = (batches: readonly Batch[]) =>
      new Promise<readonly string[]>((resolve) => {
        const digests: string[] = []
        this.onRepeated = (digest) => digests.push(digest) === batches.length && resolve(digests)
        child.write(Buffer.concat(batches.map(({ commands }) => commands)))
      })
    const unfinished = await this.journal.replay(send)
    this.onRepeated = undefined
    if (unfinished !== undefined) return child.write(unfinished.commands)
    const reason =
      'a thread spins without a system call, and the run did not repeat exactly up to there'
    this.fail(new EnvironmentError(reason, 'abandoned'))
  }

  private receive({ name, time, values }: Message): void {
    if (this.onRepeated !== undefined && name !== 'dead_end') {
      if (name === 'done') this.onRepeated(values.digest as string)
    } else if (isQuestion(name)) {
      const resolve = this.questions.shift()!
      this.at(time, () => resolve(values as never))
    } else this.handlers[name]?.(values as never, time)
  }

  private readonly handlers: Handlers = {
    done: ({ nextWake, steps, digest }, time) => {
      this.time = time
      this.nextWake = nextWake
      this.steps = steps
      this.digest = digest
      this.waiter!.resolve()
      this.waiter = undefined
    },
    dead_end: (place) => {
      this.deadEnds.push(...encodeMessage('avoid_dead_end', place))
      this.startAgain().catch((error: Error) => this.fail(error))
    },
    difference: ({ tree, kind, cause, text }, time) => {
      const node = this.owners.get(tree)?.name ?? 'clients'
      const difference = { node, kind: kind as Difference['kind'], cause, text }
      this.at(time, () => this.options.onDifference?.(difference))
    },
    released: (process) => this.released.push(process),
    backlog: ({ tree, size }) => {
      this.trees.get(tree)!.backlogBytes = size
    },
    output: ({ tree, fd, bytes }, time) =>
      this.notify(tree, time, (listener) => listener.onOutput(fd as 1 | 2, bytes)),
    stuck: ({ tree, reason }, time) =>
      this.notify(tree, time, (listener) => listener.onStuck(reason)),
    crash: ({ tree }, time) => this.notify(tree, time, (listener) => listener.onCrash?.()),
    exit: ({ tree, code }, time) => {
      this.notify(tree, time, (listener) =>
        listener.onExit(code < 0 ? null : code, nameSignal(-code)),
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
