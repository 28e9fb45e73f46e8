/**
 * Starts the supervisor and speaks its protocol (`supervisor/commands.c`). schism and the supervisor take turns on one virtual
 * clock: schism runs its events for an instant, and then lets the jobs run until its next event or their next output.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { EnvironmentError } from '../../base/errors.ts'
import type { Companion, Scheduler } from '../shared/simulated/scheduler.ts'
import type { StoppedNode } from './controls.ts'
import { mapHostPids } from './host-pids.ts'

export interface SupervisorOptions {
  /** The result of `ensureSupervisor`. */
  readonly executable: string
  readonly seed: number
  /** How much processor time a thread may use without a system call. */
  readonly spinLimitMs?: number
  /** The file that gets one line for each step: the time, the job, the thread, the call, and the digest so far. */
  readonly traceFile?: string | undefined
}

export interface JobSpec {
  /** The index of the node whose clock the job sees. */
  readonly node: number
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The working folder, as a path in the sandbox. */
  readonly folder: string
  /** The node that `replay --stop-at` lists the job under, and the folder in the sandbox with that node's files. */
  readonly owner?: { readonly name: string; readonly folder: string }
}

/** Each method is called at the virtual time of its event. */
export interface JobListener {
  onOutput(fd: 1 | 2, bytes: Buffer): void
  /** The supervisor cannot run the job, and kills it. @param reason a sentence without its subject */
  onStuck(reason: string): void
  /** A breakpoint kills the job, as planned. `onExit` follows. */
  onCrash?(): void
  onExit(code: number | null, signal: NodeJS.Signals | null): void
}

/** A running command with all its descendants. */
export interface SupervisedJob {
  readonly id: number
  /** The input that does not fit into the job's pipe yet. */
  readonly backlogBytes: number
  write(bytes: Buffer): void
  signal(name: NodeJS.Signals): void
  setPaused(isPaused: boolean): void
}

/** The numbers of a message; missing ones are 0. */
type Numbers = readonly [number?, number?, number?]

type Answer = readonly [number, number, text: string]

const SPIN_LIMIT_MS = 10_000
/** Where the supervisor mounts the root folder of the jobs. */
export const SANDBOX = '/sys'
/** After an interrupt, a turn of the supervisor may take this long. */
const PATIENCE_MS = 1000
const NO_BYTES = Buffer.alloc(0)

