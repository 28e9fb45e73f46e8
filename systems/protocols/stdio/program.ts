/**
 * Runs a user's client program, which may be written in any language. Each client is a process that reads requests from
 * stdin and writes responses to stdout, one JSON object per line (docs/guides/any-language.md). If the program violates
 * this protocol, the error message includes the end of its stderr.
 */
import { execa } from 'execa'
import {
  BrokenClient,
  isNotStarted,
  isRecord,
  type Json,
  killTree,
  processGroupOptions,
  truncate,
  withMistake,
} from '../../../harness/index.ts'

/** How long a program may take to start and answer `init`, ms. */
const INIT_MS = 10_000
/** How long a program may take to end after its input was closed, ms. */
const END_MS = 1000
/** The longest allowed line, in characters. */
const LONGEST_LINE = 16 * 2 ** 20
/** How many lines of stderr an error message quotes. */
const QUOTED_LINES = 10
const QUOTED_LENGTH = 200
/** How much of standard error is kept, in characters. */
const KEPT_ERRORS = 8192

/** What interpreters print if they cannot even load a program. Waiting for the system cannot help then. */
const CANNOT_LOAD =
  /^(Syntax|Indentation|Import|ModuleNotFound)Error\b(?!.*JSON)|Cannot find (module|package)|can't open file|\(LoadError\)|ClassNotFoundException/m

export type ProgramMessage = Readonly<Record<string, unknown>>

/**
 * Thrown when the program exits. While the system is starting, an exit may only mean that the program could not
 * connect.
 */
export class ProgramExitedError extends BrokenClient {}

export class ClientProgram {
  private readonly child
  private unread = ''
  private errors = ''
  /** The pending request, which the next line of output answers. */
  private waiting:
    | {
        readonly resolve: (message: ProgramMessage) => void
        readonly reject: (error: Error) => void
      }
    | undefined
  private broken: BrokenClient | undefined
  private closed = false

  /** Starts the program in a shell. @param node the name of the client's node, for error messages */
  constructor(
    private readonly command: string,
    private readonly node: string,
  ) {
    this.child = execa(command, {
      ...processGroupOptions,
      shell: true,
      reject: false,
      buffer: false,
      stdin: 'pipe',
      cleanup: false,
    })
    // Ignore write errors. They occur after the program has exited, and the exit is reported separately.
    this.child.stdin.on('error', () => {})
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => this.read(text))
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.errors = (this.errors + text).slice(-KEPT_ERRORS)
    })
    void this.child.then(({ exitCode, signal }) => this.ended(exitCode, signal))
  }

  /** Whether the shell could not start the program at all. */
  get isMissing(): boolean {
    return isNotStarted(this.child.nodeChildProcess.exitCode, this.errors)
  }

  /**
   * Tells the program where to connect.
   * @throws the program's `init_error`, or BrokenClient if it violates the protocol
   */
  async init(message: Readonly<Record<string, Json>>): Promise<void> {
    const how = `did not answer init within ${INIT_MS / 1000} s`
    const timer = setTimeout(() => this.break(how), INIT_MS)
    const answer = await this.ask(message).finally(() => clearTimeout(timer))
    if (answer.type === 'init_ok') return
    if (answer.type === 'init_error') throw new Error(String(answer.error ?? 'init_error'))
    throw this.break(`answered init with ${quoteTruncated(JSON.stringify(answer))}: expected init_ok`)
  }

  /** Sends a request and waits for the response. Only one request may be pending at a time. @throws BrokenClient */
  async ask(message: Readonly<Record<string, Json>>): Promise<ProgramMessage> {
    if (this.broken !== undefined) throw this.broken
    return new Promise((resolve, reject) => {
      this.waiting = { resolve, reject }
      this.child.stdin.write(`${JSON.stringify(message)}\n`)
    })
  }

  /** Marks the program as broken, kills it, and rejects the pending request. */
  break(how: string, Kind: typeof BrokenClient = BrokenClient): BrokenClient {
    const what = `the client program ${this.command} (for ${this.node}) ${how}`
    this.broken ??= withMistake(new Kind([what, ...this.lastErrors()].join('\n')), 'client-program')
    const { waiting } = this
    this.waiting = undefined
    waiting?.reject(this.broken)
    killTree(this.child.nodeChildProcess)
    return this.broken
  }

  /** Closes the input, and kills the program if it does not end. */
  close(): void {
    if (this.closed) return
    this.closed = true
    this.child.stdin.end()
    const timer = setTimeout(() => killTree(this.child.nodeChildProcess), END_MS)
    void this.child.finally(() => clearTimeout(timer))
  }

  private read(text: string): void {
    const lines = (this.unread + text).split('\n')
    this.unread = lines.pop()!
    if (this.unread.length > LONGEST_LINE) {
      this.unread = ''
      this.break(`printed a line of more than ${LONGEST_LINE} characters`)
    }
    for (const line of lines) if (line.trim() !== '') this.take(line)
  }

  private take(line: string): void {
    const message = parseMessage(line)
    const { waiting } = this
    if (message === undefined) {
      this.break(`printed ${quoteTruncated(line)}: expected one JSON object a line`)
      return
    }
    if (waiting === undefined) {
      if (!this.closed) this.break(`printed ${quoteTruncated(line)} when nothing was asked`)
      return
    }
    this.waiting = undefined
    waiting.resolve(message)
  }

  private ended(code: number | undefined, signal: string | undefined): void {
    if (this.closed && this.waiting === undefined) return
    const Kind = CANNOT_LOAD.test(this.errors) ? BrokenClient : ProgramExitedError
    this.break(`ended with ${signal ?? `exit code ${code}`}`, Kind)
  }

  private lastErrors(): readonly string[] {
    const lines = this.errors.split(/\r?\n/).filter((line) => line.trim() !== '')
    if (lines.length === 0) return ['  (it printed nothing on standard error)']
    return lines.slice(-QUOTED_LINES).map((line) => `  ${line}`)
  }
}

const parseMessage = (line: string): ProgramMessage | undefined => {
  try {
    const value: unknown = JSON.parse(line)
    return isRecord(value) ? (value as ProgramMessage) : undefined
  } catch {
    return undefined
  }
}

export const quoteTruncated = (text: string): string => JSON.stringify(truncate(text, QUOTED_LENGTH))
