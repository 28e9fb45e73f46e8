/**
 * One node of a user's program: a process that reads messages on standard input and prints messages on standard output.
 */

import { mkdirSync, rmSync } from 'node:fs'
import type { Mistake } from '../../../../checkers/core/mistakes.ts'
import { describeEnding } from '../../../../checkers/run/processes.ts'
import type { Exit, Observation } from '../../../../checkers/shared/fault-events.ts'
import { milliseconds, sleep } from '../../../base/clock.ts'
import type { Ending, ProcessState } from '../../../plugin/capabilities/processes.ts'
import type { Message } from '../../../plugin/program.ts'
import { quoteLoggedError } from '../logged-error.ts'
import type { ProgramExit, ProgramHost, ProgramProcess } from './host.ts'
import { ErrorOutput, quoteOutput } from './output.ts'
import { decodeMessage, encodeMessage } from './wire.ts'

export interface ProgramNodeContext {
  readonly host: ProgramHost
  /** Sends a node's message. @returns undefined or, if the message is invalid, a description of what was expected */
  send(message: Message, from: ProgramNode): string | undefined
  printed(node: string, text: string): void
  /** Gets the same output as it comes, without the limit on the length of a line. */
  wrote(node: string, text: string): void
  /** The program exited after a fault that may cause that. The checker decides, as it does for servers. */
  exited(exit: Exit): void
  /**
   * The program violated the protocol or exited unexpectedly.
   * @param message a description that includes its last output
   */
  failed(observation: Observation, message: string, mistake?: Mistake): void
}

const LONGEST_LINE = 2 ** 24
/** Messages to a node are dropped while it has more than this many unread bytes. */
const MAX_UNREAD_BYTES = 2 ** 25
const MAX_HELD_MESSAGES = 10_000
/** A partial line counts as unfinished if the node has printed no whole line for this long. */
const PRINTING_MS = 500

/** How long a program has to exit after its input has ended. */
const END_OF_INPUT_MS = 200

export class ProgramNode {
  readonly errors = new ErrorOutput()
  /** Whether the current process has answered `init`. */
  isReady = false
  private child: ProgramProcess | undefined
  private ended = Promise.resolve()
  /** Whether schism is stopping the process. Its further messages are ignored. */
  private isEnding = false
  /** Whether the process has just lost its input. An error about that is no fault of the program. */
  private isMuted = false
  private unfinished = ''
  private lastLine = ''
  private printedAt = 0
  private received = 0
  /**
   * Messages from other nodes are held until the process has printed its first line. A slow starter would otherwise
   * read them together with `init`, and a program with a thread per message, such as Maelstrom's Raft, would answer
   * before it knows its name.
   */
  private held: Message[] | undefined
  private startedAt = 0

  constructor(
    readonly name: string,
    private readonly context: ProgramNodeContext,
  ) {}

  get pid(): number | undefined {
    return this.child?.pid
  }

  /** Where the program may keep data across restarts. */
  get folder(): string {
    return this.context.host.locateData(this.name)
  }

