/** The rules of sets, queues, counters and replicas that converge. */
import type { Anomaly, Stats } from '../core/checker.ts'
import { defineRules, type Rule, situationFromStat } from '../core/rule.ts'
import { formatCount, pluralize } from '../shared/format.ts'
import { ifInvoked, operations, readsAfterWrite, readsOfReplicas } from './situations.ts'

/** @param updates the operations, in the plural. @param ofObject such as ` a set`, or empty */
const describeLoss =
  (updates: string, ofObject: string) =>
  (_: Anomaly, { lost, acknowledged, lostUnacknowledged }: Stats): string => {
    if (typeof acknowledged !== 'number' || lostUnacknowledged !== undefined)
      return `lost ${pluralize(Number(lost), 'element')} of${ofObject}`
    const all = acknowledged < Number(lost) ? '' : ` of ${formatCount(acknowledged)}`
    return `lost ${formatCount(Number(lost))}${all} acknowledged ${updates} to${ofObject}`
  }

const anyRead = situationFromStat('reads', 'a read that succeeded')

const divergence: Omit<Rule, 'name' | 'source'> = {
  says: 'once writes have stopped, all replicas agree',
  broken: 'has replicas that still differ at the end',
  situation: readsOfReplicas,
}

export const setRules = defineRules(
  { source: "Jepsen's set test", isOfModel: true },
  {
    lost: {
      says: 'every acknowledged element is in the set at the end',
      broken: describeLoss('adds', ' a set'),
      situation: situationFromStat('acknowledged', 'an acknowledged add'),
      isMain: true,
    },
    divergence: { ...divergence, source: 'Vogels 2009' },
    'stale-read': {
      says: 'a read has every element that was acknowledged before it began',
      broken: 'answered a read of a set with a stale value',
      situation: readsAfterWrite,
    },
    phantom: {
      says: 'the set has only elements that a client has added',
      broken: 'returned an element of a set that cannot have been there',
      situation: anyRead,
      anomalies: ['unexpected'],
    },
    duplicated: {
      says: 'the set has each element once',
      broken: 'duplicated an element of a set',
      situation: anyRead,
    },
    'long-fork': {
      says: 'all clients see the adds in the same order',
      broken: 'allowed a long fork: two reads saw adds in opposite orders',
      source: 'Sovran et al. 2011',
      situation: {
        text: 'a read that another one can be compared with',
        count: (_, { reads = 0 }) => Math.max(0, Number(reads) - 1),
      },
    },
    'causal-reverse': {
      says: 'a read that has an element also has those that were acknowledged before its add began',
      broken: 'showed an element without one that had been acknowledged earlier',
      source: "Jepsen's causal-reverse test",
      situation: readsAfterWrite,
    },
  },
)

const dequeues = situationFromStat('dequeued', 'a dequeue that returned an element')

export const queueRules = defineRules(
  { source: "Jepsen's total-queue checker", isOfModel: true },
  {
    lost: {
      says: 'every acknowledged element comes out of the queue',
      broken: describeLoss('enqueues', ' a queue'),
      situation: situationFromStat('acknowledged', 'an acknowledged enqueue'),
      isMain: true,
    },
    phantom: {
      says: 'only elements that a client has enqueued come out',
      broken: 'returned an element of a queue that cannot have been there',
      situation: dequeues,
      anomalies: ['unexpected'],
    },
    duplicated: {
      says: 'each element comes out once',
      broken: 'duplicated an element of a queue',
      situation: dequeues,
    },
  },
)

export const counterRules = defineRules(
  { source: "Jepsen's counter test", isOfModel: true },
  {
    'too-low': {
      says: 'a counter is not lower than its adds allow',
      broken: 'returned a counter that is lower than its adds allow',
      situation: anyRead,
      isMain: true,
    },
    'too-high': {
      says: 'a counter is not higher than its adds allow',
      broken: 'returned a counter that is higher than its adds allow',
      situation: anyRead,
    },
  },
)

export const convergenceRules = defineRules(
  { source: 'Vogels 2009', isOfModel: true },
  {
    divergence,
    lost: {
      says: 'the final state includes every acknowledged update',
      broken: 'lost acknowledged updates',
      situation: situationFromStat('acknowledged', 'an acknowledged update'),
      isMain: true,
    },
    resurrected: {
      says: 'a removed element does not come back',
      broken: 'brought back an element that had been removed',
      situation: ifInvoked(
        'remove',
        operations('an acknowledged remove', ({ f, isOk }) => f === 'remove' && isOk),
      ),
    },
    phantom: {
      says: 'a replica shows only values that an update has produced',
      broken: 'returned a value that no update had produced',
      situation: anyRead,
    },
    duplicated: {
      says: 'a replica lists each element once',
      broken: 'duplicated an element',
      situation: ifInvoked('add', anyRead),
    },
  },
)

/** All that a session guarantee says about the end of a run. A write may lose against any other write of its key. */
export const replicationRule: Rule = {
  ...convergenceRules.lost,
  says: 'in the end, each replica has a write of every key whose write was acknowledged',
  broken: 'left a replica without any write of a key',
}

export const crdtRules = defineRules(
  { source: 'Shapiro, Preguiça, Baquero and Zawirski 2011', isOfModel: true },
  {
    divergence: {
      says: 'replicas with the same updates have the same state',
      broken: 'has replicas with the same updates and different states',
      situation: anyRead,
    },
    phantom: {
      says: 'a replica has only updates that a client has made',
      broken: 'has an update that no client had made',
      situation: anyRead,
    },
    undelivered: {
      says: 'every acknowledged update reaches every replica',
      broken: 'never delivered an acknowledged update to a replica',
      situation: situationFromStat('updates', 'an update'),
      isMain: true,
    },
    'wrong-state': {
      says: 'the state of a replica follows from its updates',
      broken: 'has a state that does not follow from its updates',
      situation: situationFromStat('judgedStates', 'a read that named its updates'),
    },
    'reversed-timestamps': {
      says: 'a later write of a last-writer-wins type gets a later timestamp',
      broken: 'gave a write an earlier timestamp than one that it had to replace',
      situation: situationFromStat('updates', 'an update'),
    },
    'wrong-observation': {
      says: 'an update replaces exactly the earlier updates that its replica has',
      broken: 'let an update replace the wrong earlier updates',
      situation: situationFromStat('updates', 'an update'),
    },
  },
)
