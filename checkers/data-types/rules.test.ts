/**
 * Tests the checkers that are built on shared/rules.ts. Each is compared with an oracle that enumerates what a correct
 * system could answer, and has one history for each anomaly.
 */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import directory from '../models/directory.ts'
import { linearizable } from '../strong-consistency/linearizable/index.ts'
import { listPermutations } from '../testing/causal-oracle.ts'
import { restrictToOperations } from '../testing/histories.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalyTypes } from '../testing/verdicts.ts'
import { createDeliveryChecker } from './delivery.ts'
import { createFileContentsChecker } from './file-contents.ts'
import { createJobOutputChecker } from './job-output.ts'
import { createSagaOutcomeChecker } from './saga-outcome.ts'
import { watchOrderChecker } from './watch-order.ts'

type Outcome = 'ok' | 'fail' | 'info'
type Op = readonly [f: string, value: unknown, outcome?: Outcome]

/**
 * Builds a history from successive rounds. The operations within a round are concurrent. Events are one second apart.
 */
const inRounds = (...rounds: readonly (readonly Op[])[]): History => {
  let fresh = 100
  const events = rounds.flatMap((round) => {
    const ends = round.map(([f, value, type = 'ok'], nth) => ({
      process: type === 'info' ? fresh++ : nth,
      type,
      f,
      value,
    }))
    return [...ends.map((end) => ({ ...end, type: 'invoke' as const })), ...ends]
  })
  return History.from(events.map((event, nth): EventInput => ({ ...event, time: nth * 1e9 })))
}

/**
 * Returns the types of the anomalies, or the verdict if there are none. Also asserts that each proof reproduces its
 * anomaly.
 */
const judge = (check: Checker, history: History): string => {
  const verdict = check(history, unlimited)
  if (verdict.valid !== false) return String(verdict.valid)
  for (const { type, ops } of verdict.anomalies)
    expect(listAnomalyTypes(check(restrictToOperations(history, ops), unlimited))).toContain(type)
  return listAnomalyTypes(verdict).join()
}
const judgeSequence = (check: Checker, ...ops: readonly Op[]): string =>
  judge(check, inRounds(...ops.map((op) => [op])))
const isAccepted = (verdict: string): boolean => ['true', 'unknown'].includes(verdict)

const subsets = <T>(items: readonly T[]): T[][] =>
  items.reduce<T[][]>((all, item) => all.flatMap((some) => [some, some.concat([item])]), [[]])

const outcome = fc.constantFrom<Outcome>('ok', 'ok', 'ok', 'fail', 'info')
const runs = { numRuns: propertyRuns(300) }

describe('file-contents', () => {
  const relaxed = createFileContentsChecker({ appends: 'at-least-once', staleMs: 0 })
  const append: Op = ['append', { record: 1, size: 2, offset: 2 }]
  const write = (record: number, how?: Outcome): Op => ['write', { record, size: 2, offset: 0 }, how ?? 'ok']

  test('a retried append may leave a copy, unless appends are exactly-once', () => {
    const ops: Op[] = [append, ['read', [1, 1, 1, 1]], ['read', [null, null, 1, 1]]]
    expect(judgeSequence(relaxed, ...ops)).toBe('true')
    expect(judgeSequence(createFileContentsChecker({ appends: 'exactly-once', staleMs: 0 }), ...ops)).toBe('duplicated')
  })

  test('an appended record must be read in full at its offset unless stale reads are allowed, and never before its append', () => {
    expect(judgeSequence(relaxed, append, ['read', [1, 1, 1]])).toBe('lost')
    expect(
      judgeSequence(createFileContentsChecker({ appends: 'at-least-once', staleMs: 1500 }), append, ['read', []]),
    ).toBe('unknown')
    expect(judgeSequence(relaxed, ['read', [1]], append)).toBe('phantom')
  })

  test('concurrent writes may interleave, but all readers must see the same result', () => {
    const thenRead = (second: Op, ...reads: number[][]) =>
      judge(relaxed, inRounds([write(1), second], ...reads.map((cells): Op[] => [['read', cells]])))
    expect(thenRead(write(2), [1, 2], [1, 2])).toBe('true')
    expect(thenRead(write(2), [1, 2], [2, 2])).toBe('inconsistent')
    expect(thenRead(write(2, 'info'), [1, 2], [2, 2])).toBe('true')
  })

  test('accepts a read exactly if some order of the writes explains each cell', async () => {
    const randomWrites = fc.array(
      fc.record({
        offset: fc.nat(1),
        size: fc.integer({ min: 1, max: 2 }),
        round: fc.nat(1),
        how: outcome,
      }),
      { maxLength: 3 },
    )
    await fc.assert(
      fc.property(randomWrites, fc.array(fc.constantFrom(null, 0, 0, 1, 1, 2), { maxLength: 3 }), (some, cells) => {
        const writes = some.map((one, record) => ({ ...one, record }))
        const executions = subsets(writes)
          .filter((done) => writes.every((one) => one.how === 'info' || done.includes(one) === (one.how === 'ok')))
          .flatMap(listPermutations)
          .filter((order) =>
            order.every((one, at) =>
              order.slice(at).every((later) => later.how === 'info' || later.round >= one.round),
            ),
          )
        const isPossible = [0, 1, 2].every((cell) =>
          executions.some(
            (order) =>
              order.findLast(({ offset, size }) => offset <= cell && cell < offset + size)?.record ===
              (cells[cell] ?? undefined),
          ),
        )
        const rounds = [0, 1].map((nth) =>
          writes.filter(({ round }) => round === nth).map((one): Op => ['write', one, one.how]),
        )
        expect(isAccepted(judge(relaxed, inRounds(...rounds, [['read', cells]])))).toBe(isPossible)
      }),
      runs,
    )
  })
})

