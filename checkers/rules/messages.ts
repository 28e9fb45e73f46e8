/** The rules of logs, broadcast, watches and the delivery of changes. */

import type { Anomaly } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'
import { defineRules, type Situation, situationFromStat, withOption } from '../core/rule.ts'
import { countOutcomes, ifInvoked, operations } from './situations.ts'

const polled = situationFromStat('polled', 'a message that a poll returned')
const sends = situationFromStat('acknowledged', 'an acknowledged message')

export const logRules = defineRules(
  { source: "Jepsen's analysis of Redpanda 21.10.1", isOfModel: true },
  {
    lost: {
      says: 'every acknowledged message stays in the log',
      broken: 'lost acknowledged messages',
      situation: sends,
      anomalies: ['lost-write', 'unseen', 'vanished'],
      isMain: true,
    },
    'lost-commit': {
      says: 'a consumer group goes on at its committed offsets',
      broken: 'lost the committed offsets of a consumer group',
      situation: ifInvoked(
        'subscribe',
        operations('an acknowledged commit of offsets', ({ f, isOk }) => f === 'commit' && isOk),
      ),
    },
    'inconsistent-offsets': {
      says: 'an offset has one message',
      broken: 'put two messages at one offset',
      situation: sends,
    },
    duplicate: {
      says: 'a message is at one offset',
      broken: 'put one message at two offsets',
      situation: polled,
    },
    'poll-skip': {
      says: 'a consumer skips no message',
      broken: 'let a consumer skip messages',
      situation: polled,
      anomalies: ['poll-skip', 'int-poll-skip'],
    },
    'nonmonotonic-poll': {
      says: 'a consumer does not go back unless it asks to',
      broken: 'sent a consumer back to earlier messages',
      situation: polled,
      anomalies: ['nonmonotonic-poll', 'int-nonmonotonic-poll'],
    },
    'nonmonotonic-send': {
      says: 'the messages of a producer keep their order',
      broken: 'reordered the messages of a producer',
      situation: sends,
      anomalies: ['nonmonotonic-send', 'int-nonmonotonic-send'],
    },
    'aborted-read': {
      says: 'a message whose send failed is not delivered',
      broken: 'delivered a message whose send had failed',
      situation: operations('a send that failed', ({ f, isOk }) => /^(send|txn)$/.test(f) && !isOk),
      anomalies: ['G1a'],
    },
    phantom: {
      says: 'the log has only messages that a client has sent',
      broken: 'delivered a message that no client had sent',
      situation: polled,
      anomalies: ['unexpected'],
    },
    'log-transactions': {
      says: 'the transactions of a log are isolated from each other',
      broken: 'let transactions of a log see or interleave with unfinished ones',
      situation: ifInvoked(
        'txn',
        operations('a transaction that committed', ({ f, isOk }) => f === 'txn' && isOk),
      ),
      anomalies: ['precommitted-read', 'G0', 'G1c', 'G1c-realtime', 'int-send-skip'],
    },
  },
)

const broadcasts = situationFromStat('acknowledged', 'an acknowledged broadcast')
const deliveries = situationFromStat('reads', 'a read of the delivered messages')

const laterBroadcasts: Situation = {
  text: 'a broadcast after another one',
  count: (_, { acknowledged = 0 }) => Math.max(0, Number(acknowledged) - 1),
}

export const broadcastRules = defineRules(
  { source: 'Hadzilacos and Toueg 1994' },
  {
    duplicated: {
      says: 'a node delivers a message at most once',
      broken: 'delivered a message twice',
      situation: deliveries,
    },
    phantom: {
      says: 'a node delivers only messages that were broadcast',
      broken: 'delivered a message that no client had broadcast',
      situation: deliveries,
    },
    lost: {
      says: 'every acknowledged message is delivered',
      broken: 'lost acknowledged messages',
      situation: broadcasts,
      isMain: true,
      isOfModel: true,
    },
    disagreement: {
      says: 'if one node delivers a message, all nodes do',
      broken: 'delivered a message on some nodes only',
      situation: broadcasts,
      isOfModel: true,
    },
    'fifo-order': {
      says: 'the messages of one node are delivered in the order of their broadcasts',
      broken: 'delivered the messages of one node out of order',
      situation: laterBroadcasts,
    },
    'causal-order': {
      says: 'a message is delivered after those that its sender had delivered',
      broken: 'delivered a message before one that it depends on',
      situation: {
        text: 'a broadcast that named the messages that it follows',
        count: (history) =>
          countOutcomes(history, ({ isOk, end }) => {
            const { after } = fieldsOf(history.columns.value.at(end))
            return isOk && Array.isArray(after) && after.length > 0
          }),
      },
    },
    'total-order': {
      says: 'all nodes deliver the messages in the same order',
      broken: 'delivered messages in different orders on different nodes',
      situation: laterBroadcasts,
    },
  },
)

