/**
 * State machine replication as Lamport first described it ("Time, Clocks, and the Ordering of Events in a Distributed
 * System", 1978). Every node executes all requests in timestamp order, each one once all nodes have acknowledged it.
 * Channels are FIFO, so no request with an earlier timestamp can still be in flight by then.
 *
 * Example: n1 and n2 each make a request at time 5. n2 cannot execute its own before n1 acknowledges it, and that
 * acknowledgement follows n1's request. Both nodes break the tie by name and execute n1's request first.
 *
 * Cost: O(n²) messages per request before batching, because every node acknowledges to every other. There are no
 * quorums, so all nodes wait while one is down. A node that has lost its disk cannot rejoin, because it no longer knows
 * which timestamps it has issued.
 */

import type { Message, Program, World } from '../../../harness/index.ts'
import { LockLeases, type LockOrStoreRequest, StoreWithLocks } from '../shared/locks.ts'
import { reply, WaitingClients } from '../shared/replies.ts'
import type { LogOptions } from '../shared/system.ts'
import type { Bug } from './bugs.ts'
import { FifoChannels } from './channels.ts'
import { isBefore, LamportClock, type Timestamp } from './clock.ts'
import { RequestQueue } from './requests.ts'

export class LamportNode implements Program {
  private readonly clock: LamportClock
  private readonly machine = new StoreWithLocks()
  private readonly requests: RequestQueue
  private readonly channels: FifoChannels
  private readonly leases: LockLeases
  /** Clients that wait for a result, keyed by their request's position among this node's requests. */
  private readonly waiting: WaitingClients
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(
    private readonly world: World,
    private readonly options: LogOptions<Bug> & { readonly batch: number },
  ) {
    const { storage, nodes } = world
    this.waiting = new WaitingClients(world)
    this.clock = new LamportClock(storage, options.bug)
    this.requests = new RequestQueue(storage, nodes, this.machine.snapshot())
    this.machine.restore(this.requests.state)
    world.assert.sometimes(this.requests.first(isBefore) !== undefined, 'a node replays its log')
    this.channels = new FifoChannels(world, this.requests, options.bug, options.batch)
    this.leases = new LockLeases(world, this.machine, (request) => this.makeRequest(request))
    this.leases.startLeases()
    this.sync()
  }

  receive(message: Message): void {
    const { type, request } = message.body
    if (type === 'request') this.makeRequest(request as LockOrStoreRequest, message)
    else if (type === 'requests') this.receiveRequests(message)
    else if (type === 'status') {
      const behind = this.requests.first(this.isBefore) === undefined ? 0 : 1
      reply(this.world, message, { type: 'status_ok', behind })
    }
  }

  /** Gives a request its timestamp (rule 1 of the paper's algorithm). */
  private makeRequest(request: LockOrStoreRequest, client?: Message): void {
    const { self } = this.world
    const number = this.requests.append({ time: this.clock.tick(), node: self, request })
    if (client !== undefined) this.waiting.add(number, client)
    this.sync()
  }

  /** Puts other nodes' requests into the queue and acknowledges them (rule 2). */
  private receiveRequests(message: Message): void {
    const fresh = this.channels.receive(message)
    for (const stamped of fresh) {
      this.clock.witness(stamped.time)
      this.requests.append(stamped)
    }
    if (fresh.length > 0) this.sync()
    this.execute()
  }

  /** Sends and acknowledges requests once they are durable. */
  private sync(): void {
    const counts = this.requests.counts()
    this.world.storage.sync(() => {
      this.channels.acknowledge(counts)
      this.execute()
    })
  }

  /** Executes requests in timestamp order, and stops at the first one that some node has not acknowledged (rule 5). */
  private execute(): void {
    const { requests, channels, machine } = this
    const { self } = this.world
    for (;;) {
      const next = requests.first(this.isBefore)
      if (next === undefined) break
      const { stamped, number } = next
      const isOwn = stamped.node === self
      if (!(isOwn && this.has('LC1')) && !channels.isAcknowledged(stamped.node, number)) break
      const result = machine.apply(stamped.request)
      requests.noteExecuted(stamped.node)
      const position = this.world.nodes.reduce((sum, name) => sum + requests.executedOf(name), 0)
      this.world.assert.cluster.unique('all nodes execute requests in one order', position, stamped)
      this.leases.startLeases()
      if (isOwn) this.waiting.answer(number, result)
    }
    // Compact the log only when all peers have this node's executed requests, because a compacted request cannot be
    // resent.
    const allHaveOwn = channels.isAcknowledged(self, requests.executedOf(self))
    if (requests.executedSinceSnapshot > this.options.snapshotAfter && allHaveOwn) requests.compact(machine.snapshot())
  }

  private readonly isBefore = (a: Timestamp, b: Timestamp): boolean =>
    this.has('LC3') && a.time === b.time ? a.node === this.world.self : isBefore(a, b)
}
