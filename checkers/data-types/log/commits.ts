/**
 * Finds lost offset commits of the consumer group. A member that subscribes after a commit must not receive messages
 * below the committed offset, unless another commit may have moved the offset back. O(polls · commits).
 */
import { FAIL, OK } from '../../core/history/history.ts'
import type { Partition } from './partitions.ts'
import type { LogOperation } from './records.ts'
import type { LogViolation } from './violations.ts'

export const findLostCommits = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
  step: () => void,
): readonly LogViolation[] => {
  const commits = operations.filter(({ f, type }) => f === 'commit' && type !== FAIL)
  /** The current subscription of each process. */
  const subscriptions = new Map<number, LogOperation>()
  return operations.flatMap((poll) => {
    const { process, type, f, parts } = poll
    if (type !== OK || f === 'assign' || f === 'crash') subscriptions.delete(process)
    else if (f === 'subscribe') subscriptions.set(process, poll)
    const subscription = subscriptions.get(process)
    if (subscription === undefined) return []
    return parts.flatMap((part): readonly LogViolation[] => {
      step()
      if (part.kind !== 'poll' || part.messages.length === 0) return []
      const [offset, value] = part.messages[0]!
      if (offset === undefined) return []
      const getOffset = (commit: LogOperation) => Number(commit.offsets.get(part.partition))
      const lastLower = commits
        .filter((one) => getOffset(one) <= offset && one.start < poll.end)
        .reduce((last, one) => Math.max(last, one.type === OK ? one.end : Infinity), -1)
      const lost = commits.findLast(
        (one) => one.type === OK && getOffset(one) > offset && lastLower < one.start && one.end < subscription.start,
      )
      if (lost === undefined) return []
      return [
        {
          type: 'lost-commit',
          message: partitions.get(part.partition)!.message(value),
          operations: [lost, subscription, poll],
          why: `the group had committed offset ${getOffset(lost)}, and process ${process}, which subscribed later, got offset ${offset}`,
        },
      ]
    })
  })
}
