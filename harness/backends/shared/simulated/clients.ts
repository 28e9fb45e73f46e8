/**
 * Simulated clients, each with its own endpoint on the simulated network. A request to a node that is down is refused
 * when it arrives. A lost request gets no reply, so the operation times out.
 */

import { milliseconds } from '../../../base/clock.ts'
import { DefiniteError } from '../../../base/errors.ts'
import type { Messages, NodeConnection } from '../../../plugin/capabilities/messages.ts'
import type { Body, Message } from '../../../plugin/program.ts'
import type { Scheduler } from './scheduler.ts'

interface ClientsOptions {
  send(message: Message): void
  readonly scheduler: Pick<Scheduler, 'after' | 'notifyPromiseSettled'>
  /** Returns a new client name. The default is `c1`, `c2`, … */
  nameClient?(): string
}

interface PendingRequest {
  readonly resolve: (body: Body) => void
  readonly reject: (error: Error) => void
  /** Cancels the timeout. */
  readonly cancel: () => void
  readonly signal: AbortSignal
}

export class SimClients implements Messages {
  private readonly ends = new Map<string, ClientEndpoint>()
  private clients = 0
  private names = 0

  constructor(private readonly options: ClientsOptions) {}

  name(): string {
    return `client${++this.names}`
  }

  async open(node: string): Promise<NodeConnection> {
    const name = this.options.nameClient?.() ?? `c${++this.clients}`
    const end = new ClientEndpoint(name, node, this.options, () => this.ends.delete(name))
    this.ends.set(name, end)
    return end
  }

  /** Delivers a message to a client, which ignores late answers. */
  receive({ dest, body }: Message): void {
    const open = this.ends.get(dest)?.take(body.in_reply_to)
    if (open === undefined) return
    open.resolve(body)
    this.options.scheduler.notifyPromiseSettled()
  }

  /** Fails a client's request with "connection refused", because its node is down. */
  refused({ src, body }: Message): void {
    const open = this.ends.get(src)?.take(body.msg_id)
    if (open === undefined) return
    open.reject(new DefiniteError('connection refused'))
    this.options.scheduler.notifyPromiseSettled()
  }
}

/** A client's end of its connection to one node. */
class ClientEndpoint implements NodeConnection {
  private readonly open = new Map<number, PendingRequest>()
  /** Most requests share one signal, so each signal gets one listener, not one for each request. */
  private readonly signals = new Set<AbortSignal>()
  private requests = 0

  constructor(
    private readonly name: string,
    private readonly node: string,
    private readonly options: ClientsOptions,
    private readonly closed: () => void,
  ) {}

  request(body: Body, signal: AbortSignal, withinMs: number): Promise<Body> {
    if (signal.aborted) return Promise.reject(new DefiniteError('aborted before anything was sent'))
    if (!this.signals.has(signal)) {
      this.signals.add(signal)
      signal.addEventListener('abort', this.aborted)
    }
    const msg_id = ++this.requests
    return new Promise((resolve, reject) => {
      const late = (): void => this.take(msg_id)?.reject(new Error('no answer in time'))
      const cancel = this.options.scheduler.after(milliseconds(withinMs), late)
      this.open.set(msg_id, { resolve, reject, cancel, signal })
      this.options.send({ src: this.name, dest: this.node, body: { msg_id, ...body } })
    })
  }

  async close(): Promise<void> {
    this.closed()
    for (const signal of this.signals) signal.removeEventListener('abort', this.aborted)
    for (const id of [...this.open.keys()]) this.take(id)!.reject(new Error('the client was closed'))
  }

  /** Removes a pending request and cancels its timeout. Returns undefined if it is already settled. */
  take(id: number | undefined): PendingRequest | undefined {
    const open = id === undefined ? undefined : this.open.get(id)
    if (open === undefined) return undefined
    this.open.delete(id!)
    open.cancel()
    return open
  }

  private readonly aborted = (): void => {
    for (const [id, { signal }] of [...this.open])
      if (signal.aborted) this.take(id)!.reject(new Error('no answer in time'))
  }
}
