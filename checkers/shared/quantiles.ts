/** Nearest-rank quantiles: every result is one of the measured values. */
import type { Stats } from '../core/checker.ts'

/**
 * Returns the stats `NAME.p50`, `NAME.p99` and `NAME.max`, rounded to three decimals. Returns no stats if `values` is
 * empty.
 */
export const summarizeQuantiles = (name: string, values: readonly number[]): Stats => {
  if (values.length === 0) return {}
  const sorted = Float64Array.from(values).sort()
  const at = (q: number): number => roundToThousandths(findQuantile(sorted, q))
  return { [`${name}.p50`]: at(0.5), [`${name}.p99`]: at(0.99), [`${name}.max`]: at(1) }
}

/** The `q`-quantile, for `q` from 0 to 1. @param sorted ascending and not empty */
export const findQuantile = (sorted: Float64Array, q: number): number =>
  sorted[Math.max(0, Math.ceil(q * sorted.length) - 1)]!

export const roundToThousandths = (value: number): number => Math.round(value * 1000) / 1000
