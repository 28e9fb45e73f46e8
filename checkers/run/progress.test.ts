import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { interleavings } from '../testing/interleavings.ts'
import { assertWithCoverage, propertyRuns } from '../testing/runs.ts'
import { listAnomalies } from '../testing/verdicts.ts'
import plugIn, { createProgressChecker, MIN_FAILED_ATTEMPTS } from './progress.ts'

const numRuns = propertyRuns(600)

type Row = readonly [ms: number, process: number, type: string, error?: string]

const client = ([ms, process, type, error]: Row): EventInput => ({
  time: ms * 1e6,
  type: type as EventInput['type'],
  process,
  f: 'write',
  value: null,
  ...(error === undefined ? {} : { error }),
})

/** The events of one kill fault. If `healed` is not given, the fault is never healed. */
const kill = (episode: number, from: number, healed?: number): readonly EventInput[] => {
  const evidence = { held: true, summary: '' }
  const event = (ms: number, type: 'invoke' | 'ok', phase: string): EventInput => ({
    time: ms * 1e6,
    process: 'nemesis',
    type,
    f: 'kill',
    value: { phase, episode, targets: [], done: null, evidence },
  })
  return [
    event(from, 'invoke', 'inject'),
    event(from, 'ok', 'injected'),
    ...(healed === undefined ? [] : [event(healed, 'ok', 'healed')]),
  ]
}

const observed = (ms: number, value: object): EventInput => ({
  time: ms * 1e6,
  process: 'nemesis',
  type: 'info',
  f: 'observe',
  value,
})

const at = (...events: readonly (Row | readonly EventInput[] | EventInput)[]): History =>
  History.from(
    events
      .flatMap((one): readonly EventInput[] => {
        if ('process' in one) return [one]
        return typeof one[0] === 'number' ? [client(one as Row)] : (one as readonly EventInput[])
      })
      .map((event, position) => ({ event, position }))
      .sort((a, b) => a.event.time! - b.event.time! || a.position - b.position)
      .map(({ event }) => event),
  )

const within = (withinMs: number, history: History): Verdict => createProgressChecker({ withinMs })(history, unlimited)

/** An operation that is invoked at `ms` and refused `after` ms later. */
const refused = (process: number, ms: number, after = 10): readonly EventInput[] => [
  client([ms, process, 'invoke']),
  client([ms + after, process, 'fail', 'refused']),
]
const answered = (process: number, ms: number, after = 10): readonly EventInput[] => [
  client([ms, process, 'invoke']),
  client([ms + after, process, 'ok']),
]

describe('no-progress', () => {
  const stuck = at(answered(0, 0), kill(0, 100, 200), ...[300, 400, 700, 1200].map((ms) => refused(0, ms)))

  test('is reported if all operations are refused for too long after the last heal', () => {
    expect(listAnomalies(within(900, stuck))).toEqual([
      {
        type: 'no-progress',
        summary:
          'nothing was answered for 0.910 s after the last fault (kill #1) was healed at 0.200 s, from ' +
          '0.300 s to 1.210 s, while 4 operations were tried; the last answer was to operation 0, at 0.010 s; ' +
          'at most 0.900 s are promised',
        ops: [0, 5, 7, 11],
      },
    ])
  })

  test('is not reported within the allowed time', () => {
    expect(within(910, stuck)).toMatchObject({
      valid: 'unknown',
      stats: { attempts: 4, answered: 0, longestMs: 910, withinMs: 910 },
    })
  })

  test('is reported if operations hang for too long between two answers', () => {
    const hung = at(
      kill(0, 0, 100),
      answered(0, 200),
      ...[1, 2, 3].map((process): Row => [400, process, 'invoke']),
      answered(0, 2000),
    )
    expect(listAnomalies(within(1600, hung))).toMatchObject([{ ops: [3, 5, 6, 7, 8] }])
    expect(within(1610, hung).valid).toBe(true)
  })

  test('is reported if the readiness check fails for too long', () => {
    const reason = '2 lead, in 3 terms'
    const waited = observed(60_300, { kind: 'unrecovered', afterMs: 60_000, reason })
    const never = at(answered(0, 0), kill(0, 100, 200), waited)
    expect(listAnomalies(within(59_000, never))).toEqual([
      {
        type: 'no-progress',
        summary:
          'the system did not serve 60.000 s after the last fault (kill #1) was healed at 0.200 s, as it ' +
          'says itself (2 lead, in 3 terms); at most 59.000 s are promised',
        ops: [0],
      },
    ])
  })

  test('is reported for a single key or node while the others answer', () => {
    const on = (target: object, events: readonly EventInput[]) => events.map((event) => ({ ...event, ...target }))
    for (const [target, other, expectedText] of [
      [{ key: 'a' }, { key: 'b' }, 'nothing on key a was answered for 0.610 s'],
      [{ node: 'n1' }, { node: 'n2' }, 'nothing on node n1 was answered for 0.610 s'],
    ] as const) {
      const partly = at(
        kill(0, 0, 100),
        ...[200, 500, 800].flatMap((ms) => [on(target, refused(0, ms)), on(other, answered(1, ms + 1))]),
      )
      const [anomaly] = listAnomalies(within(600, partly))
      expect(anomaly).toMatchObject({ type: 'no-progress', ops: [3, 7, 11] })
      expect(anomaly!.summary).toContain(expectedText)
      expect(within(610, partly).valid).toBe(true)
    }
  })

  test('is reported for a single node only after a longer series of failures if most operations at other nodes fail too', () => {
    const contended = (attempts: number) =>
      at(
        ...Array.from({ length: attempts }, (_, nth) => [
          refused(0, nth * 100).map((event) => ({ ...event, node: 'n1' })),
          (nth % 4 === 0 ? answered : refused)(1, nth * 100).map((event) => ({
            ...event,
            node: 'n2',
          })),
        ]).flat(),
      )
    expect(within(1000, contended(13)).valid).toBe(true)
    expect(listAnomalies(within(1000, contended(80)))[0]!.summary).toContain('nothing on node n1')
  })

  test('is reported even in a run without faults', () => {
    const dead = at(
      observed(0, { kind: 'phase', phase: 'main' }),
      ...[0, 1, 2].map((process) => refused(process, 100, 5000)),
    )
    expect(listAnomalies(within(1000, dead))[0]!.summary).toContain('without any fault')
  })
})

