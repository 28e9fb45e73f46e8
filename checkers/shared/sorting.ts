/** Sorting and searching of numbers in typed arrays. */

/** Items grouped by bucket. Bucket b holds `items[offset[b] … offset[b + 1] - 1]`, in ascending order. */
export interface Buckets {
  readonly offset: Int32Array
  readonly items: Int32Array
}

/**
 * Sorts the items 0 … n-1 by the bucket of each; items with a negative bucket are left out. O(items + buckets).
 * @param count how many buckets there are
 */
export const bucketSort = (bucketOf: Int32Array, count: number): Buckets => {
  const offset = new Int32Array(count + 1)
  for (let item = 0; item < bucketOf.length; item++) if (bucketOf[item]! >= 0) offset[bucketOf[item]! + 1]!++
  for (let bucket = 0; bucket < count; bucket++) offset[bucket + 1]! += offset[bucket]!
  const items = new Int32Array(offset[count]!)
  const next = offset.slice()
  for (let item = 0; item < bucketOf.length; item++) {
    const bucket = bucketOf[item]!
    if (bucket >= 0) items[next[bucket]!++] = item
  }
  return { offset, items }
}

/** The indices of `values`, sorted by ascending value. Ties keep their order. */
export const sortedIndices = (values: ArrayLike<number>): Int32Array =>
  Int32Array.from({ length: values.length }, (_, at) => at).sort((a, b) => values[a]! - values[b]! || a - b)

/** The numbers 0 … length-1 for which a condition holds. */
export const filterIndices = (length: number, holds: (index: number) => boolean): number[] => {
  const indices: number[] = []
  for (let index = 0; index < length; index++) if (holds(index)) indices.push(index)
  return indices
}

/**
 * The first number in [low, high) for which a condition holds, or `high` if there is none. The condition must be
 * monotonic: once true, it stays true. O(log(high - low)).
 */
export const binarySearch = (low: number, high: number, holds: (number: number) => boolean): number => {
  let from = low
  let to = high
  while (from < to) {
    const middle = Math.floor((from + to) / 2)
    if (holds(middle)) to = middle
    else from = middle + 1
  }
  return from
}