export const encodeStrings = (strings: readonly string[]): Buffer =>
  Buffer.from(strings.map((text) => `${text}\0`).join(''))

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
  private readonly jobs = new Map<number, { listener: JobListener; backlogBytes: number }>()
  private readonly questions: ((answer: Answer) => void)[] = []
  private startedJobs = 0
  private readonly owners = new Map<number, NonNullable<JobSpec['owner']>>()
  private readonly released: { readonly job: number; readonly pid: number }[] = []
  private commands: Buffer[] = []
  /** The pieces of an unfinished event, and how many of its bytes have yet to come. */
  private received: Buffer[] = []
  private missing = 0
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
    this.child.stdout.on('data', (bytes: Buffer) => this.receive(bytes))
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

  /** Shows a file or folder of the host to the jobs. */
  bind(source: string, target: string): void {
    this.send('bind', [], encodeStrings([source, target]))
  }

  /** Sets how far the wall clock of a node is ahead. */
  setClockOffset(node: number, ns: number): void {
    this.send('clock', [node, ns])
  }

  /** From now on, the order of the threads follows another seed. */
  reseed(seed: number): void {
    this.send('seed', [seed])
  }

  startJob({ node, argv, env, folder, owner }: JobSpec, listener: JobListener): SupervisedJob {
    const id = ++this.startedJobs
    const state = { listener, backlogBytes: 0 }
    this.jobs.set(id, state)
    if (owner !== undefined) this.owners.set(id, owner)
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    this.send('start', [id, node, argv.length], encodeStrings([folder, ...argv, ...variables]))
    return {
      id,
      get backlogBytes() {
        return state.backlogBytes
      },
      write: (bytes) => this.send('input', [id], bytes),
      signal: (name) => this.send('signal', [id, findSignalNumber(name)]),
      setPaused: (isPaused) => this.send('pause', [id, Number(isPaused)]),
    }
  }

  /** Sends a command that has an answer. No thread runs meanwhile. */
  ask(name: string, numbers: Numbers): Promise<Answer> {
    this.send(name, numbers)
    return new Promise((resolve) => this.questions.push(resolve))
  }

  runUntil(ns: number): Promise<void> | undefined {
    if (this.questions.length > 0) return this.run(this.time)
    const hasWork = this.commands.length > 0 || this.nextWake < ns
    return ns > this.time && hasWork ? this.run(ns) : undefined
  }

  /** Stops all jobs for good, so that a debugger can attach to them. Returns the nodes that have had a job. */
  async release(): Promise<readonly StoppedNode[]> {
    this.scheduler.companion = undefined
    this.send('release', [])
    await this.run(0)
    const hostPids = mapHostPids(this.child.pid!)
    const folders = new Map([...this.owners.values()].map(({ name, folder }) => [name, folder]))
    return [...folders].map(([name, folder]) => ({
      name,
      folder: this.toHostPath(folder),
      pids: this.released
        .filter(({ job }) => this.owners.get(job)?.name === name)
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

  /** Kills all jobs and removes the sandbox. Returns what the supervisor has printed, which is nothing if all is well. */
  async close(): Promise<string> {
    this.scheduler.companion = undefined
    // A supervisor that is in the middle of a run does not read its input.
    if (this.waiter === undefined) this.child.stdin.end()
    else this.child.kill('SIGKILL')
    await this.closed
    return this.errors
  }

  /** Queues a command. It goes out with the next `run`. */
  send(name: string, [a = 0, b = 0, c = 0]: Numbers, bytes: Buffer = NO_BYTES): void {
    if (this.time < this.scheduler.now()) {
      this.time = this.scheduler.now()
      this.send('advance', [this.time])
    }
    this.commands.push(Buffer.from(`${name} ${a} ${b} ${c} ${bytes.length}\n`), bytes)
  }

  private async run(limit: number): Promise<void> {
    if (this.failure !== undefined) throw this.failure
    this.send('run', [limit])
    this.child.stdin.write(Buffer.concat(this.commands))
    this.commands = []
    await new Promise<void>((resolve, reject) => {
      this.waiter = { resolve, reject }
    })
  }

  private receive(bytes: Buffer): void {
    this.received.push(bytes)
    this.missing -= bytes.length
    // Joining the pieces of a long event each time would take quadratic time.
    if (this.missing > 0) return
    let rest = this.received.length > 1 ? Buffer.concat(this.received) : bytes
    for (let lineEnd = rest.indexOf('\n'); lineEnd !== -1; lineEnd = rest.indexOf('\n')) {
      const [name, ...words] = rest.toString('latin1', 0, lineEnd).split(' ')
      const [a, b, c, size] = words.map(Number) as [number, number, number, number]
      const end = lineEnd + 1 + size
      this.missing = end - rest.length
      if (this.missing > 0) break
      this.handleEvent(name!, [a, b, c], rest.subarray(lineEnd + 1, end))
      rest = rest.subarray(end)
    }
    this.received = rest.length > 0 ? [rest] : []
  }

  private handleEvent(
    name: string,
    [a, b, time]: readonly [number, number, number],
    bytes: Buffer,
  ) {
    if (name === 'done') {
      this.time = time
      this.nextWake = a
      this.steps = b
      this.digest = bytes.toString()
      this.waiter!.resolve()
      this.waiter = undefined
      return
    }
    if (name === 'answer') {
      const resolve = this.questions.shift()!
      this.scheduler.after(time - this.scheduler.now(), () => resolve([a, b, bytes.toString()]))
      return
    }
    const job = this.jobs.get(a)!
    const { listener } = job
    const later = (callback: () => void) =>
      this.scheduler.after(time - this.scheduler.now(), callback)
    if (name === 'backlog') job.backlogBytes = b
    else if (name === 'process') this.released.push({ job: a, pid: b })
    else if (name === 'output') later(() => listener.onOutput(b as 1 | 2, bytes))
    else if (name === 'crash') later(() => listener.onCrash?.())
    else if (name === 'stuck') later(() => listener.onStuck(bytes.toString()))
    else {
      this.jobs.delete(a)
      later(() => listener.onExit(b < 0 ? null : b, nameSignal(-b)))
    }
  }
}
