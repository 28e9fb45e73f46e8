/**
 * Tests the weak levels on histories from the literature, each with the weakest level that it violates, and on edge
 * cases.
 */
import { describe, expect, test } from 'vitest'
import { type Limits, unlimited } from '../../../core/checker.ts'
import { type EventInput, History } from '../../../core/history/history.ts'
import { by, createHistoryBuilders, info } from '../../../testing/transactions.ts'
import { listAnomalyTypes, summarizeVerdict } from '../../../testing/verdicts.ts'
import { createListAppendChecker } from '../../list-append.ts'
import { createRwRegisterChecker } from '../../rw-register.ts'

const { oneByOne } = createHistoryBuilders('rw-register')

const known: readonly (readonly [name: string, History, type: string, not: string])[] = [
  [
    'seeing one write of a transaction and then missing another violates monotonic atomic view (Bailis et al. 2013)',
    oneByOne('wx1wy1', 'wx2wy2', 'ry2rx1', 'ry1rx2'),
    'observed-transaction-vanishes',
    'monotonic-atomic-view',
  ],
  [
    'repeated reads do not hide a violation of monotonic atomic view (AWDIT 0.2.1 misses this)',
    oneByOne(by(0, 'wx1'), by(0, 'wx2wy2'), by(1, 'ry2rx2rx2rx1')),
    'observed-transaction-vanishes-process',
    'strong-session-monotonic-atomic-view',
  ],
  [
    'reading two versions of one key in one transaction is a fractured read',
    oneByOne('wx1', 'wx2', 'rx1rx2'),
    'fractured-read',
    'read-atomic',
  ],
  [
    'missing one write of a transaction and then seeing another is a fractured read (Bailis et al. 2014)',
    oneByOne('wx1wy1', 'rxry1'),
    'fractured-read',
    'read-atomic',
  ],
  [
    'a session that misses its own write violates strong session read atomic (Terry et al. 1994)',
    oneByOne(by(0, 'wx1'), by(0, 'rx')),
    'fractured-read-process',
    'strong-session-read-atomic',
  ],
  [
    'seeing a reply but not the original post violates causal consistency (Lloyd et al., SOSP 2011)',
    oneByOne('wx1', 'rx1wy1', 'ry1rx'),
    'causality-violation',
    'causal-cerone',
  ],
  [
    'seeing the second write of a session but not the first violates causal consistency',
    oneByOne(by(0, 'wx1'), by(0, 'wy1'), 'ry1rx'),
    'causality-violation-process',
    'causal',
  ],
]

const judge = (history: History) => createRwRegisterChecker('causal')(history, unlimited)

describe('histories from the literature', () => {
  test.each(known)('%s', (_, history, type, not) => {
    const verdict = judge(history)
    expect([...listAnomalyTypes(verdict), ...Object.keys(verdict.stats ?? {})]).toContain(type)
    expect(String(verdict.stats?.not).split(', ')).toContain(not)
  })

  test.each([
    ['readers that see two writes in different orders', oneByOne('wx1', 'wx2', 'rx1', 'rx2', 'rx1')],
    ['long fork', oneByOne('wx1', 'wy1', 'rx1ry', 'rxry1')],
    ['lost update', oneByOne('wx1', 'rx1wx2', 'rx1wx3')],
    ['write skew', oneByOne('rxrywx1', 'rxrywy1')],
  ])('causal consistency allows %s', (_, history) => {
    expect(judge(history).valid).toBe(true)
  })
})

test('a causality violation is still reported if the history also violates session order', () => {
  const process = (steps: string) => by(0, steps)
  const history = oneByOne(...['wx1', 'rx', 'rx1wy2', 'ry2rx'].map(process))
  const at = (level: string) => createRwRegisterChecker(level)(history, unlimited)
  expect(String(at('strict-serializable').stats?.not).split(', ')).toContain('causal-cerone')
  expect(at('prefix').valid).toBe(false)
})

test('update-serializable has no search, so it is unknown if every stronger level is violated', () => {
  const skew = oneByOne('rxrywx1', 'rxrywy1')
  expect(createRwRegisterChecker('update-serializable')(skew, unlimited)).toMatchObject({
    valid: 'unknown',
    reason: 'G-update, which breaks update-serializable, is not searched for, and every stronger level is broken',
  })
  expect(createRwRegisterChecker('forward-consistent-view')(skew, unlimited).valid).toBe(true)
})

test('a long fork violates prefix consistency, but not parallel snapshot isolation', () => {
  const fork = oneByOne('wx1', 'wy1', 'rx1ry', 'rxry1')
  expect(summarizeVerdict(createRwRegisterChecker('prefix')(fork, unlimited)).types).toEqual(['long-fork'])
  expect(createRwRegisterChecker('parallel-snapshot-isolation')(fork, unlimited).valid).toBe(true)
})

