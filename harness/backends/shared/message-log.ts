/**
 * Records the messages between nodes and the events within them. The format is in `results/report/message-lines.ts`.
 */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { formatSeconds, truncate } from '../../../checkers/shared/format.ts'
import { MESSAGE_LOG } from '../../../results/report/message-lines.ts'
import type { Clock } from '../../base/clock.ts'
import type { Message } from '../../plugin/program.ts'

const MAX_LOG_BYTES = 200e6
const LINE_CHARACTERS = 2000
/** Lines are kept in buffers of this size, which need a fraction of the memory of strings. */
const CHUNK_CHARACTERS = 2 ** 16

/** @param at ns since the run began */
export const formatMessageLine = (at: number, text: string): string =>
  `${formatSeconds(at, 6)} ${truncate(text, LINE_CHARACTERS).replaceAll('\n', ' ')}\n`

export class MessageLog {
  private readonly chunks: Buffer[] = []
  private open = ''

  constructor(private readonly clock: Pick<Clock, 'now'>) {}

  /** Logs a delivered message with its latency. @param sentAt the send time, in ns */
  addDelivered(message: Message, sentAt: number): void {
    this.addMessage(message, '->', `${((this.clock.now() - sentAt) / 1e6).toFixed(1)} ms`)
  }

  addLost(message: Message, reason: string): void {
    this.addMessage(message, '-x', reason)
  }

  /** Logs an event on a node. @param text a description whose first word is the kind of event, such as `disk` */
  addEvent(node: string, text: string): void {
    this.add(`${node} : ${text}`)
  }

  async save(folder: string): Promise<void> {
    const end = this.isFull ? this.format('schism : note the log is full and ends here') : this.open
    await writeFile(join(folder, MESSAGE_LOG), [...this.chunks, end])
  }

  private get isFull(): boolean {
    return this.chunks.length * CHUNK_CHARACTERS > MAX_LOG_BYTES
  }

  private addMessage({ src, dest, body }: Message, arrow: string, fate: string): void {
    if (this.isFull) return
    const { type, ...fields } = body
    this.add(`${src} ${arrow} ${dest} (${fate}) ${type} ${JSON.stringify(fields)}`)
  }

  private add(text: string): void {
    if (this.isFull) return
    this.open += this.format(text)
    if (this.open.length < CHUNK_CHARACTERS) return
    this.chunks.push(Buffer.from(this.open))
    this.open = ''
  }

  private format(text: string): string {
    return formatMessageLine(this.clock.now(), text)
  }
}
