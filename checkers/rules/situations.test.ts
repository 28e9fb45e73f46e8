import { expect, test } from 'vitest'
import { type EventInput, History } from '../core/history/history.ts'
import { okEvents } from '../testing/histories.ts'
import { overlappingWrites, reads, readsAfterWrite, successfulOperations } from './situations.ts'

const writeAndRead = (times: number): History =>
  History.from(
    Array.from({ length: times }, () => [...okEvents(0, 'write', 1), ...okEvents(0, 'read', null, 1)]).flat(),
  )

test('a count is exact, or says that it is a lower bound', () => {
  const [short, long] = [writeAndRead(10), writeAndRead(11_000)]
  expect([successfulOperations.count(long, {}), successfulOperations.isLowerBound]).toEqual([22_000, undefined])
  for (const situation of [reads, readsAfterWrite]) {
    expect([situation.count(short, {}), situation.isLowerBound!(short)]).toEqual([10, false])
    expect([situation.count(long, {}), situation.isLowerBound!(long)]).toEqual([10_000, true])
  }
})

test('the count is a lower bound if a transaction is too long, or too many operations overlap', () => {
  const steps = Array.from({ length: 17 }, (_, key) => ['r', key, null])
  expect(reads.isLowerBound!(History.from(okEvents(0, 'txn', steps)))).toBe(true)
  const overlap = (length: number): History =>
    History.from(
      (['invoke', 'ok'] as const).flatMap((type) =>
        Array.from({ length }, (_, process): EventInput => ({ type, process, f: 'write', value: 1 })),
      ),
    )
  expect([17, 18].map((length) => overlappingWrites.isLowerBound!(overlap(length)))).toEqual([false, true])
})