describe('no-progress is not reported for', () => {
  test('failures while a fault is in place', () => {
    const during = at(kill(0, 0, 5000), ...[100, 2000, 3000].map((ms) => refused(0, ms)), answered(0, 5100))
    expect(within(100, during).valid).toBe(true)
  })

  test('operations that were invoked during a fault and hang after the heal', () => {
    const hanging = at(
      ...[1, 2, 3].map((process): Row => [100, process, 'invoke']),
      kill(0, 50, 200),
      ...[1, 2, 3].map((process): Row => [9000, process, 'info', 'timeout']),
      answered(0, 9100),
    )
    expect(within(100, hanging).valid).toBe(true)
  })

  test('only two failed operations', () => {
    const two = at(kill(0, 0, 10), refused(0, 100), refused(0, 5000), answered(0, 5200))
    expect(within(100, two).valid).toBe(true)
  })

  test('a period in which no operation is invoked', () => {
    const idle = at(kill(0, 0, 10), ...[100, 120, 140].map((ms) => refused(0, ms)), answered(0, 9000))
    expect(within(200, idle).valid).toBe(true)
  })

  test('failures without an error, such as a refused compare-and-set', () => {
    const failed = at(
      kill(0, 0, 10),
      ...[100, 2000, 4000].flatMap((ms): Row[] => [
        [ms, 0, 'invoke'],
        [ms + 10, 0, 'fail'],
      ]),
    )
    expect(within(100, failed).valid).toBe(true)
  })
})

describe('the verdict is unknown for', () => {
  test('a run whose fault was not healed', () => {
    const verdict = within(100, at(answered(0, 0), kill(3, 100)))
    expect(verdict).toMatchObject({ valid: 'unknown' })
    expect((verdict as { reason: string }).reason).toContain('kill #4 was not healed')
  })

  test('a run without operations after the last heal, unless the system reports that it is ready', () => {
    const silent = [answered(0, 0), kill(0, 100, 200)] as const
    expect(within(100, at(...silent)).valid).toBe('unknown')
    const serves = observed(300, { kind: 'recovered', afterMs: 100 })
    expect(within(100, at(...silent, serves)).valid).toBe(true)
  })

  test('a history without times', () => {
    const untimed = History.from([{ process: 0, type: 'invoke', f: 'read', value: null }])
    expect(plugIn.check(untimed, unlimited).valid).toBe('unknown')
  })
})

/**
 * A slow reference implementation of the longest stall after the heal. Between each two answers, it measures from when
 * the first operation was pending until the last unanswered operation ended.
 */
