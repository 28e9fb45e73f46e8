/** Finds log anomalies that concern a single message, such as loss or duplication, and checks the order of sends. */
import { FAIL } from '../../core/history/history.ts'
import { isAborted, isAcknowledged, type LogMessage, type Partition, proveObservation } from './partitions.ts'
import type { LogOperation } from './records.ts'
import type { ConsumerSession } from './sessions.ts'
import type { LogViolation } from './violations.ts'

/**
 * Finds messages at two offsets, offsets with two messages, aborted reads, and messages that were polled before they
 * were sent.
 */
export const findContradictions = (partition: Partition): readonly LogViolation[] => {
  const violations: LogViolation[] = []
  for (const [a, b] of partition.conflicts)
    violations.push({
      type: 'inconsistent-offsets',
      message: b.message,
      operations: [a, b].flatMap(proveObservation),
      why: `offset ${b.offset} also has message ${a.message.value}`,
    })
  for (const message of partition.messages.values()) {
    const { observations, sender, poller } = message
    const [a, b] = observations
    const found = (type: string, operations: readonly LogOperation[], why: string): void => {
      violations.push({ type, message, operations, why })
    }
    if (b !== undefined)
      found(
        'duplicate',
        [a!, b].flatMap(proveObservation),
        `it was sent once and is at offsets ${a!.offset} and ${b.offset}`,
      )
    if (poller === undefined) continue
    if (isAborted(message)) found('G1a', [sender!, poller], `process ${poller.process} got it, but sending it failed`)
    else if (sender === undefined || sender.start > poller.end)
      found('unexpected', [poller], `process ${poller.process} got it before it was sent`)
  }
  return violations
}

/** Finds messages that a transaction both sent and polled. */
export const findPrecommittedReads = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
): readonly LogViolation[] =>
  operations
    .filter(({ parts }) => parts.some(({ kind }) => kind === 'send'))
    .flatMap((operation) =>
      operation.parts.flatMap((part) =>
        part.kind === 'send'
          ? []
          : part.messages
              .map(([, value]) => partitions.get(part.partition)!.message(value))
              .filter(({ sender }) => sender === operation)
              .map((message) => ({
                type: 'precommitted-read',
                message,
                operations: [operation],
                why: 'the transaction that sent it also polled it',
              })),
      ),
    )

/**
 * Finds lost and unseen messages. Such a message was acknowledged but never polled, although a consumer read past its
 * offset or reached the end of the partition.
 */
export const findMissingMessages = (
  partition: Partition,
  sessions: readonly ConsumerSession[],
  step: () => void,
): readonly LogViolation[] => {
  const violations: LogViolation[] = []
  for (const message of partition.messages.values()) {
    if (!isAcknowledged(message) || message.isDelivered) continue
    const missed = (test: (session: ConsumerSession) => LogViolation | undefined): LogViolation | undefined => {
      for (const session of sessions) {
        step()
        const violation = startsBefore(session, message) ? test(session) : undefined
        if (violation !== undefined) return violation
      }
      return undefined
    }
    const violation =
      missed((session) => findLost(message, session)) ?? missed((session) => findUnseen(message, session))
    if (violation !== undefined) violations.push(violation)
  }
  return violations
}

/**
 * Reports each of these messages, acknowledged but never polled, as `unseen`. This assumes that clients polled long
 * enough.
 */
export const reportUnseen = (messages: readonly LogMessage[]): readonly LogViolation[] =>
  messages.map((message) => ({
    type: 'unseen',
    message,
    operations: [message.sender!, message.confirmation!],
    why: `${describeConfirmation(message)}, and no poll returned it until the history ended`,
  }))

/**
 * Reports a message that was polled and then disappeared. The evidence is a consumer that, after the message was last
 * polled, reached the end of the partition at a lower offset.
 */
export const findVanishedMessage = (
  message: LogMessage,
  sessions: readonly ConsumerSession[],
  step: () => void,
): readonly LogViolation[] => {
  const { lastPoller, offset } = message
  if (lastPoller === undefined || offset === undefined) return []
  step()
  const { began, ended } =
    sessions.find(
      (one) =>
        (one.ended?.start ?? -1) > lastPoller.end &&
        (one.furthest?.offset ?? -1) < offset &&
        startsBefore(one, message),
    ) ?? {}
  if (ended === undefined) return []
  const why = `process ${lastPoller.process} got it, and later process ${ended.process} reached the end of the partition without it`
  return [{ type: 'vanished', message, operations: [lastPoller, began!, ended], why }]
}