const reported = situationFromStat('reported', 'a change that a watch reported')

/** Whether a watch missed a change at exactly the revision up to which a client has compacted. */
const missesCompactedRevision = ({ type, ops }: Anomaly, history: History): boolean => {
  if (type !== 'missing') return false
  const all = [...history.operations()]
  const revisions = all.flatMap(({ invoke }) => (invoke.f === 'compact' ? [invoke.value] : []))
  return all.some(
    ({ invoke, completion }) => ops.includes(invoke.index) && revisions.includes(fieldsOf(completion?.value).revision),
  )
}

export const watchRules = defineRules(
  { source: "etcd's API guarantees" },
  {
    'out-of-order': {
      says: 'a watch reports changes in the order of their revisions',
      broken: 'reported changes out of order',
      situation: reported,
    },
    duplicated: {
      says: 'a watch reports each change once',
      broken: 'reported a change twice',
      situation: reported,
    },
    'split-transaction': {
      says: 'a watch reports the changes of a transaction together',
      broken: 'reported a part of a transaction',
      situation: situationFromStat('transactions', 'a write that changed several keys'),
    },
    'before-start': {
      says: 'a watch reports nothing before the requested revision',
      broken: 'reported a change from before the start of a watch',
      situation: reported,
    },
    'after-progress': {
      says: 'a progress notice comes after all changes up to its revision, and does not go back',
      broken: 'sent a wrong progress notice',
      situation: withOption('progress', 'yes', situationFromStat('progressNotices', 'a progress notice')),
      anomalies: ['after-progress', 'nonmonotonic-progress'],
    },
    phantom: {
      says: 'a watch reports only changes that a client has made',
      broken: 'reported a change that no client had made',
      situation: reported,
    },
    altered: {
      says: 'a watch reports a change with the revision and the values of its write',
      broken: 'reported a change differently than it was written',
      situation: reported,
    },
    'after-compaction': {
      says: 'a compaction keeps the changes of the revision at which it stops',
      broken: 'lost a change in a compaction that had to keep it',
      situation: withOption(
        'compact',
        '20',
        operations('a compaction', ({ f, isOk }) => f === 'compact' && isOk),
      ),
      anomalies: missesCompactedRevision,
    },
    missing: {
      says: 'a watch leaves out no change',
      broken: 'left a change out of a watch',
      situation: reported,
      isMain: true,
      isOfModel: true,
    },
    undelivered: {
      says: 'an open watch reports every write in time',
      broken: 'never reported a write to an open watch',
      situation: situationFromStat('writes', 'an acknowledged write'),
    },
    unreadable: {
      says: 'a read is at least as recent as what a watch has reported',
      broken: 'answered a read with an older revision than a watch had reported',
      situation: operations('a read of the revision', ({ f, isOk }) => f === 'read' && isOk),
      isOfModel: true,
    },
  },
)

const commits = situationFromStat('committed', 'a committed change')

export const deliveryRules = defineRules(
  { source: 'Richardson 2018, on the transactional outbox' },
  {
    phantom: {
      says: 'a change that was rolled back is neither committed nor delivered',
      broken: 'committed or delivered a change whose transaction had not committed',
      situation: situationFromStat('failed', 'a transaction that rolled back or failed'),
    },
    lost: {
      says: 'a committed change stays committed',
      broken: 'lost a committed change',
      situation: commits,
      isOfModel: true,
    },
    undelivered: {
      says: 'every committed change is delivered',
      broken: 'never delivered a committed change',
      situation: commits,
      isMain: true,
      isOfModel: true,
    },
    reordered: {
      says: 'changes are delivered in the order of their commits',
      broken: 'delivered changes out of order',
      situation: commits,
    },
    duplicated: {
      says: 'a change is committed once, and with exactly-once delivery it is processed once',
      broken: 'committed or processed a change twice',
      situation: commits,
      isOfModel: true,
    },
  },
)
