/** Keeps what a node prints. The agent sends it at once, so nothing piles up on the host. */
import { StringDecoder } from 'node:string_decoder'
import { monotonicMs, wallTime } from '../../../base/clock.ts'

/** As an engine does, it drops the oldest lines of a node that prints more than this. */
const MAX_CHARACTERS = 32 * 2 ** 20
const LONGEST_LINE = 65_536

export interface OutputLine {
  readonly text: string
  readonly at: Date
  /** The same time on the cluster's clock. */
  readonly atMs: number
}

export class NodeOutput {
  lines: OutputLine[] = []
  /** False if nothing delivers the node's output. */
  isFollowed = true
  /** Why the rest of it is missing. */
  gap: string | undefined
  readonly listeners = new Set<(line: OutputLine) => void>()
  private readonly decoder = new StringDecoder()
  private unread = ''
  private characters = 0

  write(bytes: Buffer): void {
    const lines = (this.unread + this.decoder.write(bytes)).split('\n')
    this.unread = lines.pop()!.slice(0, LONGEST_LINE)
    for (const text of lines) this.add(text)
  }

  /** Ends a line that a process has left unfinished. */
  flush(): void {
    if (this.unread !== '') this.write(Buffer.from('\n'))
  }

  readLast(count: number, sinceMs = 0): readonly string[] {
    return this.lines.slice(-count).flatMap(({ text, atMs }) => (atMs >= sinceMs ? [text] : []))
  }

  /** All lines with their times, as in the log of a container. */
  format(): string {
    return this.lines.map(({ at, text }) => `${at.toISOString()} ${text}\n`).join('')
  }

  private add(text: string): void {
    const line = { text, at: wallTime(), atMs: monotonicMs() }
    this.lines.push(line)
    this.characters += weigh(line)
    if (this.characters > MAX_CHARACTERS)
      for (const dropped of this.lines.splice(0, this.lines.length >> 1)) this.characters -= weigh(dropped)
    for (const listener of this.listeners) listener(line)
  }
}

/** Even an empty line takes memory. */
const weigh = ({ text }: OutputLine): number => text.length + 64
