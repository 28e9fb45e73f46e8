/**
 * The rules of transaction isolation. Each rule stands for a family of anomalies in `shared/isolation-lattice.ts`,
 * under the name that engineers know. A level has a rule if it forbids the first anomaly of the family.
 */
import type { Anomaly } from '../core/checker.ts'
import { asMainRule, defineRules, onlyIfBroken, type Rule } from '../core/rule.ts'
import { isForbiddenAtLevel } from '../shared/isolation-lattice.ts'
import {
  accesses,
  type DefiniteOperation,
  intersect,
  overlaps,
  reads,
  readsAfter,
  readsAfterFailure,
  readsAfterOwnWrite,
  readsAfterWrite,
} from './situations.ts'

const readsWhatItWrites = (reader: DefiniteOperation, writer: DefiniteOperation): string[] =>
  intersect(reader.reads, writer.writes)

const eachReadsTheOther = (a: DefiniteOperation, b: DefiniteOperation): boolean =>
  readsWhatItWrites(a, b).length > 0 && readsWhatItWrites(b, a).length > 0 && intersect(a.writes, b.writes).length === 0

const crossedReads = overlaps(
  'two overlapping transactions that each read a key that the other wrote',
  eachReadsTheOther,
)

const readsOfTwoWrittenKeys = overlaps(
  'a transaction that read two keys while another wrote both',
  (a, b) => a.isOk && readsWhatItWrites(a, b).length > 1,
)

const endsWith =
  (suffix: string, other: string) =>
  ({ type }: Anomaly): boolean =>
    type.endsWith(suffix) || type === other

