/**
 * Metamorphic tests. Renaming must not change which levels a history violates, and weakening its order must not add
 * violations.
 */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { isolationLevels } from '../../shared/isolation-lattice.ts'
import { transactionalHistories } from '../../testing/isolation-histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'
import type { DataType } from './initial.ts'

const numRuns = propertyRuns(40)
const types = ['list-append', 'rw-register'] as const
const checkers = { 'list-append': createListAppendChecker, 'rw-register': createRwRegisterChecker }

type Step = readonly [f: string, key: string, value: unknown]

/** Checks the events, and returns the violated levels and the count of each anomaly. */
const classifyHistory = (type: DataType, events: readonly EventInput[]) => {
  const { stats = {} } = checkers[type]('strict-serializable')(History.from(events), unlimited)
  const { not, alsoNot, strongest, ...rest } = stats
  const reported = new Set(`${not}, ${alsoNot}`.split(', '))
  const broken = new Set(isolationLevels.filter((level) => reported.has(level)))
  return { broken, rest }
}

const toEvents = (history: History): EventInput[] =>
  [...history].map(({ type, process, f, value }) => ({ type, process, f, value }))

const steps = ({ value }: EventInput): readonly Step[] => value as readonly Step[]

const changes: Readonly<Record<string, (events: readonly EventInput[], pick: number) => EventInput[]>> = {
  /**
   * Swaps a completion with the following invocation, so that the two transactions overlap and lose their real-time
   * order.
   */
  'more transactions overlap': (events, pick) => {
    const changed = [...events]
    for (let at = 1; at < changed.length; at++) {
      const [one, next] = [changed[at - 1]!, changed[at]!]
      const longer = one.type !== 'invoke' && next.type === 'invoke' && one.process !== next.process
      if (!longer || ((pick >> (at % 16)) & 1) === 0) continue
      changed[at - 1] = next
      changed[at] = one
    }
    return changed
  },
  'every transaction gets its own process': (events) => {
    const newProcess = new Map<unknown, number>()
    let processes = 0
    return events.map((event) => {
      if (event.type === 'invoke') newProcess.set(event.process, processes++)
      return { ...event, process: newProcess.get(event.process)! }
    })
  },
}

describe.each(types)('%s', (type) => {
  test.each(Object.entries(changes))('no new level is violated if %s', async (_, change) => {
    await fc.assert(
      fc.property(transactionalHistories(type, 7), fc.nat(2 ** 16 - 1), (history, pick) => {
        const events = toEvents(history)
        const before = classifyHistory(type, events).broken
        const after = classifyHistory(type, change(events, pick)).broken
        expect([...after].filter((level) => !before.has(level))).toEqual([])
      }),
      { numRuns },
    )
  })

  test('renaming keys, values and processes does not change the result', async () => {
    await fc.assert(
      fc.property(transactionalHistories(type, 7), (history) => {
        const events = toEvents(history)
        const renamed = (value: unknown): unknown =>
          typeof value === 'number' ? 1000 - value : Array.isArray(value) ? value.map(renamed) : value
        const keys: Readonly<Record<string, string>> = { x: 'z', y: 'x', z: 'a long name' }
        const others = events.map((event) => ({
          ...event,
          process: 50 - (event.process as number),
          value: steps(event).map(([f, key, value]) => [f, keys[key], renamed(value)]),
        }))
        expect(classifyHistory(type, others)).toEqual(classifyHistory(type, events))
      }),
      { numRuns },
    )
  })
})

test('incompatible list reads violate read atomic and do not crash the checker', () => {
  const read = (...list: readonly number[]): Step => ['r', 'x', list]
  const append = (element: number): Step => ['append', 'x', element]
  const transactions = [
    [append(1), append(2)],
    [read(1, 2), read(2, 1)],
    [append(3)],
    [append(4)],
    [read(1, 2, 3, 4, 3), read(1, 2, 3, 4)],
  ]
  const events = transactions.flatMap((value, nth) =>
    (['invoke', 'ok'] as const).map((type) => ({ type, process: nth >> 2, f: 'txn', value })),
  )
  expect(classifyHistory('list-append', events).broken).toContain('read-atomic')
})
