/**
 * A ZooKeeper-style server (Hunt and others 2010, section 4.4). It answers reads from its own tree, forwards writes to
 * the leader, and keeps its clients' watches. Notifications are attached to the next reply, so a client never sees a
 * change before its notification.
 */
import type { Body, Message, Program, World } from '../../../harness/index.ts'
import { refuse, reply } from '../shared/replies.ts'
import { uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { parentOf, Tree, type Txn } from './tree.ts'
import { Zab } from './zab.ts'
import type { Proposal } from './zab-leader.ts'

export type Notification = readonly [path: string, zxid: number]

interface Connection {
  readonly session: string
  /** Paths with a one-time watch. `watchedParent` is the parent whose children have a persistent watch. */
  readonly watches: Set<string>
  watchedParent?: string
  readonly notifications: Notification[]
  lastRequest: number
  /** A write that waits for its commit, or a ping that waits for a notification. */
  pending: Message | undefined
}

const TICK_MS = 200

export class Server implements Program {
  private readonly tree = new Tree((path) => this.fireWatches(path))
  private readonly zab: Zab<Txn>
  private readonly connections = new Map<string, Connection>()
  /** The sessions that were active on this server since the last tick. */
  private readonly active = new Set<string>()
  private readonly activeAt = new Map<string, number>()

  constructor(
    private readonly world: World,
    private readonly bug: Bug | 'none',
  ) {
    this.zab = new Zab(world, (proposal) => this.deliver(proposal), bug === 'ZL3')
    this.trackSessions()
  }

  private get leads(): boolean {
    return this.zab.leader === this.world.self
  }

  receive(message: Message): void {
    const { world, zab } = this
    const { type, msg_id, txn, sessions } = message.body
    if (type === 'status')
      reply(world, message, {
        type: 'status_ok',
        leads: this.leads,
        isReady: zab.leader !== undefined,
      })
    else if (type === 'REQUEST') zab.broadcast(txn as Txn)
    else if (type === 'ACTIVE') for (const session of sessions as string[]) this.activeAt.delete(session)
    else if (msg_id === undefined) zab.receive(message)
    else if (zab.leader === undefined || !(type === 'connect' ? this.connect(message) : this.serve(message)))
      refuse(world, message, 'temporarily-unavailable', 'try another server')
  }

  /** Refuses a session that has seen a later zxid than this server. Watches that have missed a change fire at once. */
  private connect(message: Message): boolean {
    const { session, lastZxid, watches } = message.body as Body & {
      session: string
      lastZxid: number
      watches: Notification[]
    }
    if (lastZxid > this.tree.zxid && this.bug !== 'ZL1') return false
    const isMissed = ([path, seen]: Notification): boolean => (this.tree.znodes.get(path)?.zxid ?? 0) !== seen
    const name = uniqueName(this.world)
    this.connections.set(name, {
      session,
      lastRequest: 0,
      pending: undefined,
      notifications: watches.filter(isMissed),
      watches: new Set(watches.flatMap((one) => (isMissed(one) ? [] : one[0]))),
    })
    reply(this.world, message, { type: 'connect_ok', connection: name })
    return true
  }

  private serve(message: Message): boolean {
    const { world } = this
    const { body } = message
    const connection = this.connections.get(body.connection as string)
    if (connection === undefined) return false
    if (body.msg_id! <= connection.lastRequest) return true
    connection.lastRequest = body.msg_id!
    connection.pending = message
    this.active.add(connection.session)
    if (body.type === 'ping') {
      const waitMs = connection.notifications.length > 0 ? 0 : (body.waitMs as number)
      world.after(waitMs, () => connection.pending === message && this.answer(connection, {}))
    } else if (body.txn === undefined) this.answer(connection, this.read(body, connection))
    // `sync` is a no-op transaction. Its commit proves that the leader has not been deposed.
    else if (body.type === 'sync' && this.bug === 'ZL5' && this.leads) this.answer(connection, {})
    else if (this.leads) this.zab.broadcast(body.txn as Txn)
    else world.send(this.zab.leader!, { type: 'REQUEST', txn: body.txn })
    return true
  }

  private read(body: Body, connection: Connection): object {
    const path = body.path as string
    if (!this.tree.sessions.has(connection.session) && this.bug !== 'ZL1') return { refused: 'session expired' }
    if (body.watch === true && this.tree.znodes.has(path)) connection.watches.add(path)
    if (body.type === 'getData') return { znode: this.tree.znodes.get(path) ?? null }
    const { children = [], zxid = 0 } = this.tree.parents.get(path) ?? {}
    if (body.type === 'getChildren') return { children: [...children].map((child) => child.slice(path.length + 1)) }
    if (body.type === 'addWatch') connection.watchedParent = path
    return { revision: zxid }
  }

  private answer(connection: Connection, fields: object): void {
    const notifications = connection.notifications.splice(0)
    reply(this.world, connection.pending!, {
      type: 'answer',
      zxid: this.tree.zxid,
      notifications,
      ...fields,
    })
    connection.pending = undefined
  }

  private deliver({ zxid, txn }: Proposal<Txn>): void {
    const outcome = this.tree.apply(zxid, txn)
    for (const [name, connection] of this.connections) {
      const { session, pending, notifications } = connection
      if (pending?.body.type === 'ping' && notifications.length > 0) this.answer(connection, {})
      if (session !== txn.session) continue
      if ((pending?.body.txn as Txn | undefined)?.xid === txn.xid) this.answer(connection, outcome)
      if (txn.f === 'closeSession') this.connections.delete(name)
    }
  }

  private fireWatches(path: string): void {
    const notification = [path, this.tree.zxid] as const
    for (const { watches, watchedParent, notifications } of this.connections.values()) {
      if (!watches.delete(path) && (watchedParent === undefined || watchedParent !== parentOf(path))) continue
      if (this.bug === 'ZL2') this.world.after(5, () => notifications.push(notification))
      else notifications.push(notification)
    }
  }

  /** Only the leader expires sessions, by committing a transaction. A new leader restarts every session's timeout. */
  private trackSessions(): void {
    const { world, zab, active, activeAt } = this
    if (zab.leader !== undefined && active.size > 0) world.send(zab.leader, { type: 'ACTIVE', sessions: [...active] })
    active.clear()
    if (!this.leads) activeAt.clear()
    const now = this.bug === 'ZL4' ? world.now() : world.steady()
    for (const [session, { timeoutMs }] of this.leads ? this.tree.sessions : []) {
      if (now - activeAt.getOrInsert(session, now) > timeoutMs) zab.broadcast({ f: 'closeSession', session, xid: 0 })
    }
    world.after(TICK_MS, () => this.trackSessions())
  }
}
