/** More histories from the tests and issues of Elle and elle-cli. The case names note where our result differs. */
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { History } from '../../core/history/history.ts'
import { by, createHistoryBuilders, fail, info, parseMicroOperations } from '../../testing/transactions.ts'
import { summarizeVerdict } from '../../testing/verdicts.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'
import type { VersionOrderSource } from './register/order.ts'

const lists = createHistoryBuilders('list-append')
const registers = createHistoryBuilders('rw-register')

interface Case {
  readonly name: string
  readonly history: History
  /** The anomalies expected at strict serializability. The next field lists the weakest levels that are violated. */
  readonly types: readonly string[]
  readonly not: string
}

const listCases: readonly Case[] = [
  {
    name: 'a chain of dependencies that does not close is valid (Elle: G-nonadjacent-test)',
    history: lists.concurrent('rx5ay1', 'ryaz2', 'rzat3', 'rt3au4', 'ruax5'),
    types: [],
    not: 'none',
  },
  {
    name: 'a cycle with two adjacent anti-dependencies is G2-item, which snapshot isolation allows',
    history: lists.concurrent('rx5ry', 'ay1rz', 'az2at3', 'rt3ru', 'au4ax5'),
    types: ['G2-item'],
    not: 'repeatable-read',
  },
  {
    // github.com/jepsen-io/elle/issues/27
    name: 'a read that sees the second append of a process but not the first is G-single-item-process',
    history: History.from([
      { type: 'invoke', process: 0, f: 'txn', value: parseMicroOperations('list-append', 'rxry') },
      ...[...lists.oneByOne(by(1, 'ax1'), by(1, 'ay2'))].map(({ type, process, f, value }) => {
        return { type, process, f, value }
      }),
      { type: 'ok', process: 0, f: 'txn', value: parseMicroOperations('list-append', 'rxry2') },
    ]),
    types: ['G-single-item-process'],
    not: 'causal',
  },
  {
    name: 'read skew is G-single-item and also violates monotonic atomic view (Elle: rr-g-single-item-test)',
    history: lists.concurrent('ax1ay1', 'rx1ry'),
    types: ['G-single-item'],
    not: 'monotonic-view, monotonic-atomic-view',
  },
  {
    name: 'a history with a duplicate element and a G1c cycle gets both anomalies (Elle: checker-test)',
    history: lists.concurrent('ax1ry1', 'ax2ay1', 'rx121'),
    types: ['G1c', 'duplicate-elements'],
    not: 'read-uncommitted',
  },
  {
    name: 'a history with an internal inconsistency and a G0 cycle gets both anomalies (Elle: checker-test)',
    history: lists.concurrent('ax1ax2ax4', 'ax3rx1234'),
    types: ['G0', 'internal'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of a later append of the same transaction, out of order, is a future read and cyclic-versions',
    history: lists.concurrent('ax1rx01ax0ax3'),
    types: ['cyclic-versions', 'future-read'],
    not: 'read-uncommitted',
  },
  {
    name: 'a list that mixes failed, indeterminate and ok appends has G1a and a dirty update (Elle: dirty-update-info-fail)',
    history: lists.concurrent(
      'ax1',
      info('ax2'),
      info('ax3'),
      'ax4',
      fail('ax5'),
      info('ax6'),
      fail('ax7'),
      fail('ax8'),
      'ax9',
      'rx123456789',
    ),
    types: ['G1a', 'dirty-update'],
    not: 'read-committed',
  },
  {
    name: 'reading an intermediate state and then the final state is G1b and internal (Elle: partial-read-single-txn)',
    history: lists.oneByOne('ax1ax2', 'rx1rx12'),
    types: ['G-single-item', 'G1b', 'internal'],
    not: 'read-committed',
  },
  {
    name: 'reading a list before and after another transaction appends is G-single-item and internal (Elle: partial-read-twice)',
    history: lists.oneByOne('ax1', 'ax2', 'rx1rx12'),
    types: ['G-single-item', 'internal'],
    not: 'read-atomic, consistent-view, repeatable-read',
  },
  {
    name: 'a read that misses an append of its own transaction is an internal anomaly (Elle: internal-unknown-prefix)',
    history: lists.oneByOne('ax1', 'ax2rx1'),
    types: ['internal'],
    not: 'read-atomic',
  },
  {
    // github.com/jepsen-io/elle/issues/28
    name: 'a transaction that reads its own later append has a future read, not a lost update',
    history: lists.concurrent('rx1ax1', 'rx1ax2'),
    types: ['future-read'],
    not: 'read-committed',
  },
  {
    name: 'incompatible reads that contradict process order are also G0-process, where Elle reports only real time',
    history: lists.oneByOne(by(0, 'ax1'), by(0, 'ax3'), by(1, 'rx13'), by(0, 'ax2'), by(1, 'rx123')),
    types: ['G0-process', 'incompatible-order'],
    not: 'read-committed, strong-session-read-uncommitted',
  },
]

const registerCases: readonly (Case & { readonly sources?: readonly VersionOrderSource[] })[] = [
  {
    name: 'two transactions that read from each other on one register are G1c (Elle: wr-graph-test)',
    history: registers.concurrent('rx1wx2', 'rx2wx1'),
    types: ['G1c'],
    not: 'read-committed',
  },
  {
    name: 'a process that reads a value and writes it only later is G1c-process (Elle: process-anomaly)',
    history: registers.oneByOne(by(0, 'rx1'), by(0, 'wx1')),
    types: ['G1c-process'],
    not: 'strong-session-read-committed',
  },
  {
    name: 'two updates by one process that read the same version are a lost update (Elle: g-single-misattribution-test)',
    history: registers.oneByOne(by(4, 'wx4wy1'), by(4, 'ry1wy2'), by(4, 'ry1wy3')),
    sources: ['wfr-keys'],
    types: ['G-single-item-process', 'G2-item', 'lost-update'],
    not: 'cursor-stability, update-atomic, strong-session-read-atomic',
  },
  {
    name: 'write skew between sequential transactions is both G2-item and G-single-item-realtime (Elle: g2-item)',
    history: registers.oneByOne('rxwy1', 'rywx1'),
    types: ['G-single-item-realtime', 'G2-item'],
    not: 'repeatable-read, strong-snapshot-isolation',
  },
  {
    // github.com/jepsen-io/elle/issues/28
    name: 'a transaction that reads its own later write has a future read, not a lost update',
    history: registers.concurrent('rx2wx2', 'rx2wx3'),
    types: ['future-read'],
    not: 'read-committed',
  },
  {
    // github.com/ligurio/elle-cli/issues/47
    name: 'two processes that each write and then read the value of the other have a fractured read, which Elle misses',
    history: registers.oneByOne(by(1, 'wx1'), by(2, 'wx2'), by(1, 'rx2'), by(2, 'rx1')),
    types: ['fractured-read-process'],
    not: 'strong-session-read-atomic',
  },
  {
    name: 'with linearizable keys, two processes that each read the value of the other give cyclic-versions',
    history: registers.oneByOne(by(1, 'wx1'), by(2, 'wx2'), by(1, 'rx2'), by(2, 'rx1')),
    sources: ['linearizable-keys'],
    types: ['cyclic-versions'],
    not: 'read-uncommitted',
  },
]

test.each(listCases)('$name', ({ history, types, not }) => {
  expect(summarizeVerdict(createListAppendChecker('strict-serializable')(history, unlimited))).toMatchObject({
    types,
    not,
  })
})

test.each(registerCases)('$name', ({ history, sources, types, not }) => {
  const verdict = createRwRegisterChecker('strict-serializable', sources)(history, unlimited)
  expect(summarizeVerdict(verdict)).toMatchObject({ types, not })
})
