/**
 * Follows each client through the log. From an assignment on, a client must get all messages of a partition in order. That
 * ends with an error, after which it may be another client, and with a subscription, because a group may divide the
 * partitions anew at any time.
 */
import { OK } from '../../core/history/history.ts'
import type { Finding } from './findings.ts'
import type { Message, Partition } from './partitions.ts'
import type { LogOperation } from './records.ts'

/** One client on one partition, from its assignment on. */
export interface Session {
  /** The first offset that it had to get, and the assignment or poll that says so; undefined until it is known. */
  start: number | undefined
  began: LogOperation | undefined
  /** The next offset that it must get, and the operation that says so. */
  next: number | undefined
  last: LogOperation | undefined
  /** The poll that got furthest. */
  furthest: { readonly offset: number; readonly poll: LogOperation } | undefined
  /** The message that was sent last among those that it got. */
  latest: { readonly message: Message; readonly poll: LogOperation } | undefined
  /** The last poll that reached the end of the partition. */
  ended: LogOperation | undefined
}

export interface Followed {
  readonly sessions: ReadonlyMap<string, readonly Session[]>
  readonly findings: readonly Finding[]
}

export const followSessions = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
): Followed => {
  const all = new Map<string, Session[]>()
  const findings: Finding[] = []
  /** By process: its sessions by partition, or `group` while it is subscribed. */
  const current = new Map<number, Map<string, Session> | 'group'>()
  const begin = (partition: string, assignment?: LogOperation, from?: number): Session => {
    const session: Session = {
      start: from,
      began: from === undefined ? undefined : assignment,
      next: from,
      last: assignment,
      furthest: undefined,
      latest: undefined,
      ended: undefined,
    }
    const others = all.get(partition)
    if (others === undefined) all.set(partition, [session])
    else others.push(session)
    return session
  }
  for (const operation of operations) {
    const { process, type, f, offsets } = operation
    if (type !== OK || f === 'crash') current.delete(process)
    else if (f === 'subscribe') current.set(process, 'group')
    else if (f === 'assign')
      current.set(
        process,
        new Map([...offsets].map(([name, from]) => [name, begin(name, operation, from)])),
      )
    else {
      const own = current.get(process) ?? new Map<string, Session>()
      current.set(process, own)
      for (const part of operation.parts) {
        if (part.kind !== 'poll') continue
        const { partition: name, messages: polled } = part
        const session = own === 'group' ? begin(name) : (own.get(name) ?? begin(name))
        if (own !== 'group') own.set(name, session)
        findings.push(...advance(session, partitions.get(name)!, polled, operation))
      }
    }
  }
  return { sessions: all, findings }
}

const advance = (
  session: Session,
  partition: Partition,
  polled: readonly (readonly [number, unknown])[],
  poll: LogOperation,
): readonly Finding[] => {
  const findings: Finding[] = []
  if (polled.length === 0) session.ended = poll
  polled.forEach(([offset, value]) => {
    const { next, last } = session
    const prefix = last === poll ? 'int-' : ''
    const found = (type: string, message: Message, why: string): void => {
      const operations = [last!, message.poller!, poll]
      findings.push({ type: `${prefix}${type}`, message, operations, why })
    }
    const message = partition.message(value as never)
    if (next !== undefined && offset < next)
      found(
        'nonmonotonic-poll',
        message,
        `process ${poll.process} got offset ${offset} and should have continued at ${next}`,
      )
    const skipped = next === undefined ? undefined : partition.firstPolledBetween(next, offset)
    if (skipped !== undefined)
      found(
        'poll-skip',
        skipped.message,
        `process ${poll.process} should have continued at offset ${next}, got ${offset}, and missed what ` +
          `another poll found at ${skipped.offset}`,
      )
    session.start ??= offset
    session.began ??= poll
    session.next = offset + 1
    session.last = poll
    if (session.furthest === undefined || offset >= session.furthest.offset)
      session.furthest = { offset, poll }
    const sent = message.sender?.start ?? -1
    if (sent > (session.latest?.message.sender?.start ?? -1)) session.latest = { message, poll }
  })
  return findings
}
