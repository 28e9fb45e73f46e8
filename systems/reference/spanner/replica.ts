/**
 * One server's replica of a group. It serves requests while it is the leader and holds the lease. Commit wait grows
 * with the leader's clock uncertainty, so a leader whose own clock makes it too large abdicates if another server has
 * the whole log.
 */
import type { Message, World } from '../../../harness/index.ts'
import type { Groups } from '../raft/groups.ts'
import type { RaftNode } from '../raft/node.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import type { GroupClient } from './group-client.ts'
import { GroupLeader, type LeadingReplica } from './group-leader.ts'
import { Leases } from './leases.ts'
import type { GroupRequest, Outcome } from './messages.ts'
import { listGroupReplicas } from './placement.ts'
import { type Command, Tablet } from './tablet.ts'
import type { Interval, TrueTime } from './true-time.ts'

/** How often a leader checks its clock uncertainty, and the uncertainty above which it abdicates, ms. */
const CHECK_MS = 100
const MAX_UNCERTAINTY_MS = 100

const isTooWide = (time: Interval | undefined): boolean =>
  time !== undefined && time.latest - time.earliest > MAX_UNCERTAINTY_MS

export interface Server {
  readonly world: World
  readonly time: TrueTime
  readonly groupClient: GroupClient
  readonly groups: Groups<Command, Outcome>
  readonly bug: Bug | 'none'
}

export class Replica implements LeadingReplica {
  readonly world: World
  readonly time: TrueTime
  readonly groupClient: GroupClient
  readonly tablet = new Tablet()
  readonly leases: Leases
  readonly raft: RaftNode<Command, Outcome>
  private leader: GroupLeader | undefined
  private readonly peers: readonly string[]
  readonly has = (bug: Bug): boolean => this.server.bug === bug

  constructor(
    private readonly server: Server,
    readonly group: string,
  ) {
    const { world, time, groupClient, bug, groups } = server
    this.world = world
    this.time = time
    this.groupClient = groupClient
    const nodes = listGroupReplicas(group, world.nodes)
    this.peers = peersOf({ nodes, self: world.self })
    this.leases = new Leases(world, time, bug, () => this.leader?.onChange())
    const listener = {
      lease: this.leases,
      onLeading: (term: number) => {
        this.leader = new GroupLeader(this, term)
      },
      onDeposed: () => {
        this.leader?.end()
        this.leader = undefined
        this.leases.reset()
      },
    }
    this.raft = groups.start({ name: group, nodes, machine: this.tablet, listener })
    this.checkUncertainty()
  }

  get leads(): boolean {
    return this.leader?.serves === true
  }

  serve({ src, body }: Message): void {
    const id = body.id ?? null
    if (this.leader?.serves !== true) {
      this.world.send(src, { type: 'redirect', id, leader: this.raft.knownLeader })
      return
    }
    const answer = (value: unknown): void => this.world.send(src, { type: 'answer', id, answer: value })
    this.leader.serve(body.request as GroupRequest, { key: `${src} ${id}`, answer })
  }

  private checkUncertainty(): void {
    const { leader, raft } = this
    this.world.assert.sometimes(leader?.serves === false, 'a leader has no valid lease')
    const successor = this.peers.find((name) => raft.isUpToDate(name))
    if (leader?.serves === true && successor !== undefined) {
      // All servers share the bounds of the time masters. If those are wide, each successor would abdicate too.
      if (isTooWide(this.time.now()) && !isTooWide(this.time.bounds()))
        leader.abdicate(() => raft.transferLeadership(successor))
    }
    this.world.after(CHECK_MS, () => this.checkUncertainty())
  }
}
