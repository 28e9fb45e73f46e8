/** Finds the step of a chart that lies under the pointer. */
import { binarySearch } from '../../../../checkers/shared/sorting.ts'
import { countDecimalsNeeded } from '../timeline/axis.ts'

export interface Steps {
  /** The start of each step in seconds, and the end of the last one. */
  readonly x: readonly number[]
  /** The width of each step if they are bins. Otherwise each one begins with a sample. */
  readonly stepS?: number
}

/** Returns the index of the step that contains a time, or -1, and the time that its values belong to. */
export const findStep = ({ x, stepS }: Steps, atS: number): { step: number; heading: string } => {
  const step = binarySearch(0, x.length, (at) => x[at]! > atS) - 1
  if (step < 0 || atS > x.at(-1)!) return { step: -1, heading: `${atS.toFixed(3)} s` }
  if (stepS === undefined) return { step, heading: `as of ${x[step]!.toFixed(3)} s` }
  const bin = Math.min(step, x.length - 2)
  const decimals = countDecimalsNeeded(stepS * 1e9)
  return { step: bin, heading: `${x[bin]!.toFixed(decimals)} to ${x[bin + 1]!.toFixed(decimals)} s` }
}
