/** One process of the supervisor, as a channel of requests and replies. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { readCrashSite } from './code/crash-site.ts'
import { sendPlaces } from './code/place-tables.ts'
import { type EventFields, type Message, MessageReader } from './protocol.ts'

/** The messages up to the end of a `run`, or the answer to a command about snapshots. */
export type Reply = readonly Message[]

const LAST_MESSAGES: ReadonlySet<Message['name']> = new Set(['done', 'dead_end', 'snapshots'])

/** A failed assertion (`supervisor/base/base.h`), and a crash by SIGILL, SIGABRT, SIGBUS, SIGFPE or SIGSEGV. */
const BUG_CODES = [124, 132, 134, 135, 136, 139]

interface Exchange {
  readonly count: number
  readonly replies: Reply[]
  resolve(replies: readonly Reply[]): void
  reject(error: Error): void
}

export class SupervisorProcess {
  /** What it has printed, which is nothing if all is well. */
  errors = ''
  private readonly closed: Promise<void>
  private readonly child: ChildProcessWithoutNullStreams
  private failure: Error | undefined
  private open: Exchange | undefined
  private messages: Message[] = []

  constructor(executable: string, argv: readonly string[]) {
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
        const Failure = BUG_CODES.includes(code!) ? Error : EnvironmentError
        this.failure = new Failure(`the supervisor failed: ${why}`)
        this.open?.reject(this.failure)
        resolve()
      })
    })
  }

  get pid(): number {
    return this.child.pid!
  }

  /** Whether it can take a request. */
  get isIdle(): boolean {
    return this.open === undefined && this.failure === undefined
  }

  /** Sends commands that have no reply. */
  write(bytes: Buffer): void {
    this.child.stdin.write(bytes)
  }

  /**
   * Sends requests, and returns a reply for each. After a dead end, the supervisor exits, and that reply is the last.
   * @throws EnvironmentError if the supervisor ends, or Error if a bug of its own has ended it
   */
  exchange(requests: readonly Buffer[]): Promise<readonly Reply[]> {
    if (this.failure !== undefined) return Promise.reject(this.failure)
    this.write(requests.length === 1 ? requests[0]! : Buffer.concat(requests))
    return new Promise((resolve, reject) => {
      this.open = { count: requests.length, replies: [], resolve, reject }
    })
  }

  /** Kills all process trees, and removes the sandbox and the snapshots. */
  close(): Promise<void> {
    // A supervisor that is in the middle of a request does not read its input.
    if (this.open === undefined) this.child.stdin.end()
    else this.child.kill('SIGKILL')
    return this.closed
  }

  /** Answers an event for which the supervisor waits in the middle of a turn. */
  private readCode<T>(answer: (proc: string) => T): T | undefined {
    try {
      return answer(`/proc/${this.pid}/root/proc`)
    } catch (error) {
      this.errors += `cannot read the code of a program: ${messageOf(error)}`
      this.child.kill('SIGKILL')
      return undefined
    }
  }

  private receive(message: Message): void {
    if (message.name === 'find_places') {
      // No caller needs this request, so the reply omits it.
      this.readCode((proc) => sendPlaces(proc, message.values as EventFields<'find_places'>))
      return
    }
    if (message.name === 'fatal_signal') {
      const place = this.readCode((proc) => readCrashSite(proc, message.values as EventFields<'fatal_signal'>))
      this.messages.push({ ...message, place })
      return
    }
    this.messages.push(message)
    if (!LAST_MESSAGES.has(message.name)) return
    const { count, replies, resolve } = this.open!
    replies.push(this.messages)
    this.messages = []
    if (replies.length < count && message.name !== 'dead_end') return
    this.open = undefined
    resolve(replies)
  }
}
