/** Timeline navigation: jumps to the next operation, the nearest operation, or the first violation. */
import { NONE, type Operations } from '../../operations/operations.ts'
import type { TimelineData } from '../../render/page-data.ts'
import type { View } from '../view-state.ts'
import type { Scene } from './scene.ts'

/** Returns the next (`step` 1) or previous (-1) operation that matches the filter, or NONE. */
export const findAdjacentOperation = (
  { operations, matches, lanes }: Scene,
  place: number,
  step: 1 | -1,
  among: 'all' | 'lane',
): number => {
  for (let at = place + step; at >= 0 && at < operations.length; at += step)
    if (matches?.[at] !== 0 && (among === 'all' || lanes.laneOf[at] === lanes.laneOf[place])) return at
  return NONE
}

/** Returns the row of the shown operation that starts nearest to `ns`, or NONE. */
export const findNearestOperation = ({ index, rows }: Scene, ns: number): number => {
  const candidates = rows.flatMap(({ lane }) => {
    const [start, end] = [index.starts[lane]!, index.starts[lane + 1]!]
    const at = index.after(lane, ns, start)
    return [at - 1, at].filter((one) => one >= start && one < end)
  })
  const away = (at: number) => Math.abs(index.from[at]! - ns)
  const [best] = candidates.sort((a, b) => away(a) - away(b))
  return best === undefined ? NONE : index.places[best]!
}

/**
 * Returns the operation rows of the violation whose last operation was invoked first. Empty if there is no violation.
 */
export const findFirstViolation = (
  operations: Operations,
  { violations }: Pick<TimelineData, 'violations'>,
): readonly number[] =>
  violations
    .map(({ ops }) => ops.map((op) => operations.findRow(op)).filter((place) => place !== NONE))
    .filter((places) => places.length > 0)
    .sort((a, b) => Math.max(...a) - Math.max(...b))[0] ?? []

/** A violation that spans longer than this is not fitted into one window. */
const TOGETHER_NS = 2e9

/** Selects the last operation of a violation, with the others in the window if they are close. */
export const showViolation = (view: View, operations: Operations, places: readonly number[]): void => {
  if (places.length === 0) return
  const { index, from, to } = operations.columns
  const start = Math.min(...places.map((place) => from[place]!))
  const end = Math.max(...places.flatMap((place) => [from[place]!, to[place]!]).filter(Number.isFinite))
  const margin = Math.max((end - start) / 5, 1e6)
  view.show({ op: index[Math.max(...places)]! })
  if (end - start <= TOGETHER_NS) view.setWindow({ from: start - margin, to: end + margin })
}
