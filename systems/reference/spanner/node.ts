/**
 * A spanserver (Corbett and others 2012, section 2): its time daemon, its replicas of groups, and its clients'
 * transactions.
 */

import type { Message, Program, World } from '../../../harness/index.ts'
import { Groups } from '../raft/groups.ts'
import { reply } from '../shared/replies.ts'
import type { LogOptions } from '../shared/system.ts'
import type { Bug } from './bugs.ts'
import { ClientLibrary } from './client-library.ts'
import { GroupClient } from './group-client.ts'
import type { Outcome } from './messages.ts'
import { groups, listGroupReplicas } from './placement.ts'
import { Replica } from './replica.ts'
import type { Command } from './tablet.ts'
import { TimeDaemon } from './time-daemon.ts'
import { TrueTime } from './true-time.ts'

export interface SpannerOptions extends LogOptions<Bug> {
  /** A server with a larger clock uncertainty treats TrueTime as unavailable, ms. */
  readonly uncertaintyMs: number
}

const ELECTION_MS = 150
const SP2_UNCERTAINTY_MS = 5

export class SpannerNode implements Program {
  private readonly daemon: TimeDaemon
  private readonly groups: Groups<Command, Outcome>
  private readonly groupClient: GroupClient
  private readonly replicas: ReadonlyMap<string, Replica>
  private readonly clientLibrary: ClientLibrary

  constructor(
    private readonly world: World,
    { bug, snapshotAfter, uncertaintyMs: maxUncertaintyMs }: SpannerOptions,
  ) {
    const assumed = bug === 'SP2' ? { assumedMs: SP2_UNCERTAINTY_MS } : {}
    const time = new TrueTime(world, { maxUncertaintyMs, ...assumed })
    this.daemon = new TimeDaemon(world, time)
    this.groups = new Groups(world, { bug: 'none', snapshotAfter, electionMs: ELECTION_MS })
    this.groupClient = new GroupClient(world)
    const server = { world, time, groupClient: this.groupClient, groups: this.groups, bug }
    const own = groups.filter((group) => listGroupReplicas(group, world.nodes).includes(world.self))
    this.replicas = new Map(own.map((group) => [group, new Replica(server, group)]))
    this.clientLibrary = new ClientLibrary(world, time, this.groupClient)
  }

  receive(message: Message): void {
    const { body } = message
    if (this.groups.receive(message) || this.daemon.receive(message)) return
    if (this.groupClient.receive(message)) return
    if (body.type === 'ask') this.replicas.get(body.tablet as string)?.serve(message)
    else if (body.type === 'status') {
      const led = [...this.replicas].flatMap(([group, { leads }]) => (leads ? [group] : []))
      // The leader of the first group counts as the primary.
      reply(this.world, message, { type: 'status_ok', leads: led.includes(groups[0]!), led })
    } else this.clientLibrary.receive(message)
  }
}
