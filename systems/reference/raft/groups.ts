/**
 * Several Raft groups on one node, each with its own leader, log and state machine, like the tablets of a Spanner
 * server (Corbett and others, "Spanner", 2012, section 2.1). Each group gets its own `World`, which tags its messages
 * and files with the group's name.
 */
import type { Invariants, Message, Storage, World } from '../../../harness/index.ts'
import type { StateMachine } from '../shared/logged-machine.ts'
import type { LeadershipListener, RaftOptions } from './interfaces.ts'
import { RaftNode } from './node.ts'

export interface Group<Command, Result> {
  readonly name: string
  /** The nodes that hold replicas, in the same order on every node. The first one bootstraps the group. */
  readonly nodes: readonly string[]
  readonly machine: StateMachine<Command, Result>
  readonly listener?: LeadershipListener
}

export class Groups<Command, Result> {
  private readonly replicas = new Map<string, RaftNode<Command, Result>>()

  constructor(
    private readonly world: World,
    private readonly options: RaftOptions,
  ) {}

  /** Starts this node's replica of a group. */
  start({ name, nodes, machine, listener }: Group<Command, Result>): RaftNode<Command, Result> {
    const world = createGroupWorld(this.world, name, nodes)
    const replica = new RaftNode(world, machine, this.options, listener)
    this.replicas.set(name, replica)
    return replica
  }

  /** Passes a message to the Raft group that it names. Returns false if it names no group. */
  receive(message: Message): boolean {
    const { group } = message.body
    if (typeof group !== 'string') return false
    this.replicas.get(group)?.receive(message)
    return true
  }
}

const createGroupWorld = (world: World, group: string, nodes: readonly string[]): World => ({
  ...world,
  nodes,
  storage: createGroupStorage(world.storage, group),
  assert: {
    ...world.assert,
    cluster: createGroupInvariants(world.assert.cluster, group),
    node: createGroupInvariants(world.assert.node, group),
  },
  send: (dest, body) => world.send(dest, { group, ...body }),
  log: (line) => world.log(`${group}: ${line}`),
})

const createGroupInvariants = (all: Invariants, group: string): Invariants => ({
  unique: (message, key, value) => all.unique(message, `${group}/${key}`, value),
  raise: (message, key, value) => all.raise(message, `${group}/${key}`, value),
  atLeast: (message, key, value) => all.atLeast(message, `${group}/${key}`, value),
  exclusive: (message, key, holder, ms) => all.exclusive(message, `${group}/${key}`, holder, ms),
})

const createGroupStorage = (storage: Storage, group: string): Storage => ({
  get: (name) => storage.get(`${group}/${name}`),
  put: (name, value) => storage.put(`${group}/${name}`, value),
  entries: (log) => storage.entries(`${group}/${log}`),
  append: (log, record) => storage.append(`${group}/${log}`, record),
  truncate: (log, length) => storage.truncate(`${group}/${log}`, length),
  sync: (then) => storage.sync(then),
})
