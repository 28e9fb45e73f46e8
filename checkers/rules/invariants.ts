/** The rules of locks, elections, IDs, banks, files, predicates and scripted commands. */
import { defineRules, situationFromOptionalStat, situationFromStat } from '../core/rule.ts'
import { operations, overlappingWrites, overlaps, readsAfterFailure } from './situations.ts'

export const lockRules = defineRules(
  { source: 'Kleppmann 2016' },
  {
    'two-holders': {
      says: 'a lock has one holder at a time',
      broken: 'gave one lock to two clients at once',
      situation: situationFromStat('contended', 'two clients that wanted one lock'),
      isMain: true,
      isOfModel: true,
    },
    'fencing-order': {
      says: 'a later holder gets a larger fencing token',
      broken: 'gave a later holder a fencing token that was not larger',
      situation: {
        text: 'a fencing token that followed another one',
        count: (_, { tokens = 0 }) => Math.max(0, Number(tokens) - 1),
      },
    },
    'never-free': {
      says: 'a lock becomes free after its holder has released it or died',
      broken: 'kept a lock taken although nobody held it',
      source: 'Gray and Cheriton 1989',
      situation: situationFromOptionalStat('takenOver', 'an acquire after the holder had died'),
    },
  },
)

export const electionRules = defineRules(
  { source: 'Ongaro and Ousterhout 2014' },
  {
    'two-leaders': {
      says: 'a term has at most one leader',
      broken: 'had two leaders in one term',
      situation: {
        text: 'a second answer about the leader of a term',
        count: (_, { observed = 0, terms = 0 }) => Number(observed) - Number(terms),
      },
      isMain: true,
    },
    'no-agreed-leader': {
      says: 'once all faults are healed, the nodes agree on a leader',
      broken: 'has nodes that never agreed on a leader',
      situation: situationFromStat('answers', 'an answer after the last fault'),
    },
  },
)

export const idRules = defineRules(
  { source: "Jepsen's unique-ids checker" },
  {
    duplicated: {
      says: 'no ID is generated twice',
      broken: 'generated one ID twice',
      situation: {
        text: 'an ID that followed another one',
        count: (_, { acknowledged = 0 }) => Math.max(0, Number(acknowledged) - 1),
      },
      isMain: true,
    },
  },
)

const balances = situationFromStat('reads', 'a read of the balances')

export const bankRules = defineRules(
  { source: "Jepsen's bank test", isOfModel: true },
  {
    'unexpected-key': {
      says: 'only accounts that a client has opened exist',
      broken: 'returned an account that nobody had opened',
      situation: balances,
    },
    'missing-account': {
      says: 'an account keeps existing, and has a balance',
      broken: 'lost an account or its balance',
      situation: balances,
      anomalies: ['missing-account', 'nil-balance'],
    },
    'wrong-total': {
      says: 'the balances always add up to the same total',
      broken: 'showed balances that do not add up to the total',
      situation: {
        ...overlappingWrites,
        text: 'a transfer that overlapped a read or another transfer',
      },
      isMain: true,
    },
    'negative-value': {
      says: 'no balance is negative',
      broken: 'let a balance fall below zero',
      situation: operations('a transfer that was refused', ({ f, isOk }) => f === 'transfer' && !isOk),
    },
    'wrong-balance': {
      says: 'each acknowledged transfer is applied once, and no failed one',
      broken: 'lost or repeated a transfer, or applied one that had failed',
      situation: operations('an acknowledged transfer', ({ f, isOk }) => f === 'transfer' && isOk),
    },
  },
)

const fileReads = situationFromStat('reads', 'a read of a file')

export const fileRules = defineRules(
  { source: 'Ghemawat, Gobioff and Leung 2003', isOfModel: true },
  {
    lost: {
      says: 'a file has every acknowledged record that no write has replaced',
      broken: 'lost an acknowledged record of a file',
      situation: fileReads,
      isMain: true,
    },
    inconsistent: {
      says: 'after overlapping writes have succeeded, all clients see the same contents',
      broken: 'showed clients different contents of a file',
      situation: overlaps('two writes to a file that overlapped', (a, b) =>
        [a, b].every(({ f, isOk, writes }) => f === 'write' && isOk && writes[0] === a.writes[0]),
      ),
    },
    phantom: {
      says: 'a file has only records that a client has put there',
      broken: 'returned a record that no client had put there',
      situation: fileReads,
    },
    duplicated: {
      says: 'an appended record is in its file once',
      broken: 'appended a record twice',
      situation: fileReads,
    },
  },
)

export const predicateRules = defineRules(
  { source: 'Adya 1999', isOfModel: true },
  {
    'write-skew': {
      says: 'of two transactions that each insert a row if none matches, one finds the row of the other (G2)',
      broken: 'allowed write skew: two transactions each found no matching row, and inserted one',
      situation: overlaps('two inserts for one key that overlapped', (a, b) =>
        [a, b].every(({ f, writes }) => f === 'insert' && writes[0] === a.writes[0]),
      ),
      anomalies: ['G2'],
      isMain: true,
    },
    phantom: {
      says: 'a query returns the same rows each time within one transaction (phantom)',
      broken: 'allowed a phantom: one transaction got different rows from the same query',
      source: 'Berenson et al. 1995',
      situation: overlaps(
        'a scan that overlapped an insert for its key',
        (a, b) => a.isOk && a.f === 'scan' && a.reads[0] === b.writes[0],
      ),
    },
    'aborted-read': {
      says: 'a query returns no row of an aborted insert (dirty read, G1a)',
      broken: 'allowed a dirty read: a query returned the row of an aborted insert',
      situation: readsAfterFailure,
      anomalies: ['G1a'],
    },
  },
)

export const templateRules = defineRules(
  { source: "Antithesis' test templates" },
  {
    'command-failed': {
      says: 'each command of the template exits with 0',
      broken: 'failed a command of its test template',
      situation: situationFromStat('tested', 'a driver or a final check that ran to its end'),
      isMain: true,
    },
  },
)

export const scriptRules = defineRules(
  { source: 'the plan' },
  {
    'unexpected-answer': {
      says: 'each command gets the answer that the plan expects',
      broken: 'gave another answer than the plan expects',
      situation: situationFromStat('compared', 'a command with an expected answer'),
    },
  },
)
