/** One node of a user's program: a process that reads messages on standard input and prints messages on standard output. */
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import type { Exit, Observation } from '../../../checkers/shared/fault-events.ts'
import { type Clock, milliseconds, sleep } from '../../clock.ts'
import {
  countMemoryKills,
  isPaused,
  killTree,
  signalTree,
  spawnProgram,
  terminateGracefully,
} from '../../platform.ts'
import type { Ending, ProcessState } from '../../plugin/capabilities/processes.ts'
import type { Message } from '../../plugin/program.ts'
import { quoteLoggedError } from '../logged-error.ts'
import { explainMissingCommand } from './interpreter.ts'
import { ErrorOutput, quoteOutput } from './output.ts'
import { decodeMessage, encodeMessage } from './wire.ts'

export interface ProgramNodeContext {
  readonly argv: readonly string[]
  readonly clock: Clock
  /** Sends a node's message. @returns undefined or, if the message is invalid, a description of what was expected */
  send(message: Message, from: ProgramNode): string | undefined
  printed(node: string, text: string): void
  /** The program violated the protocol or exited unexpectedly. @param message a description that includes its last output */
  failed(observation: Observation, message: string): void
  /** Called whenever the node's process has started or ended. */
  changed(): void
}

const LONGEST_LINE = 2 ** 24
/** Messages to a node are dropped while it has more than this many unread bytes. */
const MAX_UNREAD_BYTES = 2 ** 25
const MAX_HELD_MESSAGES = 10_000
/** How long to wait for remaining output after a process has exited. */
const DRAIN_MS = 500

export class ProgramNode {
  readonly errors = new ErrorOutput()
  /** Whether the current process has answered `init`. */
  isReady = false
  private child: ChildProcessWithoutNullStreams | undefined
  private ended = Promise.resolve()
  /** Whether schism is stopping the process. Its further messages are ignored. */
  private isEnding = false
  private unfinished = ''
  private lastLine = ''
  private printedAt = 0
  private received = 0
  /**
   * Messages from other nodes are held until the process has printed its first line. A slow starter would otherwise read
   * them together with `init`, and a program with a thread per message, such as Maelstrom's Raft, would answer before it
   * knows its name.
   */
  private held: Message[] | undefined
  private startedAt = 0

  /** @param folder where the program may keep data across restarts */
  constructor(
    readonly name: string,
    readonly folder: string,
    private readonly context: ProgramNodeContext,
  ) {}

  get pid(): number | undefined {
    return this.child?.pid
  }

