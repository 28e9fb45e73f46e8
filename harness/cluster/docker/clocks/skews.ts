/**
 * Combines the skews of a node into the header for its processes. A drift and a strobe begin at different times, but the
 * shim has only one start time. So the strobe's is used, and the drift accumulated up to that time is added to the offset.
 */
import type { ClockScope, Skew } from '../../../plugin/capabilities/clocks.ts'
import { encodeHeader, noShift, type Shift, type Shifts } from './header.ts'

/** A reading of the true wall clock and monotonic clock, in ns. */
export interface Moment {
  readonly wall: bigint
  readonly monotonic: bigint
}

export interface SetSkew {
  readonly skew: Skew
  readonly scope: ClockScope
  readonly since: Moment
}

/** The active skews of a node: at most one jump, one drift and one strobe. */
export type Skews = readonly SetSkew[]

/** A node's current skews, and its skews before the last change. The header has one slot for each. */
export interface NodeSkews {
  readonly changes: number
  readonly now: Skews
  readonly before: Skews
}

export const unskewed: NodeSkews = { changes: 0, now: [], before: [] }

/** Replaces the skew of a kind; undefined removes it. */
export const replaceSkew = (
  { changes, now }: NodeSkews,
  kind: Skew['kind'],
  next: SetSkew | undefined,
): NodeSkews => ({
  changes: changes + 1,
  now: [...now.filter(({ skew }) => skew.kind !== kind), ...(next === undefined ? [] : [next])],
  before: now,
})

/** Whether any of a node's skews applies to a process of this name. */
export const isSkewed = ({ now }: NodeSkews, process: string): boolean =>
  now.some((skew) => isMeant(skew, process))

/** The header that a process of this name gets. */
export const headerOf = ({ changes, now, before }: NodeSkews, process: string): Buffer =>
  encodeHeader(changes, shiftsOf(now, process), shiftsOf(before, process))

/** Whether every process of the node gets the same header. */
export const isUniform = ({ now, before }: NodeSkews): boolean =>
  [...now, ...before].every(({ scope }) => scope.process === undefined)

const isMeant = ({ scope }: SetSkew, process: string): boolean =>
  scope.process === undefined || scope.process.slice(0, 15) === process

const shiftsOf = (skews: Skews, process: string): Shifts => {
  const meant = skews.filter((skew) => isMeant(skew, process))
  return {
    wall: shiftOf(meant, 'wall'),
    monotonic: shiftOf(
      meant.filter(({ scope }) => scope.monotonic),
      'monotonic',
    ),
  }
}

/** Adds up a node's skews into one shift of the given clock. */
export const shiftOf = (skews: Skews, clock: keyof Moment): Shift => {
  const strobe = skews.find(({ skew }) => skew.kind === 'strobe')
  const drift = skews.find(({ skew }) => skew.kind === 'drift')
  const t0 = (strobe ?? drift)?.since[clock] ?? 0n
  let shift: Shift = { ...noShift, t0 }
  for (const { skew, since } of skews) {
    if (skew.kind === 'jump') shift = { ...shift, offset: shift.offset + nanos(skew.ms) }
    if (skew.kind === 'strobe')
      shift = { ...shift, half: nanos(skew.periodMs), amplitude: nanos(skew.ms) }
    if (skew.kind === 'drift') {
      const rate = BigInt(Math.round((skew.ppm / 1e6) * 2 ** 32))
      const gained = ((t0 - since[clock]) * rate) >> 32n
      shift = { ...shift, rate, offset: shift.offset + gained }
    }
  }
  return shift
}

const nanos = (ms: number): bigint => BigInt(Math.round(ms * 1e6))