describe('delivery', () => {
  const check = createDeliveryChecker({ delivery: 'exactly-once', graceMs: 0 })
  const commits: Op[] = [
    ['commit', { id: 1 }],
    ['commit', { id: 2 }],
  ]

  test.each([
    [[1, 2], [1, 2], 'true'],
    [[1, 2], [1], 'undelivered'],
    [[1, 2], [2, 1], 'reordered'],
    [[1, 2], [1, 2, 1], 'duplicated'],
    [[1, 2], [1, 2, 3], 'phantom'],
    [[2, 1], [2, 1], 'reordered'],
    [[1, 2, 2], [1, 2], 'duplicated'],
    [[1], [1], 'lost,undelivered'],
  ])('if the changes %j are committed and %j are delivered, the result is %s', (committed, delivered, expected) => {
    expect(judgeSequence(check, ...commits, ['read', { committed, delivered }])).toBe(expected)
  })

  test('at-least-once allows duplicates, and an undelivered change is unknown during the grace period', () => {
    const lenient = createDeliveryChecker({ delivery: 'at-least-once', graceMs: 9000 })
    expect(judgeSequence(lenient, ...commits, ['read', { committed: [1, 2], delivered: [1, 2, 1] }])).toBe('true')
    expect(judgeSequence(lenient, ...commits, ['read', { committed: [1, 2], delivered: [1] }])).toBe('unknown')
  })

  test('accepts a final read exactly if the committed and the delivered changes are the same possible order of the commits', async () => {
    const ids = fc.uniqueArray(fc.nat(2), { maxLength: 3 })
    await fc.assert(
      fc.property(
        fc.array(outcome, { maxLength: 3 }),
        ids,
        fc.option(fc.array(fc.nat(2), { maxLength: 3 }), { freq: 2 }),
        (outcomes, committed, other) => {
          const delivered = other ?? committed
          const isPossible = subsets([...outcomes.keys()])
            .filter((done) => outcomes.every((how, id) => how === 'info' || done.includes(id) === (how === 'ok')))
            .flatMap(listPermutations)
            .some((order) => order.join() === committed.join() && order.join() === delivered.join())
          const read: Op = ['read', { committed, delivered }]
          const history = inRounds(
            outcomes.map((how, id): Op => ['commit', { id }, how]),
            [read],
            [read],
          )
          expect(judge(check, history) === 'true').toBe(isPossible)
        },
      ),
      runs,
    )
  })
})