  start(): void {
    const { argv, clock, printed, changed } = this.context
    mkdirSync(this.folder, { recursive: true })
    const child = spawnProgram(argv, { ...process.env, SCHISM_DATA: this.folder })
    const memoryKills = countMemoryKills()
    this.startedAt = clock.now()
    this.child = child
    this.isEnding = false
    this.unfinished = ''
    this.held = []
    // Ignore write errors. They mean that the process has exited, which the 'close' handler reports.
    child.stdin.on('error', () => {})
    child.stdout.setEncoding('utf8').on('data', (text: string) => this.read(text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      for (const line of this.errors.add(text, clock.now())) printed(this.name, line)
    })
    child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      this.fail(
        `cannot be started: ${code === 'ENOENT' ? explainMissingCommand(argv[0]!) : message}`,
      ),
    )
    child.on('exit', () => {
      killTree(child)
      // Close the pipes soon, because a child that has left the process group could hold them open forever.
      setTimeout(() => [child.stdout.destroy(), child.stderr.destroy()], DRAIN_MS).unref()
    })
    this.ended = new Promise((resolve) => {
      child.on('close', (code, signal) => {
        this.child = undefined
        this.isReady = false
        const isOutOfMemory = signal === 'SIGKILL' && countMemoryKills() > memoryKills
        this.reportExit(code, signal, isOutOfMemory)
        changed()
        resolve()
      })
    })
    changed()
  }

  /** Delivers a message to the process. @returns undefined, or the reason why the message was dropped */
  receive(message: Message): string | undefined {
    if (this.child === undefined) return 'node is down'
    if (this.child.stdin.writableLength > MAX_UNREAD_BYTES) return 'node does not read its input'
    if (this.held === undefined || message.body.type === 'init')
      this.child.stdin.write(encodeMessage(message, ++this.received))
    else if (this.held.length < MAX_HELD_MESSAGES) this.held.push(message)
    else return 'node has not started yet'
    return undefined
  }

  /** Asks the process to exit, and kills it after the grace period. With no grace period, kills it at once. */
  async end(graceMs = 0): Promise<Ending> {
    const { clock } = this.context
    const begun = clock.now()
    let by: Ending['by'] = this.child === undefined ? 'was gone' : 'itself'
    this.isEnding = true
    if (graceMs > 0 && this.child !== undefined) terminateGracefully(this.child)
    const cancel = clock.after(milliseconds(graceMs), () => {
      by = 'killed'
      if (this.child !== undefined) killTree(this.child)
    })
    await this.ended
    cancel()
    return { node: this.name, by, afterMs: Math.round((clock.now() - begun) / 1e6) }
  }

  /** Returns when the kernel has stopped the process, or after a few seconds. */
  async pause(): Promise<void> {
    this.signal('SIGSTOP')
    for (let left = 300; left > 0 && (await this.readState()).state === 'running'; left--)
      await sleep(this.context.clock, milliseconds(10))
  }

  resume(): void {
    this.signal('SIGCONT')
  }

  /** Reads the state from the kernel. */
  async readState(): Promise<ProcessState> {
    const { pid } = this
    if (pid === undefined) return { state: 'gone', pid, cpuNs: undefined }
    return { state: (await isPaused(pid)) ? 'paused' : 'running', pid, cpuNs: undefined }
  }

  /** Formats a message about this node, followed by its last output. */
  describe(what: string): string {
    const { unfinished, lastLine, errors } = this
    const { logLine } = quoteLoggedError(this.output)
    const output = [
      logLine === undefined || errors.end.includes(logLine) ? '' : `its log says: ${logLine}`,
      unfinished === '' || this.isPrinting
        ? ''
        : `it has printed half a line, without a line break: ${quoteOutput(unfinished)}`,
      lastLine === '' ? '' : `its last message: ${quoteOutput(lastLine)}`,
      errors.end === '' ? 'nothing on standard error' : `last on standard error: ${errors.end}`,
    ]
    return [`${this.name} ${what}`, ...output.filter((text) => text !== '')].join('; ')
  }

  /** Whether a partial line may still be completed: a busy node's output arrives in chunks that can end anywhere. */
  private get isPrinting(): boolean {
    const isRecent = this.context.clock.now() - this.printedAt < milliseconds(DRAIN_MS)
    return this.isReady && isRecent
  }

  /** What the current process has printed to standard error. */
  get output(): readonly string[] {
    return this.errors.linesSince(this.startedAt)
  }

  /** Reports a protocol violation, and kills the process. */
  fail(message: string): void {
    if (this.isEnding) return
    const observation = { kind: 'protocol-error', node: this.name, message } as const
    this.context.failed(observation, this.describe(message))
    void this.end()
  }

  private reportExit(code: number | null, signal: string | null, isOutOfMemory: boolean): void {
    if (this.isEnding) return
    const exit: Exit = {
      kind: 'exit',
      node: this.name,
      ...(signal === null ? { exitCode: code! } : { signal }),
      ...(isOutOfMemory ? { killedBy: 'lack-of-memory' } : {}),
      ...quoteLoggedError(this.output),
      isNeverIntended: true,
    }
    this.context.failed(exit, this.describe(`ended with ${signal ?? `exit code ${code}`}`))
  }

  private signal(signal: NodeJS.Signals): void {
    if (this.child !== undefined) signalTree(this.child, signal)
  }

  private release(): void {
    const { held = [] } = this
    this.held = undefined
    for (const message of held) this.receive(message)
  }

  private read(text: string): void {
    if (this.isEnding) return
    const lines = text.split('\n')
    if (lines.length > 1) this.printedAt = this.context.clock.now()
    lines[0] = this.unfinished + lines[0]
    this.unfinished = ''
    const rest = lines.pop()!
    for (const line of lines) {
      if (line.trim() === '' || this.isEnding) continue
      const message = decodeMessage(line)
      const expected = typeof message === 'string' ? message : this.context.send(message, this)
      if (expected === undefined) this.lastLine = line
      else this.fail(`printed ${quoteOutput(line)}: expected ${expected}`)
    }
    this.unfinished = rest
    if (lines.length > 0) this.release()
    if (rest.length > LONGEST_LINE) this.fail('printed a line of more than 16 MB')
  }
}
