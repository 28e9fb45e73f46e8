/** Reconstructs the partitions from all operations: the offsets of each message, and the messages at each offset. */
import { FAIL, OK } from '../../core/history/history.ts'
import { type Primitive, UnsupportedOperationError } from '../../core/model.ts'
import { binarySearch } from '../../shared/sorting.ts'
import type { LogOperation } from './records.ts'

/** An observation of a message at an offset. */
export interface OffsetObservation {
  readonly offset: number
  readonly message: LogMessage
  readonly operation: LogOperation
}

export class LogMessage {
  /** The operation that sent the message. */
  sender: LogOperation | undefined
  /** The first and the last operation that polled the message. */
  poller: LogOperation | undefined
  lastPoller: LogOperation | undefined
  /**
   * Whether a successful operation polled the message. An aborted transaction does not count, because its polls are
   * rolled back.
   */
  isDelivered = false
  /**
   * The operation that proves the message was committed: either its acknowledged send, or the first poll that returned
   * any message of the same transaction.
   */
  confirmation: LogOperation | undefined
  /** One observation for each offset at which the message was seen. In a correct log, there is at most one. */
  readonly observations: OffsetObservation[] = []

  constructor(
    readonly partition: Partition,
    readonly value: Primitive,
  ) {}

  get offset(): number | undefined {
    return this.observations[0]?.offset
  }
}

export class Partition {
  readonly messages = new Map<Primitive, LogMessage>()
  /** The first message seen at each offset. */
  readonly first = new Map<number, OffsetObservation>()
  /** Pairs of observations of different messages at the same offset. */
  readonly conflicts: (readonly [OffsetObservation, OffsetObservation])[] = []
  private sortedOffsets: Float64Array | undefined

  constructor(readonly name: string) {}

  message(value: Primitive): LogMessage {
    const known = this.messages.get(value)
    if (known !== undefined) return known
    const message = new LogMessage(this, value)
    this.messages.set(value, message)
    return message
  }

  observe(message: LogMessage, offset: number, operation: LogOperation): void {
    if (message.observations.some((observation) => observation.offset === offset)) return
    const observation = { offset, message, operation }
    message.observations.push(observation)
    const first = this.first.get(offset)
    if (first === undefined) this.first.set(offset, observation)
    else this.conflicts.push([first, observation])
  }

  /** The observation with the lowest offset in the range [from, to), if any. */
  firstBetween(from: number, to: number): OffsetObservation | undefined {
    this.sortedOffsets ??= Float64Array.from(this.first.keys()).sort()
    const offsets = this.sortedOffsets
    const offset = offsets[binarySearch(0, offsets.length, (at) => offsets[at]! >= from)]
    return offset !== undefined && offset < to ? this.first.get(offset) : undefined
  }
}

/**
 * Builds the partitions from all sends and polls.
 * @throws UnsupportedOperationError if a message was sent twice, because its copies could not be told apart
 */
export const collectPartitions = (
  operations: readonly LogOperation[],
  step: () => void,
): ReadonlyMap<string, Partition> => {
  const partitions = new Map<string, Partition>()
  const getPartition = (name: string): Partition => {
    const partition = partitions.get(name) ?? new Partition(name)
    partitions.set(name, partition)
    return partition
  }
  for (const operation of operations)
    for (const part of operation.parts) {
      step()
      const partition = getPartition(part.partition)
      if (part.kind === 'send') {
        const message = partition.message(part.message)
        if (message.sender !== undefined)
          throw new UnsupportedOperationError(
            `message ${part.message} was sent twice to partition ${part.partition}: expected different messages`,
          )
        message.sender = operation
        if (operation.type === OK && part.offset !== undefined) partition.observe(message, part.offset, operation)
      } else
        for (const [offset, value] of part.messages) {
          step()
          const message = partition.message(value)
          message.poller ??= operation
          message.lastPoller = operation
          message.isDelivered ||= operation.type === OK
          if (offset !== undefined) partition.observe(message, offset, operation)
        }
    }
  for (const operation of operations) confirmMessages(operation, partitions)
  return partitions
}

/**
 * Marks all messages of `sender` as committed if the operation was acknowledged, or if any of its messages was polled.
 * The sends of one operation are atomic, so they are then all in the log, at the offsets that they reported.
 */
const confirmMessages = (sender: LogOperation, partitions: ReadonlyMap<string, Partition>): void => {
  if (sender.type === FAIL) return
  const sends = sender.parts
    .filter((part) => part.kind === 'send')
    .map(({ partition, message, offset }) => ({
      message: partitions.get(partition)!.message(message),
      offset,
    }))
  const pollers = sends.flatMap(({ message }) => message.poller ?? []).sort((a, b) => a.end - b.end)
  const confirmation = sender.type === OK ? sender : pollers[0]
  if (confirmation === undefined) return
  for (const { message, offset } of sends) {
    message.confirmation = confirmation
    if (offset !== undefined) message.partition.observe(message, offset, sender)
  }
}

/**
 * Lists the operations that prove a message was at an offset. For an indeterminate send, this includes the confirming
 * poll.
 */
export const proveObservation = ({ operation, message }: OffsetObservation): readonly LogOperation[] =>
  operation === message.sender ? [operation, message.confirmation ?? operation] : [operation]

export const isAcknowledged = ({ confirmation }: LogMessage): boolean => confirmation !== undefined

export const isAborted = ({ sender }: LogMessage): boolean => sender?.type === FAIL
