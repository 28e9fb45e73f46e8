import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import mutex from '../../models/mutex.ts'
import { linearizable } from '../../strong-consistency/linearizable/index.ts'
import { hasFencingViolation, hasTwoHolders } from '../../testing/basics.ts'
import { parseHistoryLines, restrictToOperations } from '../../testing/histories.ts'
import { interleavings } from '../../testing/interleavings.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createLockSafetyChecker, lockSafetyChecker } from './index.ts'

const numRuns = propertyRuns(600)
const judge = (...text: readonly string[]): Verdict => lockSafetyChecker(parseHistoryLines(...text), unlimited)
const okOperation = (process: number, f: string, value = ''): string[] => [
  `${process} invoke ${f}`,
  `${process} ok ${f}${value === '' ? '' : ` ${value}`}`,
]

describe('a lock is safe when', () => {
  const valid: Record<string, readonly string[]> = {
    'a second process acquires it after the first has released it': [
      ...okOperation(0, 'acquire'),
      ...okOperation(0, 'release'),
      ...okOperation(1, 'acquire'),
    ],
    'the next acquire is acknowledged while the release is under way': [
      ...okOperation(0, 'acquire'),
      '0 invoke release',
      '1 invoke acquire',
      '1 ok acquire',
      '0 ok release',
    ],
    'another process acquires it after an indeterminate release': [
      ...okOperation(0, 'acquire'),
      '0 invoke release',
      '0 info release !timeout',
      ...okOperation(1, 'acquire'),
    ],
    'an indeterminate acquire overlaps with a holder': [
      ...okOperation(0, 'acquire'),
      '1 invoke acquire',
      '1 info acquire !timeout',
    ],
    'its holder acquires it again and gets the same token': [
      ...okOperation(0, 'acquire', '7'),
      ...okOperation(0, 'acquire', '7'),
    ],
    'two processes hold different locks at the same time': [
      '0 invoke acquire@x',
      '0 ok acquire@x',
      '1 invoke acquire@y',
      '1 ok acquire@y',
    ],
    'it is released by a new process whose client name is unknown': [
      '0 invoke acquire',
      '0 ok acquire {"client":"n1","fence":7}',
      '3 invoke release',
      '3 info release !timeout',
      '1 invoke acquire',
      '1 ok acquire {"client":"n2","fence":8}',
    ],
    'the later of two concurrent acquires gets the smaller token': [
      '0 invoke acquire',
      '1 invoke acquire',
      '0 ok acquire 2',
      '0 invoke release',
      '0 ok release',
      '1 ok acquire 1',
    ],
  }
  for (const [name, text] of Object.entries(valid))
    test(name, () => {
      expect(judge(...text).valid).toBe(true)
    })
})

