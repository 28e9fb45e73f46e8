/**
 * Starts the supervisor and speaks its protocol (`protocol.ts`). schism and the supervisor take turns on one virtual
 * clock: schism runs its events for an instant, and then lets the process trees run until its next event or their next output.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { EnvironmentError } from '../../base/errors.ts'
import type { StoppedNode } from '../controls.ts'
import type { Companion, Scheduler } from '../shared/simulated/scheduler.ts'
import { mapHostPids } from './host-pids.ts'
import {
  type Answer,
  type Command,
  type CommandArguments,
  type Event,
  type EventFields,
  encodeMessage,
  isQuestion,
  type Message,
  MessageReader,
  type Question,
  type QuestionArguments,
} from './protocol.ts'

export interface SupervisorOptions {
  /** The result of `ensureSupervisor`. */
  readonly executable: string
  readonly seed: number
  /** How much processor time a thread may use without a system call. */
  readonly spinLimitMs?: number
  /** The file that gets one line for each step: the time, the process tree, the thread, the call, and the digest so far. */
  readonly traceFile?: string | undefined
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

const SPIN_LIMIT_MS = 10_000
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
  private readonly child: ChildProcessWithoutNullStreams
  private readonly closed: Promise<void>
  private readonly trees = new Map<number, { listener: TreeListener; backlogBytes: number }>()
  private readonly questions: ((answer: never) => void)[] = []
  private startedTrees = 0
  private readonly owners = new Map<number, NonNullable<TreeSpec['owner']>>()
  private readonly released: { readonly tree: number; readonly pid: number }[] = []
  private commands: Buffer[] = []
  private errors = ''
  /** The supervisor's clock. It lags behind while all threads sleep, and may be a few µs ahead after a turn. */
  private time = 0
  /** No thread runs before this time, unless a command wakes it. */
  private nextWake = 0
  private waiter: { resolve(): void; reject(error: Error): void } | undefined
  private failure: Error | undefined

  private constructor(
    private readonly scheduler: Scheduler,
    { executable, seed, spinLimitMs = SPIN_LIMIT_MS, traceFile }: SupervisorOptions,
  ) {
    const argv = [`${seed}`, `${spinLimitMs}`, ...(traceFile === undefined ? [] : [traceFile])]
    // In a process group of its own, it does not get the user's Ctrl-C, so the run can still end in order.
    this.child = spawn(executable, argv, { detached: true, env: {} })
    // A failed write means that the supervisor has ended, which `close` reports.
    this.child.stdin.on('error', () => {})
    const reader = new MessageReader((message) => this.receive(message))
    this.child.stdout.on('data', (bytes: Buffer) => reader.receive(bytes))
    this.child.stderr.setEncoding('utf8').on('data', (text) => (this.errors += text))
    this.child.on('error', ({ message }) => (this.errors += message))
    this.closed = new Promise((resolve) => {
      this.child.on('close', (code, signal) => {
        const why = this.errors.trim() || `it ended with ${signal ?? `exit code ${code}`}`
        this.failure ??= new EnvironmentError(`the supervisor failed: ${why}`)
        this.waiter?.reject(this.failure)
        resolve()
      })
    })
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

  /** Converts a path in the sandbox to a path under which this process can reach the file. */
  toHostPath(path: string): string {
    return `/proc/${this.child.pid}/root${SANDBOX}${path}`
  }

  /** Shows a file or folder of the host to the process trees. */
  bind(source: string, target: string): void {
    this.send('bind', { source, target })
  }

  /** @param image the folder with its files; without one, it has those of the sandbox */
  createJail(node: number, hostname: string, { image = '', user = 0, group = 0 } = {}): void {
    this.send('create_jail', { node, hostname, image, user, group })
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
    const hostPids = mapHostPids(this.child.pid!)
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
        this.child.kill('SIGKILL')
      }
      last = this.waiter
    }, PATIENCE_MS).unref()
    void this.closed.then(() => clearInterval(timer))
  }

  /** Kills all process trees and removes the sandbox. Returns what the supervisor has printed, which is nothing if all is well. */
  async close(): Promise<string> {
    this.scheduler.companion = undefined
    // A supervisor that is in the middle of a run does not read its input.
    if (this.waiter === undefined) this.child.stdin.end()
    else this.child.kill('SIGKILL')
    await this.closed
    return this.errors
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
    this.child.stdin.write(Buffer.concat(this.commands))
    this.commands = []
    await new Promise<void>((resolve, reject) => {
      this.waiter = { resolve, reject }
    })
  }

  private receive({ name, time, values }: Message): void {
    if (isQuestion(name)) {
      const resolve = this.questions.shift()!
      this.at(time, () => resolve(values as never))
    } else this.handlers[name](values as never, time)
  }

  private readonly handlers: { [E in Event]: (fields: EventFields<E>, time: number) => void } = {
    done: ({ nextWake, steps, digest }, time) => {
      this.time = time
      this.nextWake = nextWake
      this.steps = steps
      this.digest = digest
      this.waiter!.resolve()
      this.waiter = undefined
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