describe('job-output', () => {
  const submit: Op = ['submit', ['a b', 'a']]
  const done = (...output: unknown[]): Op => ['read', { state: 'done', output }]

  test('accepts the lines of a sequential run in any order, and no other lines', () => {
    for (const lines of subsets([
      ['a', 1],
      ['a', 1],
      ['a', 2],
      ['b', 1],
    ]).flatMap(listPermutations))
      expect(judgeSequence(createJobOutputChecker(0), submit, done(...lines))).toBe(
        ['a,2,b,1', 'b,1,a,2'].includes(lines.join()) ? 'true' : 'wrong-output',
      )
  })

  test('an accepted job must exist and finish', () => {
    expect(judgeSequence(createJobOutputChecker(0), submit, ['read', { state: 'unknown' }])).toBe('lost')
    expect(judgeSequence(createJobOutputChecker(0), ['submit', [], 'info'], ['read', { state: 'unknown' }])).toBe(
      'true',
    )
    expect(judgeSequence(createJobOutputChecker(0), ['submit', [], 'fail'], done())).toBe('phantom')
    expect(judgeSequence(createJobOutputChecker(500), submit, ['read', { state: 'running' }])).toBe('unfinished')
    expect(judgeSequence(createJobOutputChecker(5000), submit, ['read', { state: 'running' }])).toBe('unknown')
  })

  test('a malformed value is reported with its operation and the expected shape', () => {
    expect(createJobOutputChecker(0)(inRounds([['read', 7]]), unlimited)).toMatchObject({
      reason: expect.stringMatching(/operation 0: .*\{state, output\}/),
    })
  })
})

describe('saga-outcome', () => {
  const check = createSagaOutcomeChecker(0)

  test('accepts exactly the final states that a correct two-step saga can reach', () => {
    const counts = [0, 1, 2].flatMap((done) => [0, 1, 2].map((undone) => [done, undone]))
    const accepted = ['unknown', 'running', 'completed', 'compensated'].flatMap((state) =>
      counts
        .flatMap((first) => counts.map((second) => [first, second]))
        .filter((steps) => isAccepted(judgeSequence(check, ['start', {}], ['read', { state, steps }])))
        .map((steps) => `${state} ${steps.join(' ')}`),
    )
    expect(accepted).toEqual([
      'completed 1,0 1,0',
      ...['0,0 0,0', '0,0 1,1', '1,1 0,0', '1,1 1,1'].map((steps) => `compensated ${steps}`),
    ])
  })

  test('the verdict is unknown if the coordinator compensates every saga needlessly', () => {
    const judge = (...states: readonly string[]) => {
      const events = states.flatMap((state, key) => {
        const status = { state, steps: [state === 'completed' ? [1, 0] : [0, 0]] }
        return Object.entries({ start: { refusedAt: null }, read: status }).flatMap(([f, value]) =>
          (['invoke', 'ok'] as const).map((type) => ({ process: 0, type, f, key, value })),
        )
      })
      const history = History.from(events.map((event, index) => ({ ...event, index, time: index })))
      return check(history, unlimited).valid
    }
    const givenUp = Array<string>(20).fill('compensated')
    expect([judge(...givenUp), judge(...givenUp, 'completed')]).toEqual(['unknown', true])
  })

  test('an outcome must not change, and a forgotten saga must leave no step done', () => {
    const read = (state: string, undone: number): Op => ['read', { state, steps: [[1, undone]] }]
    expect(judgeSequence(check, ['start', {}], read('completed', 0), read('compensated', 1))).toBe('changed-outcome')
    expect(judgeSequence(check, ['start', {}, 'info'], read('unknown', 0), read('unknown', 0))).toBe('uncompensated')
  })
})

test('watch-order accepts a history exactly if a client-side cache, invalidated on each notification, would never be stale', async () => {
  const steps = fc.array(fc.record({ value: fc.nat(1), isNotified: fc.boolean(), isNew: fc.boolean() }), {
    minLength: 1,
    maxLength: 5,
  })
  await fc.assert(
    fc.property(steps, (all) => {
      let [session, notifications, cached, isStale] = [0, 0, -1, false]
      const reads = all.map(({ value, isNotified, isNew }): Op => {
        if (isNew) [session, notifications, cached] = [session + 1, 0, -1]
        if (isNotified) [notifications, cached] = [notifications + 1, -1]
        isStale ||= cached !== -1 && cached !== value
        cached = value
        return ['read', { value, session, notifications }]
      })
      expect(judgeSequence(watchOrderChecker, ...reads)).toBe(isStale ? 'late-notification' : 'true')
    }),
    runs,
  )
})

test.each([
  [{ a: 1 }, true],
  [{ b: 1 }, true],
  [{ a: 1, b: 1 }, false],
  [{}, false],
])('after an indeterminate rename of a to b, the verdict on the directory listing %j is %s', (names, valid) => {
  const history = inRounds([['create', ['a', 1]]], [['rename', ['a', 'b'], 'info']], [['list', names]])
  expect(linearizable(directory)(history, unlimited).valid).toBe(valid)
})
