/**
 * Counts the messages that arrive between the nodes of a program. `run/leader-inference.ts` finds the leader in these
 * counts.
 */
import { milliseconds } from '../../../base/clock.ts'
import type { Link } from '../../../plugin/capabilities/traffic.ts'
import type { Message } from '../../../plugin/program.ts'
import type { LinkUse } from '../../cluster.ts'

/** A message that follows a receipt sooner than this probably answers it. */
const PROMPT_NS = milliseconds(5)

export class LinkCounter {
  private readonly links = new Map<string, LinkUse>()
  private readonly lastReceipts = new Map<string, number>()
  /** For each message under way between two nodes, whether it was unprompted. */
  private readonly underWay = new WeakMap<Message, boolean>()

  noteSending(message: Message, now: number): void {
    this.underWay.set(message, now - (this.lastReceipts.get(message.src) ?? 0) > PROMPT_NS)
  }

  noteReceipt(message: Message, now: number): void {
    const { src: from, dest: to } = message
    this.lastReceipts.set(to, now)
    const isUnprompted = this.underWay.get(message)
    if (isUnprompted === undefined) return
    const { messages, unprompted } = this.read({ from, to })
    this.links.set(`${from} ${to}`, {
      messages: messages + 1,
      unprompted: unprompted + Number(isUnprompted),
    })
  }

  read({ from, to }: Link): LinkUse {
    return this.links.get(`${from} ${to}`) ?? { messages: 0, unprompted: 0 }
  }
}
