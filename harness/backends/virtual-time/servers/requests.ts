/** Records the requests between jails, and sets traps for them (`supervisor/network/traps.c`). */

import { omitUndefined } from '../../../../results/defined.ts'
import { type Clock, milliseconds, sleep } from '../../../base/clock.ts'
import { findSecretInWords } from '../../../base/secrets.ts'
import {
  type CutMessage,
  type Departure,
  MESSAGE_PLACES,
  type Requests,
  type RequestTrap,
  type SentRequest,
  SLICINGS,
  type Slicing,
} from '../../../plugin/capabilities/requests.ts'
import { CLIENTS, type Link } from '../../../plugin/capabilities/traffic.ts'
import type { World } from '../environment.ts'
import type { EventFields } from '../protocol.ts'
import { createLookups } from './lookups.ts'
import { isReadRequest } from './reads.ts'
import { nameRequest } from './request-names.ts'
import { WholeNames } from './whole-names.ts'

/** In the order of `supervisor/network/network.h`. */
const ACTIONS: readonly RequestTrap['action'][] = ['pass', 'lose', 'hold']
/** In the order of `supervisor/network/changes.c`. */
const ENDINGS = [undefined, 'close', 'silence']
const NOTHING = Buffer.alloc(0)
/** The waits for the further packets of a message. A sender that first expects an answer never sends them. */
const GATHER_MS = [2, 8, 40]

/** The first byte of a record of TLS. */
const TLS = { handshake: 22, data: 23 }