describe('a lock is not safe when', () => {
  // Jepsen on etcd 3.4.3 (2020), §3.3 Locks: two clients hold one lock at the same time.
  test('two processes hold it at the same moment', () => {
    const [anomaly] = listAnomalies(
      judge(...okOperation(0, 'acquire'), ...okOperation(1, 'acquire'), ...okOperation(0, 'release')),
    )
    expect(anomaly).toEqual({
      type: 'two-holders',
      ops: [0, 2],
      summary:
        'the lock had two holders at event 3: process 0 acquired it at event 1 and held it at least until ' +
        'event 4, and process 1 acquired it at event 3',
    })
  })

  test('another process acquires it after a release that failed', () => {
    const failed = [...okOperation(0, 'acquire'), '0 invoke release', '0 fail release']
    expect(listAnomalies(judge(...failed, ...okOperation(1, 'acquire')))).toMatchObject([
      { type: 'two-holders', ops: [0, 4] },
    ])
    // The second release succeeds and frees the lock.
    expect(judge(...failed, ...okOperation(0, 'release'), ...okOperation(1, 'acquire')).valid).toBe(true)
  })

  // Kleppmann, "How to do distributed locking" (2016): the token increases with every acquire.
  test('a later acquire is given a smaller token', () => {
    const text = [...okOperation(0, 'acquire', '34'), ...okOperation(0, 'release'), ...okOperation(1, 'acquire', '33')]
    expect(listAnomalies(judge(...text))).toMatchObject([
      {
        type: 'fencing-order',
        ops: [0, 4],
        summary:
          'process 1 acquired the lock at event 5 and was given the token 33, although process 0 had got 34 ' +
          'at event 1, before it began',
      },
    ])
  })

  test('two overlapping acquires are given the same token', () => {
    const text = [
      '0 invoke acquire',
      '1 invoke acquire',
      '0 ok acquire {"token":2}',
      '0 invoke release',
      '0 ok release',
      '1 ok acquire {"token":2}',
    ]
    expect(listAnomalies(judge(...text))).toMatchObject([{ type: 'fencing-order', ops: [0, 1] }])
  })

  test('a process is given a smaller token after a release that failed', () => {
    const text = [...okOperation(0, 'acquire', '5'), '0 invoke release', '0 fail release !not-held']
    expect(listAnomalies(judge(...text, ...okOperation(0, 'acquire', '3')))).toMatchObject([
      { type: 'fencing-order', ops: [0, 4] },
    ])
  })

  test('a client is given a token that another process has already received', () => {
    const text = [
      ...okOperation(1, 'acquire', '2'),
      '1 invoke acquire',
      '3 invoke acquire',
      '1 ok acquire 3',
      '1 invoke release',
      '3 ok acquire 3',
      '1 ok release',
    ]
    expect(listAnomalies(judge(...text))).toMatchObject([{ type: 'fencing-order', ops: [2, 3] }])
  })

  test('a process is given its old token after it released the lock', () => {
    const text = [...okOperation(0, 'acquire', '5'), ...okOperation(0, 'release'), ...okOperation(0, 'acquire', '5')]
    expect(listAnomalies(judge(...text))).toMatchObject([
      { ops: [0, 2, 4], summary: expect.stringContaining('and had released it at event 2') },
    ])
  })

  test('the token decreases from one lease to the next', () => {
    const at = (ms: number, type: EventInput['type'], value: unknown): EventInput => ({
      time: ms * 1e6,
      process: 0,
      type,
      f: 'acquire',
      value,
    })
    const events = [at(0, 'invoke', null), at(1, 'ok', 5), at(20, 'invoke', null), at(21, 'ok', 4)]
    const verdict = createLockSafetyChecker({ leaseMs: 10 })(History.from(events), unlimited)
    expect(listAnomalies(verdict)).toMatchObject([{ type: 'fencing-order', ops: [0, 2] }])
  })
})

test('string tokens make the fencing order unknown, but two holders are still detected', () => {
  const first = okOperation(0, 'acquire', '{"token":"b7"}')
  const second = okOperation(1, 'acquire', '{"token":"a9"}')
  expect(judge(...first, ...okOperation(0, 'release'), ...second)).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('fencing tokens such as "b7" grow cannot be told'),
  })
  expect(listAnomalies(judge(...first, ...second))).toMatchObject([{ type: 'two-holders' }])
  expect(judge(...okOperation(0, 'acquire', '"OK"')).valid).toBe(true)
})

test('with fenced holders, two holders are counted but are not a violation', () => {
  const history = parseHistoryLines(...okOperation(0, 'acquire', '1'), ...okOperation(1, 'acquire', '2'))
  expect(createLockSafetyChecker({ holders: 'fenced' })(history, unlimited)).toMatchObject({
    valid: true,
    stats: { twoHolders: 1, tokens: 2 },
  })
})

test('fenced holders need tokens', () => {
  const judgeTokens = (first: string, second: string) =>
    createLockSafetyChecker({ holders: 'fenced' })(
      parseHistoryLines(...okOperation(0, 'acquire', first), ...okOperation(1, 'acquire', second)),
      unlimited,
    )
  expect(listAnomalies(judgeTokens('null', 'null'))).toMatchObject([{ type: 'two-holders' }])
  expect(judgeTokens('1', 'null')).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('1 of 2 acquires returned no fencing token'),
  })
})

test('a process stops holding the lock when its lease expires, and leases require timestamps', () => {
  const at = (time: number, process: number, type: EventInput['type']): EventInput => ({
    time: time * 1e6,
    process,
    type,
    f: 'acquire',
    value: null,
  })
  const events = [at(0, 0, 'invoke'), at(5, 0, 'ok'), at(15, 1, 'invoke'), at(20, 1, 'ok')]
  const judged = (leaseMs: number) => createLockSafetyChecker({ leaseMs })(History.from(events), unlimited)
  expect(judged(20).valid).toBe(true)
  expect(judged(21).valid).toBe(false)
  expect(
    createLockSafetyChecker({ leaseMs: 20 })(parseHistoryLines(...okOperation(0, 'acquire')), unlimited),
  ).toMatchObject({
    reason: 'lock-safety cannot read this history: a lease needs times, and the events have none',
  })
})

