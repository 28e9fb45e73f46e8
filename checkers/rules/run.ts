/**
 * The rules that apply to a run whatever its workload: the nodes stay up, answer in the right form, recover, and meet
 * their goals.
 */
import type { Anomaly } from '../core/checker.ts'
import { defineRules, MATCH_ANY_ANOMALY } from '../core/rule.ts'
import { successfulOperations } from './situations.ts'

/** The details are in the headline, because no table of operations shows them. */
const withSummary =
  (verb: string) =>
  ({ summary }: Anomaly): string =>
    `${verb}: ${summary}`

/** A history records these anomalies, but not their absence: it does not say whether anybody was watching. */
const unseen = (text: string) => ({ text, count: () => undefined })

export const runRules = defineRules(
  { source: 'schism; see docs/concepts/verdicts.md' },
  {
    crash: {
      says: 'no node crashes',
      broken: withSummary('crashed'),
      situation: successfulOperations,
    },
    'malformed-answer': {
      says: 'every answer has the form of its data type',
      broken: withSummary('answered garbage'),
      situation: successfulOperations,
    },
    'protocol-error': {
      says: 'a program prints only valid messages',
      broken: withSummary('broke the protocol'),
      source: "Maelstrom's protocol",
      situation: unseen('a message of a program'),
    },
    assertion: {
      says: "the system's own assertions hold",
      broken: withSummary('broke an assertion'),
      source: 'the tested system',
      situation: unseen('an assertion that a node evaluated'),
    },
    log: {
      says: 'no log reports a bug',
      broken: withSummary('logged a bug'),
      source: 'the tested system',
      // Only a run with patterns of the user records how many lines were read.
      situation: {
        text: 'a line in a log',
        count: (_, { lines }) => (lines === undefined ? undefined : Number(lines)),
      },
      anomalies: ['sanitizer-report', 'data-race', 'logged-assertion', 'log-pattern'],
    },
    'no-progress': {
      says: 'the system serves its clients once all faults are healed',
      broken: ({ type, node }) =>
        type === 'message-storm'
          ? 'exchanged messages without end'
          : `stopped serving ${node === undefined ? 'some or all of its clients' : `the clients of ${node}`}`,
      source: 'Alpern and Schneider 1985',
      situation: successfulOperations,
      anomalies: MATCH_ANY_ANOMALY,
    },
    'too-slow': {
      says: 'the latency is within its limit',
      broken: 'was slower than its limit allows',
      source: '--expect-latency',
      situation: successfulOperations,
    },
    'too-many-messages': {
      says: 'the number of messages per operation is within its limit',
      broken: 'sent more messages than its limit allows',
      source: '--expect-messages-per-op',
      situation: successfulOperations,
    },
    unavailable: {
      says: 'the share of answered operations is within its limit',
      broken: 'answered too few operations',
      source: '--expect-availability',
      situation: successfulOperations,
    },
  },
)