export const isolationRules = defineRules(
  { source: 'Adya 1999', isOfModel: true },
  {
    'real-time': {
      says: 'a transaction sees the transactions that were acknowledged before it began',
      broken: 'ordered transactions against real time: one missed or preceded another that had ended',
      source: 'Papadimitriou 1979',
      situation: readsAfterWrite,
      anomalies: endsWith('-realtime', 'causal-reverse'),
    },
    'session-order': {
      says: 'a transaction sees what the earlier transactions of its client wrote and saw',
      broken: 'ordered transactions against the order in which a client had made them',
      source: 'Daudjee and Salem 2004',
      situation: readsAfterOwnWrite,
      anomalies: endsWith('-process', 'non-monotonic-read'),
    },
    phantom: {
      says: 'a transaction reads only values that were written, and each element once',
      broken: 'returned a value that no transaction had written at that point',
      source: 'Kingsbury and Alvaro 2020',
      situation: reads,
      anomalies: ['garbage-read', 'duplicate-elements', 'future-read'],
    },
    'aborted-read': {
      says: 'no transaction reads a write of an aborted transaction (dirty read, G1a)',
      broken: 'allowed a dirty read: a transaction saw a write of an aborted transaction',
      situation: readsAfterFailure,
      anomalies: ['G1a', 'dirty-update', 'dirty-read'],
    },
    'intermediate-read': {
      says: 'no transaction reads a value that its writer went on to replace (intermediate read, G1b)',
      broken: 'allowed an intermediate read: a transaction saw the unfinished work of another',
      situation: readsAfter('a read of a key that one transaction had written twice', (one) =>
        one.writes.filter((key, at) => one.isOk && one.writes.indexOf(key) < at),
      ),
      anomalies: ['G1b'],
    },
    'write-order': {
      says: 'all transactions agree on the order of the writes (dirty write, G0)',
      broken: 'applied writes in orders that contradict each other',
      situation: overlaps(
        'two overlapping transactions that appended to the same two lists',
        (a, b) => a.isOk && b.isOk && intersect(a.writes, b.writes).length > 1,
      ),
      anomalies: ['G0', 'incompatible-order', 'cyclic-versions'],
    },
    'circular-flow': {
      says: 'transactions do not see the writes of each other in a circle (G1c)',
      broken: 'let transactions see the writes of each other in a circle',
      situation: crossedReads,
      anomalies: ['G1c'],
    },
    internal: {
      says: 'a read agrees with the earlier reads and writes of its own transaction',
      broken: 'answered a read that contradicts its own transaction',
      source: 'Cerone, Bernardi and Gotsman 2015',
      situation: accesses(
        'a transaction that read a key that it had already read or written',
        ({ isOk, readsAgain }) => isOk && readsAgain,
      ),
    },
    'vanishing-transaction': {
      says: 'a transaction that has seen one write of another also sees its other writes from then on',
      broken: 'showed one write of a transaction, and then hid another',
      source: 'Bailis et al. 2013',
      situation: readsOfTwoWrittenKeys,
      anomalies: ['observed-transaction-vanishes'],
    },
    'lost-update': {
      says: 'two transactions do not both update the same version of a key (lost update)',
      broken: 'allowed a lost update: two transactions updated the same version of a key',
      source: 'Berenson et al. 1995',
      situation: overlaps(
        'two overlapping transactions that both read and wrote one key',
        (a, b) => intersect(readsWhatItWrites(a, a), readsWhatItWrites(b, b)).length > 0,
      ),
    },
    'read-skew': {
      says: 'a transaction sees all writes of the transactions that come before it (read skew, G-single)',
      broken: 'allowed read skew: a transaction missed a write of one that came before it',
      situation: readsOfTwoWrittenKeys,
      anomalies: [
        ...['fractured-read', 'G-single-item', 'G-single', 'causality-violation'],
        ...['inconsistent-read', 'predicate-read-miss'],
      ],
    },
    'long-fork': {
      says: 'all transactions see independent writes in the same order (long fork)',
      broken: 'allowed a long fork: transactions saw independent writes in opposite orders',
      source: 'Sovran et al. 2011',
      situation: overlaps(
        'a transaction that only read, and read two keys while another wrote only one of them',
        (a, b) =>
          a.isOk &&
          a.writes.length === 0 &&
          readsWhatItWrites(a, b).length > 0 &&
          a.reads.some((key) => !b.writes.includes(key)),
      ),
      anomalies: [
        ...['long-fork', 'long-fork-predicate', 'cyclic-reads'],
        ...['G-nonadjacent-item', 'G-nonadjacent', 'G-SI'],
      ],
    },
    'write-skew': {
      says: 'transactions do not each miss a write of the other (write skew, G2)',
      broken: 'allowed write skew: transactions missed writes of each other, and no serial order explains that',
      source: 'Berenson et al. 1995',
      situation: crossedReads,
      anomalies: ['G2-item', 'G2', 'write-skew'],
    },
  },
)

/** The anomalies that decide whether a level has a rule, where the rule does not list its own. */
const decidingAnomalies: Readonly<Record<string, string>> = {
  'real-time': 'G-single-item-realtime',
  'session-order': 'fractured-read-process',
}

/** Lists the rules of an isolation level. The others stay in the list to name their anomalies. */
export const listIsolationRules = (level: string, hasLists: boolean): readonly Rule[] => {
  const isForbidden = ({ name, anomalies }: Rule): boolean =>
    isForbiddenAtLevel(level, decidingAnomalies[name] ?? (Array.isArray(anomalies) ? anomalies[0] : name))
  const left = [
    // Reads of registers do not reveal the order of the writes, so they rarely prove that it is wrong.
    !hasLists && isolationRules['write-order'],
    // It is a special case of read skew.
    isForbidden(isolationRules['read-skew']) && isolationRules['vanishing-transaction'],
  ]
  return Object.values(isolationRules).map((rule) =>
    isForbidden(rule) && !left.includes(rule) ? rule : onlyIfBroken(rule),
  )
}

/** Lists the rules of a checker that looks for particular anomalies. The first is its main rule. */
export const pickIsolationRules = (
  main: keyof typeof isolationRules,
  ...others: readonly (keyof typeof isolationRules)[]
): readonly Rule[] => [asMainRule(isolationRules[main]), ...others.map((name) => isolationRules[name])]
