/**
 * A connection to an engine through the user's own `ssh` program, as `docker` makes it. So the user's configuration,
 * keys and known hosts apply. Each connection is one process.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { processGroupOptions } from '../../../../base/platform.ts'
import type { SshEndpoint } from './endpoint.ts'

/** A run opens dozens of connections, so ssh must never prompt. It gives up on a silent server after 30 s. */
const OPTIONS = ['BatchMode=yes', 'ConnectTimeout=30', 'ServerAliveInterval=10']

/** `ssh` has ended with an error. The message is the end of its error output. */
export class SshFailure extends Error {
  /** This code makes callers treat the failure like any other broken connection. */
  readonly code = 'ECONNRESET'

  constructor(
    message: string,
    /** 255 is an error of `ssh` itself; other codes are those of the command on the server. */
    readonly exitCode: number | null,
  ) {
    super(message)
  }
}

/** Implements the part of the socket interface that Node's HTTP client uses. */
export class SshStream extends Duplex {
  private readonly child: ChildProcessWithoutNullStreams
  private errorOutput = ''

  constructor({ destination, command }: Pick<SshEndpoint, 'destination' | 'command'>) {
    super({ allowHalfOpen: false })
    const options = OPTIONS.flatMap((option) => ['-o', option])
    // Start ssh in its own process group, so that it survives Ctrl-C: the run still needs the engine to heal and clean
    // up.
    this.child = spawn('ssh', [...options, '-T', ...destination, ...command], processGroupOptions)
    const { stdin, stdout, stderr } = this.child
    this.child.on('error', (error) => this.destroy(error))
    // Ignore write errors. They only mean that ssh has exited, which the exit handler reports in more detail.
    stdin.on('error', () => {})
    stdout.on('data', (chunk) => this.push(chunk) || stdout.pause())
    stderr.setEncoding('utf8').on('data', (text) => {
      this.errorOutput = (this.errorOutput + text).slice(-1000)
    })
    // Close stderr soon after the exit. A ProxyCommand or ControlPersist process may hold it open, which would delay
    // 'close'.
    this.child.on('exit', (code) => {
      const timer = setTimeout(() => stderr.destroy(), 500)
      stderr.on('close', () => clearTimeout(timer))
      if (stderr.destroyed) clearTimeout(timer)
      this.child.on('close', () => this.finish(code))
    })
  }

  private finish(code: number | null): void {
    const lines = this.errorOutput.trim().split(/\s*\n\s*/)
    if (code === 0) this.push(null)
    else this.destroy(new SshFailure(lines.slice(-2).join('; ') || 'ssh has ended', code))
  }

  override _read(): void {
    this.child.stdout.resume()
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.child.stdin.write(chunk, () => done())
  }

  override _final(done: () => void): void {
    this.child.stdin.end(() => done())
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    for (const pipe of this.child.stdio) pipe?.destroy()
    this.child.kill()
    done(error)
  }

  private handles() {
    return [this.child, ...(this.child.stdio.slice(0, 3) as Socket[])]
  }

  ref(): this {
    for (const handle of this.handles()) handle.ref()
    return this
  }

  unref(): this {
    for (const handle of this.handles()) handle.unref()
    return this
  }

  /** Does nothing: idle SSH connections stay open, because a new login is expensive. */
  setTimeout(): this {
    return this
  }

  /** Does nothing: `ssh` sends its own keep-alive messages. */
  setKeepAlive(): this {
    return this
  }

  /** Does nothing: the TCP socket belongs to `ssh`. */
  setNoDelay(): this {
    return this
  }
}