const describeConfirmation = ({ sender, confirmation }: LogMessage): string =>
  sender === confirmation
    ? 'it was acknowledged'
    : `process ${confirmation!.process} got another message of its transaction`

/**
 * Whether a consumer started at or before the message's offset. If that offset is unknown, the consumer must start
 * at 0.
 */
const startsBefore = ({ start }: ConsumerSession, { offset }: LogMessage): boolean =>
  start !== undefined && (offset === undefined ? start === 0 : start <= offset)

const findLost = (message: LogMessage, session: ConsumerSession): LogViolation | undefined => {
  const sender = message.sender!
  const { furthest, latest, began, start } = session
  const origin = session.hasOffset || start !== 0 ? `, which began at offset ${start},` : ''
  if (message.offset !== undefined) {
    if (furthest === undefined || furthest.offset <= message.offset) return undefined
    return {
      type: 'lost-write',
      message,
      operations: [sender, ...proveObservation(message.observations[0]!), began!, furthest.poll],
      why:
        `${describeConfirmation(message)}, and process ${furthest.poll.process}${origin} got offset ${furthest.offset}, ` +
        `but no client got its offset ${message.offset}`,
    }
  }
  const later = latest?.message.sender
  if (later === undefined || later.start < message.confirmation!.end) return undefined
  return {
    type: 'lost-write',
    message,
    operations: [sender, message.confirmation!, later, began!, latest!.poll],
    why:
      `${describeConfirmation(message)}, and process ${latest!.poll.process}, which read the partition from its beginning, got message ` +
      `${latest!.message.value}, which was sent later, and not this one`,
  }
}

const findUnseen = (message: LogMessage, { ended, began }: ConsumerSession): LogViolation | undefined =>
  ended === undefined || ended.start < message.confirmation!.end
    ? undefined
    : {
        type: 'unseen',
        message,
        operations: [message.sender!, message.confirmation!, began!, ended],
        why: `${describeConfirmation(message)}, and process ${ended.process} reached the end of the partition without it`,
      }

/**
 * Checks the order of sends. `reordered` lists messages that the log holds in a different order than their process sent
 * them. `interleaved` lists transactions with another operation's message between two of their own.
 */
export const checkSendOrder = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
): {
  readonly reordered: readonly LogViolation[]
  readonly interleaved: readonly LogViolation[]
} => {
  const reordered: LogViolation[] = []
  const interleaved: LogViolation[] = []
  const last = new Map<string, LogMessage>()
  for (const operation of operations.toSorted((a, b) => a.start - b.start)) {
    if (operation.type === FAIL) continue
    for (const part of operation.parts) {
      if (part.kind !== 'send') continue
      const partition = partitions.get(part.partition)!
      const message = partition.message(part.message)
      if (message.offset === undefined) continue
      const session = `${operation.process} ${part.partition}`
      const before = last.get(session)
      last.set(session, message)
      if (before === undefined) continue
      const isInternal = before.sender === operation
      const observations = [before, message].flatMap((one) => proveObservation(one.observations[0]!))
      const violation = { message, operations: [before.sender!, operation, ...observations] }
      if (message.offset < before.offset!)
        reordered.push({
          ...violation,
          type: isInternal ? 'int-nonmonotonic-send' : 'nonmonotonic-send',
          why:
            `process ${operation.process} sent it after message ${before.value}, and it is at offset ${message.offset}, ` +
            `before ${before.offset}`,
        })
      const between = partition.firstBetween(before.offset! + 1, message.offset)
      if (isInternal && between !== undefined)
        interleaved.push({
          ...violation,
          type: 'int-send-skip',
          operations: [operation, ...observations, ...proveObservation(between)],
          why: `message ${between.message.value} is between it and message ${before.value} of the same transaction`,
        })
    }
  }
  return { reordered, interleaved }
}
