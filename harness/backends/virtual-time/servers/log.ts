/** The output of a node across restarts, with the virtual time of each line. */
import { StringDecoder } from 'node:string_decoder'
import type { Clock } from '../../../base/clock.ts'

/** Older lines are dropped beyond this many characters, so that a node cannot fill schism's memory. */
const MAX_SIZE = 2 ** 25

export class NodeLog {
  /** How many lines the node has printed, including dropped ones. */
  count = 0
  private lines: { readonly ns: number; readonly text: string }[] = []
  private size = 0
  private readonly decoders = { 1: new StringDecoder(), 2: new StringDecoder() }
  private readonly unfinished = { 1: '', 2: '' }

  constructor(
    private readonly clock: Clock,
    private readonly onLine: (text: string) => void = () => {},
  ) {}

  add(fd: 1 | 2, bytes: Buffer): void {
    const lines = (this.unfinished[fd] + this.decoders[fd].write(bytes)).split('\n')
    this.unfinished[fd] = lines.pop()!.slice(0, MAX_SIZE)
    for (const text of lines) this.addLine(text)
  }

  /** Ends the lines that an ended process has left unfinished. */
  finishLines(): void {
    for (const fd of [1, 2] as const) if (this.unfinished[fd] !== '') this.add(fd, Buffer.from('\n'))
  }

  readLast(count: number): readonly string[] {
    return this.lines.slice(Math.max(0, this.lines.length - count)).map(({ text }) => text)
  }

  /** Formats all lines as a container engine does. */
  format(startDate: Date): string {
    const formatTime = (ns: number): string =>
      new Date(startDate.getTime() + Math.floor(ns / 1e6))
        .toISOString()
        .replace('Z', `${String(ns % 1e6).padStart(6, '0')}Z`)
    return this.lines.map(({ ns, text }) => `${formatTime(ns)} ${text}\n`).join('')
  }

  private addLine(text: string): void {
    this.lines.push({ ns: this.clock.now(), text })
    this.count++
    this.size += text.length + 1
    if (this.size > 2 * MAX_SIZE) {
      this.lines = this.lines.slice(this.lines.length / 2)
      this.size = this.lines.reduce((sum, line) => sum + line.text.length + 1, 0)
    }
    this.onLine(text)
  }
}
