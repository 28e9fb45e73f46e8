/** Helpers for a node's replies to clients. */
import { type Body, type ErrorName, type Message, refusal, type World } from '../../../harness/index.ts'
import type { Result } from './store.ts'

export const reply = ({ send }: World, { src, body }: Message, answer: Body): void =>
  send(src, body.msg_id === undefined ? answer : { in_reply_to: body.msg_id, ...answer })

export const replyResult = (world: World, message: Message, { value, swapped }: Result): void =>
  reply(world, message, swapped === undefined ? { type: 'request_ok', value } : { type: 'request_ok', value, swapped })

export const refuse = (world: World, message: Message, error: ErrorName, text: string): void =>
  world.send(message.src, refusal(message, error, text))

/** Refuses a request, and names the leader if it is known. */
export const redirect = (world: World, message: Message, leader: string | null | undefined): void => {
  const hint = typeof leader === 'string' && leader !== world.self ? { leader } : {}
  const body = refusal(message, 'temporarily-unavailable', 'another node serves this')
  world.send(message.src, { ...hint, ...body })
}

/** Tells a client that the outcome of its request is unknown. */
export const replyUnknown = (world: World, message: Message): void =>
  refuse(world, message, 'timeout', 'the outcome is unknown here')

/** Clients that wait for the result of a log entry, by log index. */
export class WaitingClients {
  private readonly requests = new Map<number, Message>()

  constructor(private readonly world: World) {}

  add(index: number, request: Message): void {
    this.requests.set(index, request)
  }

  /** Sends an entry's result to its client, if that client is waiting at this node. */
  answer(index: number, result: Result | undefined): void {
    const request = this.requests.get(index)
    this.requests.delete(index)
    if (request !== undefined && result !== undefined) replyResult(this.world, request, result)
  }

  /** Tells all waiting clients that their outcome is unknown. */
  giveUp(): void {
    for (const request of this.requests.values()) replyUnknown(this.world, request)
    this.requests.clear()
  }

  /** Drops all waiting clients without a reply; they time out and retry. */
  clear(): void {
    this.requests.clear()
  }
}
