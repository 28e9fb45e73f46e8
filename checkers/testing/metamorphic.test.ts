/**
 * Metamorphic tests for every consistency level. Each test transforms a random history in a way that must preserve the
 * verdict, or that can only make the history easier to satisfy.
 */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../core/checker.ts'
import { type EventInput, History, type HistoryEvent } from '../core/history/history.ts'
import { levels } from '../weak-consistency/spectrum/levels.ts'
import { propertyRuns } from './runs.ts'
import { uniqueWriteHistories } from './unique.ts'

const runs = { numRuns: propertyRuns(30) }
const histories = uniqueWriteHistories(9, { unknown: 20, wrong: 15, reportsFoundValue: true })
const judge = (level: (typeof levels)[number], history: History): Verdict['valid'] =>
  level.plugin.check(history, unlimited).valid

describe.each(levels)('$name', (level) => {
  const expectSameVerdict = (changed: (history: History) => History): Promise<void> =>
    fc.assert(
      fc.property(histories, (history) => {
        expect(judge(level, changed(history))).toBe(judge(level, history))
      }),
      runs,
    )

  test('renumbering processes does not change the verdict', async () => {
    await expectSameVerdict((history) => mapEvents(history, (event) => ({ process: 1000 - Number(event.process) })))
  })

  test('renaming keys does not change the verdict', async () => {
    await expectSameVerdict((history) =>
      mapEvents(history, ({ key }) => (key === undefined ? {} : { key: `other ${key}` })),
    )
  })

  test('renaming values one-to-one does not change the verdict', async () => {
    await expectSameVerdict((history) => mapEvents(history, ({ value }) => ({ value: renameValues(value) })))
  })

  test('shifting indexes and timestamps does not change the verdict', async () => {
    await expectSameVerdict((history) =>
      mapEvents(history, ({ index }) => ({ index: index + 7, time: 5e9 + index * 3 })),
    )
  })

  test('removing unobserved indeterminate operations does not change the verdict', async () => {
    await expectSameVerdict((history) => {
      // Skip histories in which a failed compare-and-set does not report the value that it found: it may have observed
      // any write.
      fc.pre(![...history].some(({ type, f, value }) => type === 'fail' && f === 'cas' && !hasFoundValue(value)))
      const seen = new Set([...history].flatMap((event) => listObservedValues(event)))
      const unseen = [...history.operations()].filter(
        ({ invoke, outcome }) => outcome === 'info' && !seen.has(getWrittenValue(invoke)),
      )
      const gone = new Set(unseen.flatMap(({ invoke, completion }) => [invoke.index, completion?.index]))
      return History.from([...history].filter(({ index }) => !gone.has(index)))
    })
  })

  test('making two operations overlap never turns a valid history into a violation', async () => {
    await fc.assert(
      fc.property(histories, fc.nat(), (history, pick) => {
        const widened = widen(history, pick)
        if (judge(level, history) === true) expect(judge(level, widened)).toBe(true)
        if (judge(level, widened) === false) expect(judge(level, history)).toBe(false)
      }),
      runs,
    )
  })
})

const mapEvents = (history: History, change: (event: HistoryEvent) => Partial<EventInput>): History =>
  History.from([...history].map((event) => ({ ...event, ...change(event) })))

const renameValues = (value: unknown): unknown =>
  Array.isArray(value) ? value.map(renameValues) : typeof value === 'number' ? `v${value}` : value

const hasFoundValue = (value: unknown): boolean => Array.isArray(value) && value.length > 2

/** The key and the value that a write or compare-and-set would install. */
const getWrittenValue = ({ key, value }: HistoryEvent): string =>
  JSON.stringify([key, Array.isArray(value) ? value[1] : value])

/**
 * Lists the values that an event observed, each with its key: a read's result, or a compare-and-set's expected and
 * found value.
 */
const listObservedValues = ({ type, f, key, value }: HistoryEvent): readonly string[] => {
  const values = Array.isArray(value) ? [value[0], value[2]] : f === 'read' ? [value] : []
  const isObservation = f === 'cas' ? true : type === 'ok'
  return isObservation ? values.map((seen) => JSON.stringify([key, seen])) : []
}

/** Swaps a completion with another process's invocation right after it, so that the two operations overlap. */
const widen = (history: History, pick: number): History => {
  const events = [...history]
  const at = pick % Math.max(1, events.length - 1)
  const [first, second] = [events[at], events[at + 1]]
  if (first === undefined || second === undefined || first.process === second.process) return history
  if (first.type === 'invoke' || second.type !== 'invoke') return history
  const swapped = events.with(at, second).with(at + 1, first)
  return History.from(swapped.map((event, index) => ({ ...event, index, time: index })))
}
