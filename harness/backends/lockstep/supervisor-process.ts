/** One process of the supervisor, as a channel of messages. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { type Message, MessageReader } from './protocol.ts'

export class SupervisorProcess {
  /** What it has printed, which is nothing if all is well. */
  errors = ''
  /** Resolves with a sentence about its end. */
  readonly closed: Promise<string>
  private readonly child: ChildProcessWithoutNullStreams

  constructor(executable: string, argv: readonly string[], onMessage: (message: Message) => void) {
    // In a process group of its own, it does not get the user's Ctrl-C, so the run can still end in order.
    this.child = spawn(executable, argv, { detached: true, env: {} })
    // A failed write means that the supervisor has ended, which `closed` reports.
    this.child.stdin.on('error', () => {})
    const reader = new MessageReader(onMessage)
    this.child.stdout.on('data', (bytes: Buffer) => reader.receive(bytes))
    this.child.stderr.setEncoding('utf8').on('data', (text) => (this.errors += text))
    this.child.on('error', ({ message }) => (this.errors += message))
    this.closed = new Promise((resolve) => {
      this.child.on('close', (code, signal) =>
        resolve(this.errors.trim() || `it ended with ${signal ?? `exit code ${code}`}`),
      )
    })
  }

  get pid(): number {
    return this.child.pid!
  }

  write(bytes: Buffer): void {
    this.child.stdin.write(bytes)
  }

  /** Lets it end when it next reads a command. */
  endInput(): void {
    this.child.stdin.end()
  }

  kill(): void {
    this.child.kill('SIGKILL')
  }
}
