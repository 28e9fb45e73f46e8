/**
 * The connection to an agent (`agent.pl`), which injects faults from outside the tested processes: in a container of
 * its own, or on a user's host.
 *
 * All requests share one persistent connection, because opening one takes as long as injecting a fault. If it breaks,
 * it is reopened and unanswered requests are retried once, so every request must be idempotent.
 */
import { EnvironmentError } from '../../../base/errors.ts'
import type { ClockSample } from './clocks/skews.ts'
import { createVdsoAccess, type VdsoAccess } from './memory.ts'
import { buildProgramCommand, readPerl } from './programs.ts'

export interface Agent {
  /** Runs a command beside the agent and returns its output. @throws EnvironmentError when it fails */
  run(argv: readonly string[], stdin?: string): Promise<string>
  /**
   * Whether a command exits with 0.
   * @throws EnvironmentError if the agent does not answer, so the outcome is unknown
   */
  succeeds(argv: readonly string[]): Promise<boolean>
  /**
   * Like `run`, but errors name the task instead of the command.
   * @throws EnvironmentError "cannot <task>: <its output>"
   */
  runTask(task: string, argv: readonly string[]): Promise<string>
  /**
   * Runs one of schism's Perl or shell scripts (programs.ts).
   * @throws EnvironmentError "cannot <task>: <its output>"
   */
  runProgram(task: string, file: string, args: readonly (string | number)[]): Promise<string>
  /** Runs a command in the network namespace of a process (a host pid). */
  runIn(pid: number, argv: readonly string[], stdin?: string): Promise<string>
  /** What the kernel reports about a process and its node; undefined when there is no such process. */
  observe(pid: number): Promise<ProcessReading | undefined>
  /** Lists all processes of the node that runs `pid`. Do not trust `command`: a process can set its own. */
  listProcesses(pid: number): Promise<readonly { readonly pid: number; readonly command: string }[]>
  /** Reads the clocks of the agent's kernel, which may differ from this machine's clocks. */
  readTime(): Promise<ClockSample>
  /** The load average per core of the agent's machine. /proc shows the whole machine, even inside a container. */
  readLoad(): Promise<number>
  readonly memory: VdsoAccess
  /** Aborts when the connection has broken and cannot be opened again. */
  readonly gone: AbortSignal
  close(): void
}

interface ProcessReading {
  /** The state letter from /proc/PID/stat; `Z` and `X` mean dead. */
  readonly state: string
  /** The CPU time of the whole node. */
  readonly cpuNs: number
  readonly isFrozen: boolean
}

const requestTimeoutMs = 10_000

/** The agent's whole program. @param parts the backend's own files */
export const assembleAgent = (...parts: readonly string[]): string =>
  readPerl('shared/agent/clocks/vdso.pl', 'shared/agent/agent.pl', ...parts)

interface Request {
  readonly line: string
  readonly resolve: (answer: Answer) => void
  readonly reject: (error: Error) => void
  attempts: number
}

export interface Answer {
  /** The exit code, or -1 for a piece of output. */
  readonly code: number
  readonly out: string
  readonly err: string
  /** `out` before it was decoded. */
  readonly bytes: Buffer
}

export interface Channel {
  write(data: Buffer | string): void
  close(): void
}

export interface ChannelEvents {
  onOutput(bytes: Buffer): void
  onErrorOutput(text: string): void
  /** Called once, when the command exits or the connection closes. */
  onEnd(): void
}

export abstract class AgentConnection implements Agent {
  readonly #pending = new Map<number, Request>()
  #channel: Promise<Channel> | undefined
  #unread = ''
  #errorOutput = ''
  #lastId = 0
  #isClosed = false
  readonly #gone = new AbortController()
  readonly gone: AbortSignal = this.#gone.signal

  readonly memory = createVdsoAccess(async (text) => {
    const answer = await this.request(text)
    if (answer.code === 0) return answer.out
    throw new EnvironmentError(`${text.split(' ')[0]}: ${answer.err || answer.out}`)
  })

  /** @param label names the agent in errors */
  constructor(private readonly label: string) {}

  /** Starts the agent's program. It is called again if the connection breaks. */
  protected abstract connect(events: ChannelEvents): Promise<Channel>

  /** Gets what the job with the id 0 reports. */
  protected handleEvent(_event: Answer): void {}

  run(argv: readonly string[], stdin = ''): Promise<string> {
    return this.#run('run', argv, stdin)
  }

  async succeeds(argv: readonly string[]): Promise<boolean> {
    return (await this.request(`run ${['', ...argv].map(toHex).join(' ')}`)).code === 0
  }

  runProgram(task: string, file: string, args: readonly (string | number)[]): Promise<string> {
    return this.runTask(task, buildProgramCommand(file, args))
  }

  runTask(task: string, argv: readonly string[]): Promise<string> {
    return this.#run('run', argv, '', task)
  }

  runIn(pid: number, argv: readonly string[], stdin = ''): Promise<string> {
    return this.#run(`enter ${pid}`, argv, stdin)
  }

