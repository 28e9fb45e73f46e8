/**
 * The rules of the consistency models of single objects: linearizability, sequential consistency and the session
 * guarantees.
 */

import type { Anomaly } from '../core/checker.ts'
import type { History, Operation } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'
import type { Model } from '../core/model.ts'
import { asMainRule, defineRules, MATCH_ANY_ANOMALY, type Rule, type Situation } from '../core/rule.ts'
import { isAnswered } from '../shared/answered.ts'
import { pluralize } from '../shared/format.ts'
import {
  countOutcomes,
  ifInvoked,
  operations,
  overlappingWrites,
  reads,
  readsAfterDependentWrite,
  readsAfterOwnWrite,
  readsAfterTwoWrites,
  readsAfterWrite,
  repeatedReads,
  successfulOperations,
} from './situations.ts'

/** A longer proof was not minimized, so its operations do not show which rule broke. */
const MAX_PROOF = 50

/** Makes a test of anomalies from a test of the operations in their proofs. */
const byProof =
  (fits: (proof: readonly Operation[]) => boolean) =>
  ({ ops }: Anomaly, history: History): boolean => {
    if (ops.length > MAX_PROOF) return false
    const positions = ops.map((index) => history.columns.index.indexOf(index))
    return fits(positions.filter((at) => at >= 0).map((at) => history.operation(at)))
  }

const isCas = ({ invoke, outcome }: Operation, wanted: Operation['outcome']): boolean =>
  invoke.f === 'cas' && outcome === wanted

/** Whether only the conditions of successful compare-and-sets can contradict the other operations. */
const blamesCondition = (proof: readonly Operation[]): boolean =>
  proof.some((one) => isCas(one, 'ok')) && !proof.some((one) => isRead(one) || isCas(one, 'fail'))

const deletesIf = (value: unknown): boolean => Array.isArray(value) && value[1] === null

const isRead = ({ invoke }: Operation): boolean => invoke.f === 'read'

const isSequential = (proof: readonly Operation[]): boolean =>
  proof
    .toSorted((a, b) => a.invoke.index - b.invoke.index)
    .every(({ invoke }, nth, all) => nth === 0 || (all[nth - 1]!.completion?.index ?? Infinity) < invoke.index)

const falseConditions = operations('a compare-and-set whose condition was false', ({ f, isOk }) => f === 'cas' && !isOk)

/**
 * A client may report a refusal as an error. The checker ignores such a failure, so it could not see a wrong refusal.
 */
const trueConditions: Situation = {
  text: 'a compare-and-set that succeeded, and one that was refused without an error',
  count: (history) =>
    countOutcomes(history, ({ f, isOk, start }) => f === 'cas' && !isOk && isAnswered(history, start)) > 0
      ? countOutcomes(history, ({ f, isOk }) => f === 'cas' && isOk)
      : 0,
}

const describeNoOrder = ({ ops }: Anomaly): string =>
  `is not linearizable: no order explains ${pluralize(ops.length, 'operation')}`

