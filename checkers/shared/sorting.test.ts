import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { binarySearch, bucketSort, sortedIndices } from './sorting.ts'

test('bucketSort puts each item into its bucket, in ascending order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: -1, max: 5 })), (buckets) => {
      const { offset, items } = bucketSort(Int32Array.from(buckets), 6)
      const sorted = Array.from({ length: 6 }, (_, bucket) => [...items.subarray(offset[bucket], offset[bucket + 1])])
      const expected = sorted.map((_, bucket) => buckets.flatMap((own, item) => (own === bucket ? [item] : [])))
      expect(sorted).toEqual(expected)
    }),
  )
})

test('binarySearch finds the first number for which a condition holds', async () => {
  await fc.assert(
    fc.property(fc.nat(20), fc.nat(20), fc.nat(50), (low, length, bound) => {
      const found = binarySearch(low, low + length, (number) => number >= bound)
      expect(found).toBe(Math.min(low + length, Math.max(low, bound)))
    }),
  )
})

test('sortedIndices keeps the order of equal values', () => {
  expect([...sortedIndices([3, 1, 3, 0])]).toEqual([3, 1, 0, 2])
})
