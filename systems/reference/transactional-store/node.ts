/**
 * A node of the store: coordinates the transactions of its clients, and serves shards. Without replication each node
 * has one shard on its own disk. With Raft each shard is a group of all nodes, and its leader serves it.
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { Groups } from '../raft/groups.ts'
import { reply } from '../shared/replies.ts'
import { randomRequestId } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { ClientCoordinator } from './client-coordinator.ts'
import type { Command, Result } from './commands.ts'
import type { ConcurrencyControl } from './controls/concurrency-control.ts'
import { isFirstCommitter, MultiversionControl } from './controls/multiversion.ts'
import { isSerializable, OptimisticControl } from './controls/optimistic.ts'
import { TwoPhaseLocking } from './controls/two-phase-locking.ts'
import { ShardMachine } from './machine.ts'
import { chooseControl, type StoreOptions } from './options.ts'
import { getHomeShard } from './placement.ts'
import { Shard } from './shard.ts'
import { ShardClient } from './shard-client.ts'
import { type ShardLog, UnreplicatedLog } from './unreplicated.ts'

/** How many versions of a key are kept for snapshots. */
const KEPT_VERSIONS = 32

const validations = {
  // Two-phase locking needs no validation, because the locks already rule out conflicts.
  'two-phase-locking': () => true,
  optimistic: isSerializable,
  multiversion: isFirstCommitter,
}

export class StoreNode implements Program {
  private readonly shardClient: ShardClient
  private readonly coordinator: ClientCoordinator
  private readonly groups: Groups<Command, Result>
  private readonly shards: ReadonlyMap<string, Shard>
  private readonly isMultiversion: boolean
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(
    private readonly world: World,
    private readonly options: StoreOptions,
  ) {
    const { nodes, self } = world
    const { bug, replication, snapshotAfter, electionMs } = options
    const control = chooseControl(options)
    const isReplicated = replication === 'raft'
    this.isMultiversion = control === 'multiversion'
    this.groups = new Groups(world, { bug: 'none', snapshotAfter, electionMs })
    const replicas = nodes.map((name) => [name, isReplicated ? nodes : [name]] as const)
    this.shardClient = new ShardClient(world, new Map(replicas))
    const own = isReplicated ? nodes : [self]
    this.shards = new Map(own.map((name) => [name, this.openShard(name)]))
    const clock = this.isMultiversion ? nodes[0] : undefined
    this.coordinator = new ClientCoordinator({
      world,
      shards: this.shardClient,
      has: this.has,
      clock,
    })
    world.log(`${control}, ${replication}, ${bug}`)
  }

  receive(message: Message): void {
    const { type, shard, transaction } = message.body
    if (this.groups.receive(message)) return
    if (type === 'ask') this.shards.get(shard as string)?.receive(message)
    else if (type === 'release') this.shards.get(shard as string)?.release(transaction as string)
    else if (type === 'answer' || type === 'redirect') this.shardClient.receive(message)
    else if (type === 'wound') this.coordinator.wound(transaction as string)
    else if (type === 'status') {
      const serves = [...this.shards].flatMap(([name, { isServed }]) => (isServed ? [name] : []))
      // The node that serves the first shard, the timestamp oracle, counts as the primary.
      const leads = serves.includes(this.world.nodes[0]!)
      reply(this.world, message, { type: 'status_ok', leads, serves })
    } else this.coordinator.receive(message)
  }

  private openShard(name: string): Shard {
    const { world, options, shardClient: shards } = this
    const machine = new ShardMachine({
      has: this.has,
      validate: validations[chooseControl(options)],
      versions: this.isMultiversion ? KEPT_VERSIONS : 1,
    })
    let log: ShardLog<Command, Result>
    const createControl = (): ConcurrencyControl => this.createControl(machine)
    const shard = new Shard({ world, machine, shards, createControl, log: () => log })
    if (options.replication === 'none') {
      log = new UnreplicatedLog<Command, Result>(world.storage, machine, options.snapshotAfter)
      // Serve only after a sync, because until then a power failure could still lose log entries.
      world.storage.sync(() => shard.start())
    } else {
      const listener = { onLeading: () => shard.start(), onDeposed: () => shard.stop() }
      log = this.groups.start({ name, nodes: world.nodes, machine, listener })
    }
    return shard
  }

  private createControl(machine: ShardMachine): ConcurrencyControl {
    const { world } = this
    const control = chooseControl(this.options)
    if (control === 'optimistic') return new OptimisticControl(machine)
    if (control === 'multiversion') return new MultiversionControl(machine)
    return new TwoPhaseLocking(machine, randomRequestId(world), (transaction) =>
      world.send(getHomeShard(transaction), { type: 'wound', transaction }),
    )
  }
}
