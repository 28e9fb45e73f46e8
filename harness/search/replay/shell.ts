/** Connects the user's terminal to the shell of a stopped machine. */
import { text } from 'node:stream/consumers'
import { quote } from 'shlex'
import type { Qemu } from '../../backends/vm/qemu.ts'
import { messageOf } from '../../base/errors.ts'
import { writeUnguarded } from '../../base/output-guard.ts'

export interface ShellOptions {
  /** The command to run. Without one, the shell is interactive. */
  readonly command: string | undefined
  /** A port on loopback for QEMU's gdb stub. */
  readonly gdbPort: number | undefined
  /** Called when the machine has stopped, and when the shell has ended. */
  readonly onStop: () => void
  readonly onEnd: () => void
}

/** The guest script prints these markers before and after the shell's output. */
const BEGIN = '\u0001'
const END = '\u0004schism'

/** Ctrl-], the key that leaves the shell. */
const ESCAPE = '\u001d'

/** Returns the command for the guest shell. If none is given and there is no terminal, reads it from standard input. */
export const readCommand = async (given: string | undefined): Promise<string | undefined> =>
  given ?? (process.stdin.isTTY ? undefined : text(process.stdin))

export class MachineShell {
  hasStopped = false
  /** Undefined until the shell has ended. */
  exitCode: number | undefined
  readonly script: string
  private unwritten = ''

  constructor(private readonly options: ShellOptions) {
    const { rows = 24, columns = 80 } = process.stdout
    const shell =
      options.command === undefined
        ? `stty rows ${rows} cols ${columns}; TERM=xterm bash -i`
        : `stty -opost; bash -c ${quote(options.command)} </dev/null 2>&1 | cat`
    this.script = `set -o pipefail; printf '${BEGIN}'; ${shell}; printf '${END}%03d' $?`
  }

  attach(qemu: Qemu): void {
    qemu.shell.setEncoding('latin1').on('data', (piece: string) => {
      if (this.hasStopped) this.print(piece)
      else if (piece.includes(BEGIN)) {
        this.open(qemu)
        this.print(piece.slice(piece.indexOf(BEGIN) + 1))
      }
    })
  }

  private open(qemu: Qemu): void {
    const { command, gdbPort, onStop } = this.options
    this.hasStopped = true
    onStop()
    if (gdbPort !== undefined)
      void qemu
        .execute('human-monitor-command', { 'command-line': `gdbserver tcp:127.0.0.1:${gdbPort}` })
        .catch(messageOf)
        .then((answer) => console.error(`QEMU: ${String(answer).trim()}`))
    if (command !== undefined) return
    process.stdin.setRawMode(true).pipe(qemu.shell)
    // Handle the escape key on the host, so that it works even if a debugger has halted the machine.
    process.stdin.on('data', (keys) => keys.includes(ESCAPE) && this.options.onEnd())
    qemu.shell.on('close', () => process.stdin.setRawMode(false).pause())
  }

  /** Prints the shell's output, but holds back a suffix that could be the start of the end marker. */
  private print(piece: string): void {
    const all = this.unwritten + piece
    const tail = all.slice(Math.max(0, all.lastIndexOf(END[0]!)))
    this.unwritten = END.startsWith(tail.slice(0, END.length)) ? tail : ''
    // Bypass the output guard: programs in the shell need their escape sequences to reach the terminal.
    const output = all.slice(0, all.length - this.unwritten.length)
    writeUnguarded(process.stdout, Buffer.from(output, 'latin1'))
    if (this.unwritten.length < END.length + 3) return
    this.exitCode = Number.parseInt(this.unwritten.slice(END.length), 10)
    this.options.onEnd()
  }
}
