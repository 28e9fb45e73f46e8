/**
 * Runs a reference system as a Maelstrom node. Each node hosts one of the system's servers, and its share of the other
 * members, such as a master. It serves a request by passing it to the system's own client. Messages of members and of
 * these clients travel between nodes with their real sender and receiver in the fields `_from` and `_to`.
 */
import { randomInt, randomUUID } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Call, Key } from '../../../checkers/core/history/history.ts'
import { monotonicMs, realClock, wallTime } from '../../base/clock.ts'
import { DefiniteError, messageOf, Refused, UsageError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import type { Client, OpenClient } from '../../plugin/client.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { DataType } from '../../plugin/data-types.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import type { OptionValues } from '../../plugin/options.ts'
import type { Body, Message, Program, World } from '../../plugin/program.ts'
import type { System } from '../../plugin/system.ts'
import { JournaledStorage } from '../shared/node/journal.ts'
import { refusal } from '../shared/node/message-errors.ts'
import { createSdkAssertions } from '../shared/node/sdk-writer.ts'
import { SimClients } from '../shared/simulated/clients.ts'
import { SimDisk } from '../shared/simulated/disk.ts'

/** Maelstrom's workload → the data type that serves it. */
export const maelstromTypes: Readonly<Record<string, DataType>> = {
  'lin-kv': 'register',
  'g-set': 'set',
  'txn-list-append': 'list-append',
  'txn-rw-register': 'rw-register',
}

interface ReferenceNodeOptions {
  readonly system: System
  readonly options: OptionValues
  readonly dataType: DataType
  /** If undefined, data stays in memory. That is enough for Maelstrom, which never kills nodes. */
  readonly folder: string | undefined
  print(message: Message): void
}

const TIMEOUT_MS = 2000

/** The timers do not keep the process alive after its input has ended. */
const after = (ms: number, callback: () => void): (() => void) => {
  const timer = setTimeout(callback, Math.ceil(ms)).unref()
  return () => clearTimeout(timer)
}

export class ReferenceNode {
  private self = ''
  private members: readonly ClusterNode[] = []
  private readonly programs = new Map<string, Program>()
  private readonly idle: Client[] = []
  private readonly ends = new SimClients({
    scheduler: { after: realClock().after, notifyPromiseSettled: () => {} },
    nameClient: () => `${randomUUID().slice(0, 13)}@${this.self}`,
    send: (message) => this.send(message),
  })

  constructor(private readonly settings: ReferenceNodeOptions) {}

  /** @throws UsageError if the system cannot run on that many nodes */
  receive(message: Message): void {
    const { _from, _to, ...body } = message.body
    const reply = (answer: Body): void =>
      this.settings.print({
        src: this.self,
        dest: message.src,
        body: { in_reply_to: body.msg_id!, ...answer },
      })
    if (_to !== undefined) this.deliver({ src: _from as string, dest: _to as string, body })
    else if (body.type !== 'init') void this.answer(message).then(reply)
    else {
      this.start(body.node_id as string, body.node_ids as readonly string[])
      reply({ type: 'init_ok' })
    }
  }

  private start(self: string, nodes: readonly string[]): void {
    const { system, options } = this.settings
    if (!system.sizes.allowed.includes(nodes.length))
      throw new UsageError(`${nodes.length} nodes: expected ${system.sizes.allowed.join(' or ')}`)
    this.self = self
    const members = system.members(nodes.length)
    const serversFirst = members.toSorted((a, b) => Number(b.serves) - Number(a.serves))
    this.members = members.map((member) => {
      const address = nodes[serversFirst.indexOf(member) % nodes.length]!
      return { ...member, address, endpoint: (port) => ({ host: address, port }) }
    })
    for (const member of this.members.filter(({ address }) => address === self))
      this.programs.set(member.name, system.program!(member, this.members, options)(this.createWorld(member.name)))
  }

  private createWorld(self: string): World {
    const folder = this.settings.folder && join(this.settings.folder, self)
    if (folder) mkdirSync(folder, { recursive: true })
    return {
      self,
      after,
      steady: monotonicMs,
      assert: createSdkAssertions(),
      nodes: this.members.map(({ name }) => name),
      storage: folder ? new JournaledStorage(folder) : new SimDisk().storage(setImmediate),
      send: (dest, body) => this.send({ src: self, dest, body }),
      now: () => wallTime().getTime(),
      random: random(randomInt(2 ** 31)).float,
      log: (line) => console.error(`${self}: ${line}`),
    }
  }

  private send(message: Message): void {
    const { src, dest, body } = message
    const node = dest.split('@')[1] ?? this.members.find(({ name }) => name === dest)!.address
    if (node === this.self) setImmediate(() => this.deliver(message))
    else this.settings.print({ src: this.self, dest: node, body: { _from: src, _to: dest, ...body } })
  }

  private deliver(message: Message): void {
    const receiver = this.programs.get(message.dest) ?? this.ends
    receiver.receive(message)
  }

  private async answer(request: Message): Promise<Body> {
    const { type, key, from, to, txn, element, value } = request.body
    const argument = { read: null, write: value, cas: [from, to], txn, add: element }[type]
    if (argument === undefined) return refusal(request, 'not-supported', `unknown type ${type}`)
    const missing = refusal(request, 'key-does-not-exist', 'key does not exist')
    const call: Call = { f: type, key: key as Key, value: argument }
    const client = this.idle.pop() ?? (await this.openClient())
    try {
      const result = await client.invoke(call, AbortSignal.timeout(TIMEOUT_MS))
      this.idle.push(client)
      if (type === 'read') return result === null ? missing : { type: 'read_ok', value: result }
      return type === 'txn' ? { type: 'txn_ok', txn: result } : { type: `${type}_ok` }
    } catch (error) {
      if (error instanceof Refused) {
        this.idle.push(client)
        return (error.value as unknown[])[2] === null
          ? missing
          : refusal(request, 'precondition-failed', 'the value differs')
      }
      await client.close()
      return refusal(request, error instanceof DefiniteError ? 'abort' : 'crash', messageOf(error))
    }
  }

  private openClient(): Promise<Client> {
    const { system, dataType, options } = this.settings
    const servers = this.members.filter(({ serves }) => serves)
    const cluster: Cluster = {
      nodes: this.members,
      messages: { name: randomUUID, open: (node) => this.ends.open(node) },
      uptimeMs: monotonicMs,
      sleep: (ms) => new Promise((resolve) => after(ms, resolve)),
      exec: () => Promise.reject(new Error('a node runs no commands')),
      primaries: async () => [],
    }
    const node = servers.find(({ address }) => address === this.self) ?? servers[0]!
    return (system.clients[dataType] as OpenClient)({
      cluster,
      node,
      options,
      timeoutMs: TIMEOUT_MS,
    })
  }
}