describe('a list read sees the writers of all its elements', () => {
  const lists = createHistoryBuilders('list-append')

  test.each([
    [['ax1ay2', 'ax3', 'rx13ry'], 'observed-transaction-vanishes', 'monotonic-atomic-view'],
    [['ax1ay2', 'ax3', 'ryrx13'], 'fractured-read', 'read-atomic'],
    [['ay2', 'ry2ax1', 'ax3', 'ryrx13'], 'causality-violation', 'causal-cerone'],
    [[by(0, 'ay2'), by(0, 'ax1'), 'ax3', 'ryrx13'], 'causality-violation-process', 'causal'],
  ])('%j is reported as %s, which violates %s', (steps, type, not) => {
    const verdict = createListAppendChecker(not)(lists.oneByOne(...steps), unlimited)
    expect(listAnomalyTypes(verdict)).toEqual([type])
    expect(String(verdict.stats?.not).split(', ')).toContain(not)
  })

  test('a reader is valid if it also sees the other writes of those writers', () => {
    const history = lists.oneByOne('ax1ay2', 'ax3', 'ry2rx13', 'rxry')
    expect(createListAppendChecker('causal')(history, unlimited).valid).toBe(true)
  })

  test('a proof can name the writer of an element that is not the last in the list', () => {
    const history = lists.oneByOne('ax1ay2', 'ax3', 'ryrx13')
    expect(createListAppendChecker('read-atomic')(history, unlimited)).toMatchObject({
      anomalies: [
        {
          ops: [0, 2, 4],
          summary:
            'T3 read y = nil from the initial state although it had seen T1, which appended 2 to y ' +
            '(T3 read x = [1 3], which holds what T1 appended) ' +
            '(T1 is operation 0, T2 is operation 2, T3 is operation 4)',
        },
      ],
    })
  })
})

test('a proof lists the reads through which the reader saw the missed write', () => {
  expect(judge(oneByOne('wx1', 'rx1wy1', 'wz9', 'ry1rx'))).toMatchObject({
    anomalies: [
      {
        type: 'causality-violation',
        ops: [0, 2, 6],
        summary:
          'T3 read x = nil from the initial state although it had seen T1, which wrote 1 to x ' +
          '(T2 read x = 1 from T1; T3 read y = 1 from T2) ' +
          '(T1 is operation 0, T2 is operation 2, T3 is operation 6)',
        edges: [
          { from: 0, to: 2, relation: 'wr', why: 'T2 read x = 1 from T1' },
          { from: 2, to: 6, relation: 'wr', why: 'T3 read y = 1 from T2' },
        ],
      },
    ],
  })
})

test('a transaction of unknown outcome counts as committed once its write is read', () => {
  expect(judge(oneByOne(info('wx1wy1'), 'rx1ry')).valid).toBe(false)
  expect(judge(oneByOne(info('wx1wy1'), 'rxry')).valid).toBe(true)
})

describe('a long history', () => {
  /** Each transaction reads the previous one's write. The last transaction also reads the key `last` as nil. */
  const chain = (length: number, last: string): History => {
    const events: EventInput[] = []
    const add = (at: number, value: readonly (readonly unknown[])[]): void => {
      const invoked = value.map(([f, key, given]) => [f, key, f === 'r' ? null : given])
      events.push({ process: at % 40, type: 'invoke', f: 'txn', value: invoked })
      events.push({ process: at % 40, type: 'ok', f: 'txn', value })
    }
    for (let at = 0; at < length; at++) add(at, [...(at === 0 ? [] : [['r', `k${at - 1}`, 1]]), ['w', `k${at}`, 1]])
    add(length, [
      ['r', `k${length - 1}`, 1],
      ['r', last, null],
    ])
    return History.from(events)
  }

  test('is checked without a stack overflow', () => {
    // Node's stack holds about 11,000 of the smallest frames.
    expect(judge(chain(12_001, 'nothing')).valid).toBe(true)
    expect(judge(chain(12_001, 'k0'))).toMatchObject({
      anomalies: [{ type: 'causality-violation-process' }],
    })
  })

  test('is unknown if it exceeds the time or memory limit', () => {
    const history = chain(20_000, 'nothing')
    const slow: Limits = { exceeded: () => 'out of time (1 s)' }
    expect(createRwRegisterChecker('causal')(history, slow)).toMatchObject({
      valid: 'unknown',
      reason: 'out of time (1 s)',
    })
    const small: Limits = { exceeded: (bytes) => (bytes > 2e6 ? 'out of memory' : undefined) }
    expect(createRwRegisterChecker('causal')(history, small)).toMatchObject({ valid: 'unknown' })
  })
})