test('a renewed lease lasts until the release', () => {
  const judged = (released: string) => {
    const text = [...okOperation(0, 'acquire'), ...okOperation(1, 'acquire'), ...okOperation(0, 'release', released)]
    const events = [...parseHistoryLines(...text)].map((event, nth) => ({
      ...event,
      time: nth * 1e6,
    }))
    return createLockSafetyChecker({ leaseMs: 2 })(History.from(events), unlimited)
  }
  expect(judged('').valid).toBe(true)
  expect(listAnomalies(judged('{"renewed":true}'))).toMatchObject([{ type: 'two-holders', ops: [0, 2, 4] }])
})

test('on random histories the checker agrees with the oracle, and every proof is minimal', async () => {
  const histories = interleavings({
    call: fc.record(
      {
        f: fc.constantFrom('acquire', 'acquire', 'release'),
        key: fc.constant('x'),
        value: fc.constant(null),
      },
      { requiredKeys: ['f', 'value'] },
    ),
    answer: ({ f }, pick) => {
      if (f === 'release') return pick % 2 === 0 ? null : { renewed: true }
      if (pick % 4 === 0) return null
      // Include tokens above 2^53, which the checker would confuse if it compared them as doubles.
      const token = [pick % 5, `${pick % 5}`, `${2n ** 53n + BigInt(pick % 5)}`][(pick >> 3) % 3]
      return pick % 4 === 1 ? { token } : token
    },
    maxEvents: 20,
  })
  await fc.assert(
    fc.property(histories, fc.constantFrom(undefined, 2, 5), (history, leaseMs) => {
      const options = leaseMs === undefined ? {} : { leaseMs }
      const hasAnomaly = (type: string, some: History): boolean =>
        type === 'two-holders' ? hasTwoHolders(some, leaseMs) : hasFencingViolation(some)
      const verdict = createLockSafetyChecker(options)(history, unlimited)
      // Skip histories without timestamps, because leases cannot be checked on them.
      if (verdict.valid === 'unknown' && leaseMs !== undefined && !history.timed) return
      for (const type of ['two-holders', 'fencing-order'])
        expect(listAnomalies(verdict).some((one) => one.type === type)).toBe(hasAnomaly(type, history))
      for (const { type, ops } of listAnomalies(verdict)) {
        expect(hasAnomaly(type, restrictToOperations(history, ops))).toBe(true)
        for (const op of ops)
          expect(
            hasAnomaly(
              type,
              restrictToOperations(
                history,
                ops.filter((o) => o !== op),
              ),
            ),
          ).toBe(false)
      }
    }),
    { numRuns },
  )
})

/** Whether every process alternates between acquire and release, ignoring failed operations. */
const takesTurns = (history: History): boolean => {
  const holders = new Set<unknown>()
  for (const { invoke, outcome } of history.operations()) {
    if (outcome === 'fail') continue
    const { f, process } = invoke
    if (holders.has(process) === (f === 'acquire')) return false
    if (f === 'acquire') holders.add(process)
    else holders.delete(process)
  }
  return true
}

test('agrees with linearizability against mutex if every process alternates between acquire and release', async () => {
  const histories = interleavings({
    call: fc.record({ f: fc.constantFrom('acquire', 'release'), value: fc.constant(null) }),
    answer: () => null,
    maxEvents: 14,
  })
  const seen = { true: 0, false: 0 }
  await assertWithCoverage(
    fc.property(histories, (history) => {
      if (!takesTurns(history)) return
      const isValid = listAnomalies(lockSafetyChecker(history, unlimited)).length === 0
      seen[`${isValid}`]++
      expect(linearizable(mutex)(history, unlimited).valid).toBe(isValid)
    }),
    { numRuns: numRuns * 5 },
    () => expect(Math.min(seen.true, seen.false)).toBeGreaterThan(numRuns / 100),
  )
})
