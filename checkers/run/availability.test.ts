import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { findFaultWindows } from '../shared/fault-windows.ts'
import { interleavings } from '../testing/interleavings.ts'
import { propertyRuns } from '../testing/runs.ts'
import { availabilityChecker } from './availability.ts'

const numRuns = propertyRuns(600)

/**
 * Builds a history from rows. A client event is `[ms, process, type, f, error]`; a fault event is `[ms, phase, type]`.
 */
const at = (...rows: readonly (readonly [number, number | string, string, string?, string?])[]) =>
  History.from(
    rows.map(([ms, who, type, f, error]): EventInput => {
      const shared = { time: ms * 1e6, type: type as EventInput['type'] }
      if (typeof who === 'number')
        return {
          ...shared,
          process: who,
          f: f!,
          value: null,
          ...(error === undefined ? {} : { error }),
        }
      const evidence = { held: true, summary: '' }
      const value = { phase: who, episode: 1, targets: [], done: null, evidence }
      return { ...shared, process: 'nemesis', f: 'kill', value }
    }),
  )

/** A history with a read every 100 ms and a fault from 350 to 650 ms. The reads from 400 to 700 ms get no answer. */
const outage = at(
  ...[0, 100, 200, 300].flatMap((ms) => [[ms, 0, 'invoke', 'read'] as const, [ms + 10, 0, 'ok', 'read'] as const]),
  [350, 'inject', 'invoke'],
  [360, 'injected', 'ok'],
  [400, 0, 'invoke', 'read'],
  [410, 0, 'fail', 'read', 'refused'],
  [500, 0, 'invoke', 'read'],
  [600, 0, 'info', 'read', 'timeout'],
  [640, 'heal', 'invoke'],
  [650, 'healed', 'ok'],
  [700, 1, 'invoke', 'read'],
  [720, 1, 'fail', 'read', 'refused'],
  [800, 1, 'invoke', 'cas'],
  [830, 1, 'fail', 'cas'],
)

test('the share of answered operations and the longest gap are reported before, during and after the faults', () => {
  expect(availabilityChecker(outage, unlimited)).toEqual({
    valid: true,
    stats: {
      'operations.before': 4,
      'answered.before': 1,
      'answered.before.read': 1,
      'gapMs.before': 10,
      'operations.during': 2,
      'answered.during': 0,
      'answered.during.read': 0,
      'gapMs.during': 250,
      'operations.after': 2,
      'answered.after': 0.5,
      'answered.after.read': 0,
      'answered.after.cas': 1,
      'gapMs.after': 70,
    },
  })
})

test('idle time before an answered operation does not count as unavailability', () => {
  const idle = at(
    ...([
      [0, 0, 'invoke', 'read'],
      [10, 0, 'fail', 'read', 'refused'],
      [5000, 0, 'invoke', 'read'],
      [5030, 0, 'ok', 'read'],
    ] as const),
  )
  expect(availabilityChecker(idle, unlimited).stats).toMatchObject({ 'gapMs.before': 30 })
})

test('overlapping faults form one window, and an unhealed fault lasts forever', () => {
  const fault = (ms: number, episode: number, phase: string, type: 'invoke' | 'ok'): EventInput => ({
    time: ms * 1e6,
    process: 'nemesis',
    type,
    f: 'kill',
    value: { phase, episode, evidence: { held: true, summary: '' } },
  })
  const events = [
    fault(10, 1, 'inject', 'invoke'),
    fault(20, 2, 'inject', 'invoke'),
    fault(30, 1, 'healed', 'ok'),
    fault(40, 2, 'healed', 'ok'),
    fault(60, 3, 'inject', 'invoke'),
  ]
  const ms = findFaultWindows(History.from(events)).map(({ phase, from, to }) => [phase, from / 1e6, to / 1e6])
  expect(ms).toEqual([
    ['before', 0, 10],
    ['during', 10, 40],
    ['after', 40, 60],
    ['during', 60, Number.POSITIVE_INFINITY],
  ])
})

/**
 * A slow reference implementation of the longest gap. Between each two answers, it merges the intervals in which some
 * operation was pending.
 */
const longestGap = (history: History): number | undefined => {
  const all = [...history.operations()]
  const isAnswered = ({ outcome, completion }: (typeof all)[number]): boolean =>
    outcome === 'ok' || (outcome === 'fail' && completion!.error === undefined)
  const end = history.event(history.length - 1).time
  const answers = all.filter(isAnswered).map(({ completion }) => completion!.time)
  const cuts = [0, ...answers.toSorted((a, b) => a - b), end]
  const gaps: number[] = []
  cuts.slice(1).forEach((to, at) => {
    const from = cuts[at]!
    const waits = all
      .map((one) => ({
        one,
        from: Math.max(from, one.invoke.time),
        to: Math.min(to, one.completion?.time ?? end),
      }))
      .filter((wait) => wait.from < wait.to || (wait.from === wait.to && wait.from === to))
      .filter((wait) => wait.from <= to && wait.to >= from)
    const parts: { from: number; to: number; hasFailure: boolean }[] = []
    for (const { one, ...wait } of waits.toSorted((a, b) => a.from - b.from)) {
      const hasFailure = one.completion !== undefined && !isAnswered(one) && one.completion.time <= to
      const last = parts.at(-1)
      if (last === undefined || wait.from > last.to) parts.push({ ...wait, hasFailure })
      else
        parts[parts.length - 1] = {
          from: last.from,
          to: Math.max(last.to, wait.to),
          hasFailure: last.hasFailure || hasFailure,
        }
    }
    const [first, ...rest] = parts
    if (first === undefined) return
    const last = rest.at(-1)
    const alone = last !== undefined && !last.hasFailure
    const hull = alone ? (rest.at(-2) ?? first) : (last ?? first)
    gaps.push(hull.to - first.from)
    if (alone) gaps.push(last.to - last.from)
  })
  return gaps.length === 0 ? undefined : Math.max(...gaps) / 1e6
}

test('on random histories, the longest gap matches the reference implementation', async () => {
  const call = fc.constant({ f: 'read', value: null })
  const histories = interleavings({ call, answer: () => null, maxEvents: 16 })
  await fc.assert(
    fc.property(histories, fc.array(fc.nat(40), { maxLength: 16 }), (history, gapsMs) => {
      let time = 0
      const events = [...history].map(({ index: _, ...event }, at): EventInput => {
        time += 1 + (gapsMs[at] ?? 0)
        return {
          ...event,
          time: time * 1e6,
          ...(event.type === 'fail' && time % 2 === 0 ? { error: 'refused' } : {}),
        }
      })
      const timed = History.from(events)
      expect(availabilityChecker(timed, unlimited).stats!['gapMs.before']).toBe(longestGap(timed))
    }),
    { numRuns },
  )
})