/** @param start the first bytes of a request. Those for PostgreSQL are the type and the length of a message */
const findProtocol = (start: Buffer, isToOutside: boolean): SentRequest['protocol'] => {
  if (isToOutside && start[0] === TLS.data) return 'https'
  const text = start.toString('latin1')
  if (/^(GET|HEAD|POST|PUT|PATCH|DELETE) \//.test(text)) return 'http'
  // In a packet for MySQL, the length comes first, and the fifth byte is a small number.
  return /^[QPB]\0\0../s.test(text) && start.readUInt32BE(1) > 4 ? 'postgres' : undefined
}

/**
 * Words go into plans and reports. A plan needs only the first ones of its request, so this drops all from the first
 * secret on.
 */
const withoutSecrets = (words: string): string => words.slice(0, findSecretInWords(words)).trimEnd()

export class SupervisedRequests implements Requests {
  readonly lookups: Requests['lookups']
  private lastId = 0
  private readonly owned = new Map<string, number>()
  private sliced: readonly { readonly from: number; readonly to: number }[] = []
  private laterSlicing: Slicing | undefined
  private readonly waiting = new Map<number, (hit: readonly [SentRequest, Buffer]) => void>()

  /** @param names the jails in the order of their indexes, including `clients` */
  constructor(
    private readonly world: Pick<World, 'supervisor' | 'record'> & { readonly clock: Clock },
    private readonly names: readonly string[],
  ) {
    const { supervisor, clock, record } = world
    this.lookups = createLookups(world, names)
    const describe = (
      { from, to, words, start }: Omit<EventFields<'request'>, 'number' | 'connection'>,
      isToOutside: boolean,
    ): SentRequest => ({
      from: names[from]!,
      to: names[to]!,
      words: withoutSecrets(words),
      ...omitUndefined({ protocol: findProtocol(start, isToOutside) }),
    })
    supervisor.listen('trapped', ({ id, packet, ...request }, time) => {
      const sent = describe(request, names[request.to] === CLIENTS)
      const named = { ...sent, name: nameRequest(request.start, sent.words, sent.protocol) }
      record?.({ type: 'trap', request: named }, time)
      clock.after(time - clock.now(), () => this.waiting.get(id)?.([named, packet]))
    })
    if (record === undefined) return
    supervisor.send('record_requests', {})
    // Most requests repeat an earlier kind.
    const knownNames = new Map<string, string>()
    const wholeNames = new WholeNames()
    const preparedReads: Set<string>[] = []
    // Outside hosts live with the clients, but a node may also send something on a connection that a client has opened.
    const leadsOutside: boolean[] = []
    supervisor.listen('request', ({ number, connection, ...request }, time) => {
      preparedReads[connection] ??= new Set()
      const isRead = isReadRequest(request.start, preparedReads[connection])
      leadsOutside[connection] ??= names[request.to] === CLIENTS && request.start[0] === TLS.handshake
      const words = wholeNames.complete(`${request.from} ${request.to}`, request.start, request.words)
      const sent = describe({ ...request, words }, leadsOutside[connection])
      const kind = `${sent.protocol} ${sent.words}`
      const name = knownNames.getOrInsertComputed(kind, () => nameRequest(request.start, sent.words, sent.protocol))
      record({ type: 'request', number, ...sent, name, isRead }, time)
    })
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
      action: ACTIONS.indexOf(typeof trap.action === 'string' ? trap.action : 'hold'),
    })
    const [request, packet] = await new Promise<readonly [SentRequest, Buffer] | []>((resolve) => {
      const cancel = clock.after(milliseconds(waitMs), () => resolve([]))
      this.waiting.set(id, (sent) => {
        cancel()
        resolve(sent)
      })
    })
    this.waiting.delete(id)
    if (request === undefined) await this.release(owner)
    else if (typeof trap.action === 'function') {
      const { forward = NOTHING, reply = NOTHING, ending } = trap.action(packet!, request)
      supervisor.send('change_packet', { id, forward, reply, ending: ENDINGS.indexOf(ending) })
    }
    return request
  }

  async cut(owner: string, { place, by, pauseMs }: Departure): Promise<CutMessage | undefined> {
    const { supervisor, clock } = this.world
    const id = this.owned.get(owner) ?? -1
    const pause = Math.round(milliseconds(pauseMs))
    const question = { id, place: MESSAGE_PLACES.indexOf(place), resets: by === 'reset', pause }
    for (const ms of GATHER_MS) {
      await sleep(clock, milliseconds(ms))
      const mayWait = ms !== GATHER_MS.at(-1)
      const { isEarly, kept, head, size } = await supervisor.ask('cut_message', { ...question, mayWait })
      if (size > 0) return { kept, size, ...(head > 0 && { head }) }
      if (!isEarly) break
    }
    return undefined
  }

  async slice(links: readonly Link[], slicing: Slicing, afterwards?: Slicing): Promise<void> {
    this.setSlicing(undefined, false)
    this.sliced = links.map(({ from, to }) => ({ from: this.names.indexOf(from), to: this.names.indexOf(to) }))
    this.laterSlicing = afterwards
    this.setSlicing(slicing, false)
  }

  async stopSlicing(): Promise<void> {
    this.setSlicing(this.laterSlicing, true)
  }

  private setSlicing(way: Slicing | undefined, isQuick: boolean): void {
    const slicing = way === undefined ? 0 : 1 + SLICINGS.indexOf(way)
    for (const link of this.sliced) this.world.supervisor.send('slice_link', { ...link, slicing, isQuick })
  }

  async listSliced(): Promise<readonly Link[]> {
    const counts = await Promise.all(this.sliced.map((link) => this.world.supervisor.ask('count_sliced', link)))
    const met = this.sliced.filter((_, nth) => counts[nth]!.count > 0)
    return met.map(({ from, to }) => ({ from: this.names[from]!, to: this.names[to]! }))
  }

  async waitsInSilence(node: string): Promise<boolean> {
    return (await this.world.supervisor.ask('count_silenced', { node: this.names.indexOf(node) })).count > 0
  }

  async release(owner: string): Promise<void> {
    const id = this.owned.get(owner)
    this.owned.delete(owner)
    if (id !== undefined) this.world.supervisor.send('clear_trap', { id })
  }
}
