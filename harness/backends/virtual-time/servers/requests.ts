/** Records the requests between jails, and sets traps for them (`supervisor/network/traps.c`). */

import { type Clock, milliseconds } from '../../../base/clock.ts'
import { isPartOfSecret } from '../../../base/secrets.ts'
import type { Requests, RequestTrap, SentRequest } from '../../../plugin/capabilities/requests.ts'
import type { World } from '../environment.ts'

/** In the order of `supervisor/network/network.h`. */
const ACTIONS: readonly RequestTrap['action'][] = ['pass', 'lose', 'hold']

/**
 * Words go into plans and reports. A plan needs only the first ones of its request, so this drops all from the first
 * secret on.
 */
const withoutSecrets = (words: string): string => {
  const all = words.split(' ')
  const first = all.findIndex(isPartOfSecret)
  return first === -1 ? words : all.slice(0, first).join(' ')
}

export class SupervisedRequests implements Requests {
  private lastId = 0
  private readonly owned = new Map<string, number>()
  private readonly waiting = new Map<number, (request: SentRequest) => void>()

  /** @param names the jails in the order of their indexes, including `clients` */
  constructor(
    private readonly world: Pick<World, 'supervisor' | 'record'> & { readonly clock: Clock },
    private readonly names: readonly string[],
  ) {
    const { supervisor, clock, record } = world
    const describe = (from: number, to: number, words: string): SentRequest => ({
      from: names[from]!,
      to: names[to]!,
      words: withoutSecrets(words),
    })
    supervisor.listen('trapped', ({ id, from, to, words }, time) =>
      clock.after(time - clock.now(), () => this.waiting.get(id)?.(describe(from, to, words))),
    )
    if (record === undefined) return
    supervisor.send('record_requests', {})
    supervisor.listen('request', ({ number, from, to, words }, time) =>
      record({ type: 'request', number, ...describe(from, to, words) }, time),
    )
    supervisor.listen('answer', ({ number, words }, time) =>
      record({ type: 'answer', number, words: withoutSecrets(words) }, time),
    )
  }

  async trap(owner: string, trap: RequestTrap, waitMs: number): Promise<SentRequest | undefined> {
    const { supervisor, clock } = this.world
    const list = (some: readonly string[]) => Buffer.from(some.map((one) => this.names.indexOf(one)))
    void this.release(owner)
    const id = ++this.lastId
    this.owned.set(owner, id)
    supervisor.send('set_trap', {
      id,
      from: list(trap.from),
      to: list(trap.to),
      prefix: trap.prefix,
      nth: trap.nth,
      isForAnswer: trap.part === 'answer',
      action: ACTIONS.indexOf(trap.action),
    })
    const request = await new Promise<SentRequest | undefined>((resolve) => {
      const cancel = clock.after(milliseconds(waitMs), () => resolve(undefined))
      this.waiting.set(id, (sent) => {
        cancel()
        resolve(sent)
      })
    })
    this.waiting.delete(id)
    if (request === undefined) await this.release(owner)
    return request
  }

  async release(owner: string): Promise<void> {
    const id = this.owned.get(owner)
    this.owned.delete(owner)
    if (id !== undefined) this.world.supervisor.send('clear_trap', { id })
  }
}
