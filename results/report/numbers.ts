/** Arithmetic that reports and their pages share. */
import { binarySearch } from '../../checkers/shared/sorting.ts'

/**
 * Binary search: returns the first index in [low, high) whose value is at least `wanted`, or `high` if there is none.
 */
export const lowerBound = (column: ArrayLike<number>, wanted: number, low = 0, high = column.length): number =>
  binarySearch(low, high, (at) => column[at]! >= wanted)

/** Rounds up to 1, 2 or 5 × 10ⁿ, which makes a readable step for an axis. */
export const roundStep = (least: number): number => {
  const power = 10 ** Math.floor(Math.log10(least))
  const step = [1, 2, 5, 10].find((one) => one * power >= least * (1 - 1e-9)) ?? 10
  return Number((step * power).toPrecision(12))
}