export const objectRules = defineRules(
  { source: 'Herlihy and Wing 1990', isOfModel: true },
  {
    'stale-read': {
      says: 'a read does not return a value that was overwritten before it began',
      broken: 'answered a read with a stale value',
      situation: readsAfterWrite,
      isMain: true,
    },
    'conditional-delete': {
      says: 'a conditional delete removes only the value that it expects',
      broken: 'let a conditional delete remove another value than it expected',
      situation: ifInvoked(
        'delete',
        ifInvoked('cas', {
          text: 'a conditional delete (--option deletes=conditional)',
          count: (history) => countOutcomes(history, ({ start }) => deletesIf(history.columns.value.at(start))),
        }),
      ),
      anomalies: byProof(
        (proof) => blamesCondition(proof) && proof.every(({ invoke }) => invoke.f !== 'cas' || deletesIf(invoke.value)),
      ),
    },
    'false-condition': {
      says: 'a compare-and-set succeeds only if its condition is true',
      broken: 'let a compare-and-set succeed although its condition was false',
      situation: ifInvoked('cas', falseConditions),
      anomalies: byProof(blamesCondition),
      isMain: true,
    },
    'true-condition': {
      says: 'a compare-and-set is refused only if its condition is false',
      broken: 'refused a compare-and-set although its condition was true',
      situation: ifInvoked('cas', trueConditions),
      // A refusal that reports the value it saw may be wrong about that value instead.
      anomalies: byProof((proof) =>
        proof.some((one) => isCas(one, 'fail') && fieldsOf(one.completion!.value).length !== 3),
      ),
    },
    phantom: {
      says: 'a read returns only values that a client has written',
      broken: 'returned a value that no client had written',
      situation: reads,
      anomalies: (anomaly, history) =>
        ['phantom', 'thin-air-read', 'future-read'].includes(anomaly.type) ||
        byProof((proof) => proof.length === 1 && isRead(proof[0]!))(anomaly, history),
    },
    'wrong-result': {
      says: 'an operation returns what the operations before it imply',
      broken: describeNoOrder,
      situation: successfulOperations,
      anomalies: byProof(isSequential),
    },
    linearizable: {
      says: 'operations that overlap take effect one after the other, each at one moment',
      broken: describeNoOrder,
      situation: overlappingWrites,
      anomalies: MATCH_ANY_ANOMALY,
    },
    sequential: {
      says: 'all operations fit into one order that keeps the order of each client',
      broken: 'is not sequentially consistent: the clients saw no common order of the operations',
      source: 'Lamport 1979',
      situation: successfulOperations,
      anomalies: MATCH_ANY_ANOMALY,
    },
    'too-stale': {
      says: 'a read is not staler than the configured limit',
      broken: 'answered a read with a value that was staler than allowed',
      source: 'Aiyer, Alvisi and Bazzi 2005; Golab, Li and Shah 2011',
      situation: readsAfterWrite,
      anomalies: MATCH_ANY_ANOMALY,
    },
  },
)

export const sessionRules = defineRules(
  { source: 'Terry et al. 1994', isOfModel: true },
  {
    'read-your-writes': {
      says: 'a client sees its own writes',
      broken: 'hid a write from the client that had made it',
      situation: readsAfterOwnWrite,
    },
    'monotonic-reads': {
      says: 'the reads of a client never go back in time',
      broken: 'showed a client an older state than it had seen before',
      situation: repeatedReads,
      anomalies: ['monotonic-reads', 'non-monotonic-read'],
    },
    'monotonic-writes': {
      says: 'a client that sees a write also sees the earlier writes of its writer',
      broken: 'showed the writes of one client out of order',
      situation: readsAfterTwoWrites,
    },
    'writes-follow-reads': {
      says: 'a client that sees a write also sees what its writer had read',
      broken: 'showed a write without an earlier write that its writer had read',
      situation: readsAfterDependentWrite,
    },
    pram: {
      says: 'each client sees all writes in one order that keeps the order of each writer',
      broken: 'showed a client writes in an order that their writers rule out',
      source: 'Lipton and Sandberg 1988',
      situation: readsAfterTwoWrites,
    },
    causal: {
      says: 'a client sees each write after the writes that it depends on',
      broken: 'is not causally consistent: a client saw writes in an order that causality rules out',
      source: 'Bouajjani, Enea, Guerraoui and Hamza 2017',
      situation: readsAfterWrite,
      anomalies: MATCH_ANY_ANOMALY,
    },
    'consistent-prefix': {
      says: 'every read shows a prefix of one order of all writes',
      broken: 'showed states that are no prefixes of one order of the writes',
      source: 'Terry 2013',
      situation: readsAfterTwoWrites,
      anomalies: MATCH_ANY_ANOMALY,
    },
  },
)

/** The rules of linearizability for a model. Registers have the most, because their violations are easiest to name. */
export const listLinearizabilityRules = ({ registers }: Model): readonly Rule[] =>
  registers === undefined
    ? [objectRules['wrong-result'], asMainRule(objectRules.linearizable)]
    : [
        objectRules['stale-read'],
        ...(registers.cas ? [objectRules['conditional-delete'], objectRules['false-condition']] : []),
        ...(registers.cas && registers.failedCas === 'observe' ? [objectRules['true-condition']] : []),
        objectRules.phantom,
        objectRules.linearizable,
      ]