  /** Removes the data folder. This is synchronous, because virtual time would pass while a thread pool works. */
  wipe(): void {
    this.changeFiles('wipe', () => rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 }))
  }

  private changeFiles(name: string, change: () => void): void {
    const { host } = this.context
    if (host.changeFiles === undefined) change()
    else host.changeFiles(`${name} ${this.name}`, change)
  }

  start(): void {
    const { host, printed } = this.context
    this.changeFiles('create', () => mkdirSync(this.folder, { recursive: true }))
    this.startedAt = host.clock.now()
    this.isEnding = false
    this.unfinished = ''
    this.held = []
    this.ended = new Promise((resolve) => {
      this.child = host.start(this.name, {
        onOutput: (text) => this.read(text),
        onErrorOutput: (text) => {
          if (this.isMuted) return
          this.context.wrote(this.name, text)
          for (const line of this.errors.add(text, host.clock.now())) printed(this.name, line)
        },
        onStartFailure: (reason) => this.fail(`cannot be started: ${reason}`, false),
        onExit: (exit) => {
          this.child = undefined
          this.isReady = false
          this.reportExit(exit)
          resolve()
        },
      })
    })
  }

  /** Ignores the further messages and the exit of the process, because the host is about to kill it. */
  expectEnd(): void {
    this.isEnding = true
  }

  /** Delivers a message to the process. @returns undefined, or the reason why the message was dropped */
  receive(message: Message): string | undefined {
    if (this.child === undefined) return 'node is down'
    if (this.child.countUnreadBytes() > MAX_UNREAD_BYTES) return 'node does not read its input'
    if (this.held === undefined || message.body.type === 'init')
      this.child.write(encodeMessage(message, ++this.received))
    else if (this.held.length < MAX_HELD_MESSAGES) this.held.push(message)
    else return 'node has not started yet'
    return undefined
  }

  /**
   * Ends the input, and waits a moment. A program that returns from its main loop then flushes its buffers, which may
   * hold failed assertions. SIGTERM would discard them.
   */
  async closeInput(): Promise<void> {
    this.isEnding = true
    this.isMuted = true
    this.child?.closeInput()
    const exited = new AbortController()
    void this.ended.then(() => exited.abort())
    await sleep(this.context.host.clock, milliseconds(END_OF_INPUT_MS), exited.signal)
    this.isMuted = false
  }

  /** Asks the process to exit, and kills it after the grace period. With no grace period, kills it at once. */
  async end(graceMs = 0): Promise<Ending> {
    const { clock } = this.context.host
    const begun = clock.now()
    let by: Ending['by'] = this.child === undefined ? 'was gone' : 'itself'
    this.isEnding = true
    if (graceMs > 0) this.child?.terminate()
    const cancel = clock.after(milliseconds(graceMs), () => {
      by = 'killed'
      this.child?.kill()
    })
    await this.ended
    cancel()
    return { node: this.name, by, afterMs: Math.round((clock.now() - begun) / 1e6) }
  }

  /** Returns when the kernel has stopped the process, or after a few seconds. */
  async pause(): Promise<void> {
    this.child?.pause()
    for (let left = 300; left > 0 && (await this.readState()).state === 'running'; left--)
      await sleep(this.context.host.clock, milliseconds(10))
  }

  resume(): void {
    this.child?.resume()
  }

  async readState(): Promise<ProcessState> {
    const { pid } = this
    if (pid === undefined) return { state: 'gone', pid, cpuNs: undefined }
    return { state: (await this.child!.isPaused()) ? 'paused' : 'running', pid, cpuNs: undefined }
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
    const isRecent = this.context.host.clock.now() - this.printedAt < milliseconds(PRINTING_MS)
    return this.isReady && isRecent
  }

  /** What the current process has printed to standard error. */
  get output(): readonly string[] {
    return this.errors.linesSince(this.startedAt)
  }

  /** Reports a protocol violation, and kills the process. */
  fail(message: string, isStarted = true): void {
    if (this.isEnding) return
    const observation = { kind: 'protocol-error', node: this.name, message } as const
    this.context.failed(observation, this.describe(message), isStarted ? 'program-protocol' : undefined)
    void this.end()
  }

  private reportExit({ code, signal, site, isOutOfMemory, isPlanned, hadDiskErrors }: ProgramExit): void {
    if (this.isEnding || isPlanned) return
    const exit: Exit = {
      kind: 'exit',
      node: this.name,
      ...(signal === null ? { exitCode: code! } : { signal }),
      ...(site && { site }),
      ...(isOutOfMemory ? { killedBy: 'lack-of-memory' } : {}),
      ...quoteLoggedError(this.output),
    }
    const message = this.describe(`ended with ${describeEnding(exit)}`)
    if (hadDiskErrors) this.context.exited(exit)
    else this.context.failed({ ...exit, isNeverIntended: true }, message, signal === null ? 'program-ended' : undefined)
  }

  private release(): void {
    const { held = [] } = this
    this.held = undefined
    for (const message of held) this.receive(message)
  }

  private read(text: string): void {
    if (this.isEnding) return
    const lines = text.split('\n')
    if (lines.length > 1) this.printedAt = this.context.host.clock.now()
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
