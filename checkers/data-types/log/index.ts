/**
 * Checks that a partitioned log keeps every acknowledged message at exactly one offset, and delivers messages in order.
 * The anomaly names follow Jepsen's Kafka tests (jepsen.io/analyses: Redpanda 21.10.1, Bufstream 0.1.0).
 *
 * - `lost-write`: no poll returned an acknowledged message, although a client polled a later one.
 * - `unseen`: no poll returned an acknowledged message, although a client reached the end of the log (sessions.ts).
 * - `vanished`: a message was polled, but a client later reached the end of the log without it, and it never
 *   reappeared.
 * - `lost-commit`: a new member of the consumer group polled a message below the group's committed offset.
 * - `inconsistent-offsets`: two messages are at one offset. `duplicate`: one message is at two offsets.
 * - `poll-skip`, `nonmonotonic-poll`: a client skipped messages or went back between polls; with `int-`, within one
 *   operation.
 * - `nonmonotonic-send`: two messages of one process are in the wrong order; with `int-`, within one operation.
 * - `int-send-skip`: another message lies between those of a transaction. This is a violation only if transactions are
 *   isolated.
 * - `precommitted-read`: a transaction polled its own message. `G1a`: a client polled a message whose send failed.
 * - `G0`, `G1c`, `G1c-realtime`: dependency cycles among transactions (cycles.ts).
 * - `unexpected`: a client polled a message before it was sent.
 *
 * An indeterminate send may be in the log or not, unless a client polled another message of its transaction. Offsets
 * may have gaps. O(n log n), plus a scan of the sessions for each message and of the commits for each poll of a group
 * member.
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { withRules } from '../../core/rule.ts'
import { logRules } from '../../rules/messages.ts'
import { defineOptions, type PartialOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { findLostCommits } from './commits.ts'
import {
  checkSendOrder,
  findContradictions,
  findMissingMessages,
  findPrecommittedReads,
  findVanishedMessage,
  reportUnseen,
} from './contents.ts'
import { findCycles } from './cycles.ts'
import { collectPartitions, isAcknowledged } from './partitions.ts'
import { readOperations } from './records.ts'
import { trackConsumers } from './sessions.ts'
import { toAnomalies } from './violations.ts'

const options = {
  transactions: {
    type: 'choice',
    summary: 'whether messages of others may be between those of a transaction',
    choices: ['interleaved', 'isolated'],
    default: 'interleaved',
  },
  unseen: {
    type: 'choice',
    summary: 'verdict for an acknowledged message that no client got or passed',
    choices: ['unknown', 'violation'],
    default: 'unknown',
  },
} as const

export const createLogChecker = ({
  transactions = 'interleaved',
  unseen = 'unknown',
}: PartialOptions<typeof options>): Checker =>
  withRules(
    Object.values(logRules),
    defineChecker('log', (history, meter) => {
      const step = (): void => meter.step()
      const operations = readOperations(history, meter)
      const partitions = collectPartitions(operations, step)
      const messages = [...partitions.values()].flatMap((one) => [...one.messages.values()])
      meter.hold(messages.length * 300)
      const { sessions, violations } = trackConsumers(operations, partitions)
      const { reordered, interleaved } = checkSendOrder(operations, partitions)
      const missing = [...partitions.values()].flatMap((partition) =>
        findMissingMessages(partition, sessions.get(partition.name) ?? [], step),
      )
      const polled = messages.filter(({ poller }) => poller !== undefined).length
      const provenMissing = new Set(missing.map(({ message }) => message))
      const neverPolled = messages.filter((one) => isAcknowledged(one) && !one.isDelivered && !provenMissing.has(one))
      const vanished = [...partitions.values()].flatMap((partition) => {
        const ended = (sessions.get(partition.name) ?? []).filter((one) => one.ended !== undefined)
        return [...partition.messages.values()].flatMap((one) => findVanishedMessage(one, ended, step))
      })
      return makeVerdict(
        toAnomalies(history, [
          ...missing,
          ...(unseen === 'violation' ? reportUnseen(neverPolled) : []),
          ...vanished,
          ...findLostCommits(operations, partitions, step),
          ...[...partitions.values()].flatMap(findContradictions),
          ...findPrecommittedReads(operations, partitions),
          ...violations,
          ...reordered,
          ...findCycles(operations, partitions, transactions === 'isolated'),
          ...(transactions === 'isolated' ? interleaved : []),
        ]),
        [
          neverPolled.length === 0
            ? undefined
            : `nobody got ${neverPolled.length} acknowledged messages, but no client is known to have passed them`,
        ],
        {
          sent: messages.filter(({ sender }) => sender !== undefined).length,
          acknowledged: messages.filter(isAcknowledged).length,
          polled,
          missing: missing.length,
          'int-send-skip': interleaved.length,
        },
        polled === 0 && missing.length === 0 ? 'nobody got a message' : undefined,
      )
    }),
  )

export const logChecker: Checker = createLogChecker({})

export default {
  summary: 'every acknowledged message is in the log once, and clients get messages in order',
  check: logChecker,
  configurable: defineOptions(options, createLogChecker),
} satisfies CheckerPlugin