  async #run(verb: string, argv: readonly string[], stdin: string, task = ''): Promise<string> {
    const answer = await this.request(`${verb} ${[stdin, ...argv].map(toHex).join(' ')}`)
    if (answer.code === 0) return answer.out
    const reason = (answer.err || answer.out).trim().replaceAll(/\s*\n\s*/g, '; ')
    if (task !== '') throw new EnvironmentError(`cannot ${task}: ${reason}`)
    // Omit inline program text, which would bury the reason.
    const command = argv.map((word) => (word.length > 200 ? '…' : word)).join(' ')
    throw new EnvironmentError(`${command} ended with exit code ${answer.code}: ${reason}`)
  }

  async observe(pid: number): Promise<ProcessReading | undefined> {
    const answer = await this.request(`state ${pid}`)
    if (answer.code !== 0) return undefined
    const [state = '', , cpu = '', frozen] = answer.out.split(' ')
    return { state, cpuNs: Number(cpu), isFrozen: frozen === '1' }
  }

  async listProcesses(pid: number) {
    const { out } = await this.request(`processes ${pid}`)
    return [...out.matchAll(/^(\d+) (\S+)$/gm)].map(([, number, command = '']) => ({
      pid: Number(number),
      command: fromHex(command).replaceAll('\0', ' ').trim(),
    }))
  }

  async readTime(): Promise<ClockSample> {
    const { out } = await this.request('time')
    const [wall = '', monotonic = ''] = out.split(' ')
    return { wall: BigInt(wall), monotonic: BigInt(monotonic) }
  }

  async readLoad(): Promise<number> {
    const text = await this.run(['cat', '/proc/loadavg', '/proc/stat'])
    return Number.parseFloat(text) / (text.match(/^cpu\d/gm)?.length ?? 1)
  }

  close(): void {
    this.#isClosed = true
    this.#channel?.then(
      (channel) => channel.close(),
      () => {},
    )
    this.#failAll('the cluster is down')
  }

  protected async request(text: string, timeoutMs = requestTimeoutMs): Promise<Answer> {
    if (this.#isClosed) throw new EnvironmentError('the agent is closed: the cluster is down')
    const id = ++this.#lastId
    let timer: NodeJS.Timeout | undefined
    try {
      return await new Promise<Answer>((resolve, reject) => {
        const silent = `the agent ${this.label} did not answer within ${timeoutMs} ms`
        timer = setTimeout(() => reject(new EnvironmentError(silent)), timeoutMs)
        this.#pending.set(id, { line: `${id} ${text}\n`, resolve, reject, attempts: 0 })
        this.#send(id)
      })
    } finally {
      clearTimeout(timer)
      this.#pending.delete(id)
    }
  }

  #send(id: number): void {
    const request = this.#pending.get(id)
    if (request === undefined) return
    request.attempts++
    this.#channel ??= this.#open()
    this.#channel.then(
      (channel) => channel.write(request.line),
      (error: Error) => {
        // This request fails, but the next one tries to connect again.
        this.#channel = undefined
        this.#giveUp(request, error)
      },
    )
  }

  #open(): Promise<Channel> {
    this.#unread = ''
    return this.connect({
      onOutput: (bytes) => this.#read(bytes.toString()),
      onErrorOutput: (text) => {
        this.#errorOutput = text.trim()
      },
      onEnd: () => this.#reopen(),
    })
  }

  #read(text: string): void {
    const lines = (this.#unread + text).split('\n')
    this.#unread = lines.pop()!
    for (const line of lines) {
      const [id = '', code = '', out = '', err = ''] = line.split(' ')
      const bytes = Buffer.from(out, 'hex')
      const answer = { code: Number(code), out: bytes.toString(), err: fromHex(err), bytes }
      if (id === '0') this.handleEvent(answer)
      else this.#pending.get(Number(id))?.resolve(answer)
    }
  }

  /** Sends unanswered requests again, once, on a new connection. */
  #reopen(): void {
    this.#channel = undefined
    if (this.#isClosed) return
    // Reconnect even with nothing to send: other processes take the open connection as a sign that this run is alive
    // (docker/leftovers.ts).
    if (this.#pending.size === 0) this.run(['true']).catch(() => {})
    for (const [id, request] of this.#pending) {
      if (request.attempts < 2) this.#send(id)
      else this.#giveUp(request, this.#broken(this.#errorOutput || 'the connection ended twice'))
    }
  }

  #giveUp(request: Request, error: Error): void {
    if (!this.#isClosed) this.#gone.abort()
    request.reject(error)
  }

  #failAll(reason: string): void {
    for (const request of this.#pending.values()) request.reject(this.#broken(reason))
  }

  #broken(reason: string): EnvironmentError {
    return new EnvironmentError(`the agent ${this.label} is gone: ${reason}`)
  }
}

export const toHex = (text: string): string => (text === '' ? '-' : Buffer.from(text).toString('hex'))
const fromHex = (hex: string): string => (hex === '-' ? '' : Buffer.from(hex, 'hex').toString())
