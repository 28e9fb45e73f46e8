/**
 * Tests `list-append` on hand-written histories. Each case lists all expected anomalies and the weakest violated
 * levels.
 */
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { by, createHistoryBuilders, fail, info } from '../testing/transactions.ts'
import { summarizeVerdict } from '../testing/verdicts.ts'
import { createListAppendChecker } from './list-append.ts'

const { concurrent, oneByOne } = createHistoryBuilders('list-append')

const judge = (history: History, level = 'strict-serializable') =>
  summarizeVerdict(createListAppendChecker(level)(history, unlimited))

interface Case {
  readonly name: string
  readonly history: History
  readonly level?: string
  /** The expected anomalies. The next field lists the weakest levels that are violated. */
  readonly types: readonly string[]
  readonly not: string
}

/** From Elle's list_append_test.clj, unless noted otherwise. */
const cases: readonly Case[] = [
  {
    name: 'a cycle of ww edges is G0',
    history: concurrent('ax1ay1', 'ax2ay2', 'rx12ry21'),
    types: ['G0'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of a failed append is G1a',
    history: concurrent(fail('ax1'), 'rx1'),
    types: ['G1a'],
    not: 'read-committed',
  },
  {
    name: 'a read of an intermediate state is G1b',
    history: concurrent('ax1ax2', 'rx1'),
    types: ['G-single-item', 'G1b'],
    not: 'read-committed',
  },
  {
    name: 'a transaction may read its own intermediate state',
    history: concurrent('ax1rx1ax2'),
    types: [],
    not: 'none',
  },
  {
    name: 'a cycle of ww and wr edges is G1c',
    history: concurrent('ax1ry1', 'ax2ay1', 'rx12ry1'),
    types: ['G1c'],
    not: 'read-committed',
  },
  {
    name: 'read skew is G-single-item',
    history: concurrent('ax1ay1', 'ax2ry', 'rx12'),
    types: ['G-single-item'],
    not: 'consistent-view, repeatable-read',
  },
  {
    name: 'write skew is G2-item',
    history: concurrent('ax1ry', 'ay1rx'),
    types: ['G2-item'],
    not: 'repeatable-read',
  },
  {
    name: 'a read that misses a completed append violates strong snapshot isolation',
    history: oneByOne('ax1', 'ax2', 'rx1', 'rx12'),
    types: ['G-single-item-realtime'],
    not: 'strong-snapshot-isolation',
  },
  {
    name: 'a read that misses an earlier append of its process is G-single-item-process',
    history: oneByOne(by(0, 'ax1'), by(1, 'ax2'), by(1, 'rx1'), by(2, 'rx12')),
    types: ['G-single-item-process'],
    not: 'strong-session-read-atomic',
  },
  {
    // github.com/jepsen-io/elle/issues/17
    name: 'a cycle with two separated anti-dependencies and a process edge is G-nonadjacent-item-process',
    history: oneByOne(by(0, 'rxrz1'), by(1, 'ax1'), by(1, 'rz'), by(2, 'az1')),
    level: 'strong-session-snapshot-isolation',
    types: ['G-nonadjacent-item-process'],
    not: 'strong-session-snapshot-isolation, strong-read-committed',
  },
  {
    name: 'two reads where neither is a prefix of the other are an incompatible order',
    history: concurrent('ax1ry1', 'ax2', 'ax3ay1', 'rx13', 'rx123'),
    types: ['G1c', 'incompatible-order'],
    not: 'read-committed',
  },
  {
    name: 'a committed append directly after a failed one is a dirty update',
    history: concurrent(fail('ax1'), 'ax2', 'rx12'),
    types: ['G1a', 'dirty-update'],
    not: 'read-committed',
  },
  {
    name: 'a dirty update is found even if an indeterminate append lies in between',
    history: concurrent(fail('ax1'), info('ax2'), 'ax3', 'rx123'),
    types: ['G1a', 'dirty-update'],
    not: 'read-committed',
  },
  {
    name: 'a failed append that no read saw causes no dirty update',
    history: concurrent(fail('ax1'), 'ax2', 'rx2'),
    types: [],
    not: 'none',
  },
  {
    name: 'a list with an element twice is reported as duplicate-elements',
    history: concurrent('ax1', 'ax2', 'rx121'),
    types: ['duplicate-elements'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read that does not end with the last append of its transaction is an internal anomaly',
    history: concurrent('ax3rx1234', 'ax1', 'ax2', 'ax4'),
    types: ['G1c', 'internal'],
    not: 'read-committed',
  },
  {
    name: 'a second read that misses an append of its own transaction is an internal anomaly',
    history: concurrent('rx12ax3rx12', 'ax1ax2'),
    types: ['internal'],
    not: 'read-atomic',
  },
  {
    name: 'reading an empty list after appending to it is an internal anomaly (seen in FaunaDB)',
    history: concurrent('ax6rx'),
    types: ['internal'],
    not: 'read-atomic',
  },
  {
    name: 'reads that reflect the appends of their own transaction are valid',
    history: concurrent('ry56ax3rx123ax4rx1234', 'ax1ax2ay5ay6'),
    types: [],
    not: 'none',
  },
  {
    name: 'a read of an element that its transaction appends later is a future read',
    history: concurrent('rx1ax1'),
    types: ['future-read'],
    not: 'read-committed',
  },
  {
    name: 'an append that no read saw is ordered after all appends that were read',
    history: concurrent('ax1ay1', 'ax2ay2', 'ax3ay3', 'rx12', 'ry2'),
    types: ['G-single-item', 'G0'],
    not: 'read-uncommitted',
  },
  {
    name: 'a long fork is G-nonadjacent-item',
    history: concurrent('ax1', 'rx1ry', 'ay1', 'ry1rx'),
    types: ['G-nonadjacent-item'],
    not: 'prefix, repeatable-read',
  },
  {
    name: 'two transactions that read the same list and append to it are a lost update',
    history: concurrent('ax0', 'rx0ax1', 'rx0ax2'),
    types: ['G2-item', 'lost-update'],
    not: 'cursor-stability, update-atomic',
  },
  {
    name: 'two appends by one transaction are not a lost update',
    history: oneByOne('rxax1ax2', 'rx12'),
    types: [],
    not: 'none',
  },
  {
    // github.com/jepsen-io/elle/issues/21
    name: 'a cycle of wr and process edges is G1c-process',
    history: oneByOne(by(1, 'rx1ay1'), by(2, 'ry1'), by(2, 'ax1')),
    types: ['G1c-process'],
    not: 'strong-session-read-committed',
  },
  {
    name: 'a cycle that alternates wr and rw edges over four keys is G-nonadjacent-item',
    history: concurrent('ax1at1', 'rx1ry', 'ay1az2', 'rz2rt'),
    types: ['G-nonadjacent-item'],
    not: 'prefix, repeatable-read',
  },
  {
    name: 'the reads of a transaction of unknown outcome are ignored',
    history: concurrent(info('ax2ry'), 'ax1ay1', 'rx12ry1'),
    types: [],
    not: 'none',
  },
  {
    name: 'the serializable history in figure 3 of Adya, Liskov and O’Neil 2000 is valid',
    history: concurrent('az1ax1ay1', 'rx1ay2', 'ry12az3', 'rz13'),
    types: [],
    not: 'none',
  },
  {
    name: 'Elle’s si-without-g-single.edn has G2-item but no G-single',
    history: oneByOne('ax2', 'ay1rx', 'rzryax5', 'az2rx2'),
    level: 'serializable',
    types: ['G2-item'],
    not: 'repeatable-read, strong-snapshot-isolation',
  },
  {
    name: 'the TiDB history from the Elle paper (paper-example.edn) is G-single-item',
    history: oneByOne('ax1ax3ax4ay2ay3ay4ay5az1az2', 'ay8rx134', 'az4ry23458rz124rx134', 'at1rx134ry2345az3'),
    level: 'serializable',
    types: ['G-single-item'],
    not: 'consistent-view, repeatable-read',
  },
  {
    name: 'a list with the appends of a transaction reversed, or only the second, is cyclic-versions (Elle misses both)',
    history: concurrent('ax1ax2ay1ay2', 'rx21', 'ry2'),
    types: ['G-single-item', 'G1b', 'cyclic-versions', 'cyclic-versions'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of an element that was never appended is a garbage read',
    history: concurrent('rx1'),
    types: ['garbage-read'],
    not: 'read-committed',
  },
  {
    name: 'a garbage element that occurs twice is also reported as a duplicate',
    history: concurrent('rx99'),
    types: ['duplicate-elements', 'garbage-read'],
    not: 'read-uncommitted',
  },
  {
    name: 'a read of an append that starts later and fails is G1a',
    history: oneByOne('rx1', fail('ax1')),
    types: ['G1a'],
    not: 'read-committed',
  },
  {
    name: 'several appends after one failed append count as one dirty update',
    history: concurrent(fail('ax1'), 'ax2', 'ax3', 'rx123'),
    types: ['G1a', 'dirty-update'],
    not: 'read-committed',
  },
  {
    name: 'appending after a read of an intermediate state is G1b, not a lost update',
    history: concurrent('rxax1rx1ax2', 'rx1ax3'),
    types: ['G-single-item', 'G1b'],
    not: 'read-committed',
  },
]

describe('hand-written histories', () => {
  test.each(cases)('$name', ({ history, level, types, not }) => {
    const found = judge(history, level)
    expect(found.types).toEqual(types)
    expect(found.not).toBe(not)
    expect(found.verdict.valid).toBe(types.length === 0)
  })
})
