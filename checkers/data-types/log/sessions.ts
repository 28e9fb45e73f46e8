/**
 * Tracks the position of each consumer in each partition. A client must receive all messages of an assigned partition
 * in order. It keeps its position across errors, and across assignments that include the partition again. An aborted
 * transaction rewinds to where it began. A member of a consumer group keeps its position only within one operation,
 * because the group may rebalance.
 *
 * schism assigns its clients explicit offsets; Jepsen does not. With an explicit offset, an empty poll means the end of
 * the partition, and an error outside a transaction ends the assignment, because the client may be replaced.
 */
import { INVOKE, OK } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { type LogMessage, type Partition, proveObservation } from './partitions.ts'
import type { LogOperation, PollResult, StartOffset } from './records.ts'
import type { LogViolation } from './violations.ts'

/** The progress of one consumer through one partition, since the partition was assigned to it. */
export interface ConsumerSession {
  /** Whether the assignment gave an explicit start offset. */
  readonly hasOffset: boolean
  /**
   * The offset at which the consumer started, and the assignment or poll that revealed it. Both are undefined until
   * known.
   */
  start: number | undefined
  began: LogOperation | undefined
  /** The offset that the consumer must receive next, and the assignment or poll that moved it there. */
  next: number | undefined
  last: LogOperation | undefined
  /** The highest offset that the consumer has polled. */
  furthest: { readonly offset: number; readonly poll: LogOperation } | undefined
  /** Of all messages that the consumer has polled, the one whose send began last. */
  latest: { readonly message: LogMessage; readonly poll: LogOperation } | undefined
  /** The last poll that reached the end of the partition. */
  ended: LogOperation | undefined
}

export interface TrackedConsumers {
  readonly sessions: ReadonlyMap<string, readonly ConsumerSession[]>
  readonly violations: readonly LogViolation[]
}

export const trackConsumers = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
): TrackedConsumers => {
  const tracker = new ConsumerTracker(partitions)
  for (const operation of operations) tracker.track(operation)
  // If no operation has an explicit offset, each client starts at the beginning or where earlier polls stopped. The
  // consumers together then cover the whole log, so treat each one as starting at offset 0.
  if (!operations.some(hasExplicitOffsets))
    for (const session of [...tracker.sessions.values()].flat()) if (session.start !== undefined) session.start = 0
  return tracker
}

const hasExplicitOffsets = ({ offsets }: LogOperation): boolean =>
  [...offsets.values()].some((start) => typeof start === 'number')

interface Client {
  readonly isSubscribed: boolean
  /** The client's session on each partition, keyed by partition name. */
  readonly sessions: Map<string, ConsumerSession>
}

class ConsumerTracker implements TrackedConsumers {
  readonly sessions = new Map<string, ConsumerSession[]>()
  readonly violations: LogViolation[] = []
  /** The consumer state of each process. */
  private readonly clients = new Map<number, Client>()

  constructor(private readonly partitions: ReadonlyMap<string, Partition>) {}

  track(operation: LogOperation): void {
    const { process, type, f } = operation
    if (type === INVOKE) return
    const client = this.clients.get(process) ?? { isSubscribed: false, sessions: new Map() }
    this.clients.set(process, client)
    if (client.isSubscribed) client.sessions.clear()
    if (f === 'crash') this.clients.delete(process)
    else if (type !== OK) this.fail(client, operation)
    else if (f === 'assign') this.clients.set(process, this.assign(client, operation))
    else if (f === 'subscribe') this.clients.set(process, { isSubscribed: true, sessions: new Map() })
    else this.poll(operation, (name) => this.getSession(client, name))
    for (const name of operation.rebalanced) client.sessions.delete(name)
  }

  private assign(before: Client, assignment: LogOperation): Client {
    const sessions = new Map<string, ConsumerSession>()
    for (const [name, start] of assignment.offsets) {
      const session =
        start === undefined ? this.getSession(before, name) : this.register(name, createSession(assignment, start))
      sessions.set(name, session)
    }
    return { isSubscribed: false, sessions }
  }

  /**
   * Checks the polls of a failed or indeterminate operation on copies of the sessions, so that positions do not
   * advance.
   */
  private fail({ sessions }: Client, operation: LogOperation): void {
    const copies = new Map<string, ConsumerSession>()
    this.poll(operation, (name) => {
      const copy = copies.get(name) ?? { ...(sessions.get(name) ?? createSession()) }
      copies.set(name, copy)
      return copy
    })
    if (operation.f === 'txn') return
    for (const [name, { hasOffset }] of sessions) if (hasOffset) sessions.delete(name)
  }

  private poll(operation: LogOperation, getSession: (name: string) => ConsumerSession): void {
    for (const part of operation.parts) {
      if (part.kind !== 'poll') continue
      const { partition: name, messages } = part
      const violations = advance(getSession(name), this.partitions.get(name)!, messages, operation)
      if (operation.rebalanced.includes(name)) continue
      for (const violation of violations) this.violations.push(violation)
    }
  }

  private getSession({ sessions }: Client, name: string): ConsumerSession {
    const session = sessions.get(name) ?? this.register(name, createSession())
    sessions.set(name, session)
    return session
  }

  private register(name: string, session: ConsumerSession): ConsumerSession {
    appendTo(this.sessions, name, session)
    return session
  }
}

const createSession = (assignment?: LogOperation, start?: StartOffset): ConsumerSession => {
  const from = start === 'beginning' ? 0 : start
  return {
    hasOffset: typeof start === 'number',
    start: from,
    began: assignment,
    next: from,
    last: assignment,
    furthest: undefined,
    latest: undefined,
    ended: undefined,
  }
}

const advance = (
  session: ConsumerSession,
  partition: Partition,
  polled: PollResult['messages'],
  poll: LogOperation,
): readonly LogViolation[] => {
  const violations: LogViolation[] = []
  if (polled.length === 0 && session.hasOffset) session.ended = poll
  for (const [given, value] of polled) {
    const message = partition.message(value)
    const offset = given ?? message.offset
    if (offset === undefined) {
      session.next = undefined
      continue
    }
    const jump = findJump(session, message, offset, poll)
    if (jump !== undefined) violations.push(jump)
    session.start ??= offset
    session.began ??= poll
    session.next = offset + 1
    session.last = poll
    if (session.furthest === undefined || offset >= session.furthest.offset) session.furthest = { offset, poll }
    const sent = message.sender?.start ?? -1
    if (sent > (session.latest?.message.sender?.start ?? -1)) session.latest = { message, poll }
  }
  return violations
}

/** Reports a poll that returns a lower offset than expected, or that skips an offset known to hold a message. */
const findJump = (
  { next, last }: ConsumerSession,
  message: LogMessage,
  offset: number,
  poll: LogOperation,
): LogViolation | undefined => {
  if (next === undefined || next === offset) return undefined
  const prefix = last === poll ? 'int-' : ''
  if (offset < next)
    return {
      type: `${prefix}nonmonotonic-poll`,
      message,
      operations: [last!, message.poller!, poll],
      why: `process ${poll.process} got offset ${offset} and should have continued at ${next}`,
    }
  const skipped = message.partition.firstBetween(next, offset)
  if (skipped === undefined) return undefined
  return {
    type: `${prefix}poll-skip`,
    message: skipped.message,
    operations: [last!, ...proveObservation(skipped), poll],
    why: `process ${poll.process} should have continued at offset ${next}, got ${offset}, and missed offset ${skipped.offset}`,
  }
}
