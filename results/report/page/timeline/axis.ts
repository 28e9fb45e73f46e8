/** Computes the ticks of the time axis. */
import { roundStep } from '../../numbers.ts'
import type { Window } from '../view-state.ts'

/** Returns ticks at least `room` px apart, for a window that is drawn `width` px wide. */
export const computeTicks = ({ from, to }: Window, width: number, room: number) => {
  const step = roundStep(Math.max(1, ((to - from) / width) * room))
  const first = Math.ceil(from / step)
  const count = Math.min(1000, Math.floor(to / step) - first + 1)
  return Array.from({ length: Math.max(0, count) }, (_, n) => {
    const ns = (first + n) * step
    return { ns, label: `${(ns / 1e9).toFixed(countDecimalsNeeded(step))} s` }
  })
}

/** Returns how many decimals of a second are needed to distinguish times that are `ns` apart. */
export const countDecimalsNeeded = (ns: number): number =>
  Math.min(9, Math.max(0, Math.ceil(9 - Math.log10(Math.max(1, ns)) - 1e-9)))