const findLongestStall = (history: History, healedAt: number): number => {
  const events = [...history]
  const all = [...history.operations()].map(({ invoke, completion, outcome }) => ({
    from: invoke.index,
    to: completion?.index ?? Number.POSITIVE_INFINITY,
    isAnswered: outcome === 'ok' || (outcome === 'fail' && completion!.error === undefined),
  }))
  const answers = all.filter((one) => one.isAnswered && one.to > healedAt).map(({ to }) => to)
  const cuts = [healedAt, ...answers.toSorted((a, b) => a - b), events.length]
  const time = (position: number): number => events[Math.min(position, events.length - 1)]!.time
  const lengths = cuts.slice(1).flatMap((to, nth) => {
    const from = cuts[nth]!
    const overlapping = all.filter((one) => one.from > healedAt && one.from < to && one.to > from)
    const ended = overlapping.filter((one) => one.to < to && !one.isAnswered)
    // The start of the last period in which some operation was always pending.
    const isIdle = (position: number) => !overlapping.some((one) => one.from <= position && one.to > position)
    const positions = Array.from({ length: to - from - 1 }, (_, position) => from + 1 + position)
    const busyFrom = positions.findLast(isIdle) ?? from
    const isWaiting = ended.length === 0 || ended.some((one) => one.to > busyFrom)
    const unanswered = overlapping.filter((one) => (one.to !== to || !one.isAnswered) && (isWaiting || one.to < to))
    if (unanswered.length < MIN_FAILED_ATTEMPTS) return []
    const begun = time(Math.max(from, Math.min(...overlapping.map((one) => one.from))))
    const isAnyWaiting = isWaiting && overlapping.some((one) => one.to >= to)
    const over = time(isAnyWaiting ? to : Math.max(...unanswered.map((one) => one.to)))
    return [(over - begun) / 1e6]
  })
  return Math.max(0, ...lengths)
}

test('on random histories, the longest time without an answer matches the reference implementation', async () => {
  const call = fc.constant({ f: 'write', value: null })
  const histories = interleavings({ call, answer: () => null, maxEvents: 30, threads: 5 })
  const scenarios = fc.record({
    history: histories,
    gapsMs: fc.array(fc.nat(40), { maxLength: 30 }),
    healed: fc.nat(20),
    unlucky: fc.nat(9),
  })
  let violations = 0
  await assertWithCoverage(
    fc.property(scenarios, ({ history, gapsMs, healed, unlucky }) => {
      let time = 1
      const events = [...history].map(({ index: _, ...event }, position): EventInput => {
        time += 1 + (gapsMs[position] ?? 0)
        const lucky = event.type !== 'ok' || position % 10 > unlucky
        return {
          ...event,
          time: time * 1e6,
          ...(lucky ? {} : { type: 'fail' }),
          ...(event.type === 'fail' || !lucky ? { error: 'refused' } : {}),
        }
      })
      const healedAt = Math.min(healed, events.length)
      const ms = healedAt === 0 ? 0 : events[healedAt - 1]!.time! / 1e6
      const faulty = History.from([
        ...kill(0, 0).slice(0, 1),
        ...events.slice(0, healedAt),
        ...kill(0, ms, ms).slice(2),
        ...events.slice(healedAt),
      ])
      const expected = findLongestStall(faulty, healedAt + 1)
      const verdict = within(20, faulty)
      expect(verdict.stats!.longestMs).toBe(expected)
      expect(verdict.valid === false).toBe(expected > 20)
      if (verdict.valid === false) violations++
    }),
    { numRuns },
    () => expect(violations).toBeGreaterThan(numRuns / 20),
  )
})

test('the operations of a no-progress proof are a violation by themselves', async () => {
  const call = fc.constant({ f: 'write', value: null })
  const histories = interleavings({ call, answer: () => null, maxEvents: 40, threads: 5 })
  await fc.assert(
    fc.property(histories, fc.integer({ min: 1, max: 10 }), (history, withinMs) => {
      const refusedAll = History.from(
        [...history].map((event) =>
          event.type === 'ok' && event.index > 5 ? { ...event, type: 'fail' as const, error: 'refused' } : event,
        ),
      )
      const [anomaly] = listAnomalies(within(withinMs, refusedAll))
      if (anomaly === undefined) return
      const named = new Set(anomaly.ops)
      const kept = [...refusedAll.operations()]
        .filter(({ invoke }) => named.has(invoke.index))
        .flatMap(({ invoke, completion }) => [invoke, ...(completion ? [completion] : [])])
        .sort((a, b) => a.index - b.index)
      const end = refusedAll.event(refusedAll.length - 1)
      const last = kept.at(-1)!.index === end.index ? [] : [observed(end.time / 1e6, { kind: 'x' })]
      const proof = History.from([...kept.map(({ index: _, ...event }) => event), ...last])
      expect(listAnomalies(within(withinMs, proof))).toHaveLength(1)
    }),
    { numRuns },
  )
})
