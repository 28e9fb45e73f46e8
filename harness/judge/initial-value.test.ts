import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { inferInitialValue } from './initial-value.ts'

type Event = readonly [EventInput['type'], process: number, f: string, value: unknown, key?: string | undefined]

const opening = (...events: readonly Event[]): unknown =>
  inferInitialValue(
    History.from(
      events.map(
        ([type, process, f, value, key]): EventInput => ({
          type,
          process,
          f,
          value,
          ...(key === undefined ? {} : { key }),
        }),
      ),
    ),
  )

const read = (value: unknown, key?: string): readonly [Event, Event] => [
  ['invoke', 1, 'read', null, key],
  ['ok', 1, 'read', value, key],
]

test('a value that was read before any write of it is the initial value', () => {
  expect(opening(...read(0))).toBe(0)
  expect(opening(['invoke', 0, 'write', 4], ...read(0))).toBe(0)
  const [asked, told] = [[['r', 'x', null]], [['r', 'x', 7]]]
  expect(opening(['invoke', 0, 'txn', asked], ['ok', 0, 'txn', told])).toBe(7)
})

test('no initial value is inferred from a read that a write may explain or precede', () => {
  expect(opening(['invoke', 0, 'write', 0], ...read(0))).toBeUndefined()
  expect(opening(['invoke', 0, 'write', 4], ['ok', 0, 'write', 4], ...read(0))).toBeUndefined()
  expect(opening(['invoke', 0, 'add', 4], ...read(4))).toBeUndefined()
  expect(opening(...read(null))).toBeUndefined()
  expect(opening(...read(0, 'x'), ...read(1, 'y'))).toBeUndefined()
})
