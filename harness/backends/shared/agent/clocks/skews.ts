/**
 * Combines the skews of a node into the header for its processes. A drift and a strobe begin at different times, but
 * the shim has only one start time. So the strobe's is used, and the drift accumulated up to that time is added to the
 * offset.
 */
import type { ClockScope, Skew } from '../../../../plugin/capabilities/clocks.ts'
import { type ClockShift, type ClockShifts, encodeHeader, noShift } from './header.ts'

/** A reading of the true wall clock and monotonic clock, in ns. */
export interface ClockSample {
  readonly wall: bigint
  readonly monotonic: bigint
}

export interface ActiveSkew {
  readonly skew: Skew
  readonly scope: ClockScope
  readonly since: ClockSample
}

/** The active skews of a node: at most one jump, one drift and one strobe. */
export type Skews = readonly ActiveSkew[]

/** A node's current skews, and its skews before the last change. The header has one slot for each. */
export interface NodeSkews {
  readonly changes: number
  readonly now: Skews
  readonly before: Skews
}

export const noSkews: NodeSkews = { changes: 0, now: [], before: [] }

/** Replaces the skew of a kind; undefined removes it. */
export const replaceSkew = (
  { changes, now }: NodeSkews,
  kind: Skew['kind'],
  next: ActiveSkew | undefined,
): NodeSkews => ({
  changes: changes + 1,
  now: [...now.filter(({ skew }) => skew.kind !== kind), ...(next === undefined ? [] : [next])],
  before: now,
})

/** Whether any of a node's skews applies to a process of this name. */
export const isSkewed = ({ now }: NodeSkews, process: string): boolean => now.some((skew) => appliesTo(skew, process))

/** The header that a process of this name gets. */
export const buildHeader = ({ changes, now, before }: NodeSkews, process: string): Buffer =>
  encodeHeader(changes, computeShifts(now, process), computeShifts(before, process))

/** Whether every process of the node gets the same header. */
export const appliesToAllProcesses = ({ now, before }: NodeSkews): boolean =>
  [...now, ...before].every(({ scope }) => scope.process === undefined)

const appliesTo = ({ scope }: ActiveSkew, process: string): boolean =>
  scope.process === undefined || scope.process.slice(0, 15) === process

const computeShifts = (skews: Skews, process: string): ClockShifts => {
  const applicable = skews.filter((skew) => appliesTo(skew, process))
  return {
    wall: sumSkews(applicable, 'wall'),
    monotonic: sumSkews(
      applicable.filter(({ scope }) => scope.monotonic),
      'monotonic',
    ),
  }
}

/** Adds up a node's skews into one shift of the given clock. */
export const sumSkews = (skews: Skews, clock: keyof ClockSample): ClockShift => {
  const strobe = skews.find(({ skew }) => skew.kind === 'strobe')
  const drift = skews.find(({ skew }) => skew.kind === 'drift')
  const t0 = (strobe ?? drift)?.since[clock] ?? 0n
  let shift: ClockShift = { ...noShift, t0 }
  for (const { skew, since } of skews) {
    if (skew.kind === 'jump') shift = { ...shift, offset: shift.offset + nanos(skew.ms) }
    if (skew.kind === 'strobe') shift = { ...shift, half: nanos(skew.periodMs), amplitude: nanos(skew.ms) }
    if (skew.kind === 'drift') {
      const rate = BigInt(Math.round((skew.ppm / 1e6) * 2 ** 32))
      const gained = ((t0 - since[clock]) * rate) >> 32n
      shift = { ...shift, rate, offset: shift.offset + gained }
    }
  }
  return shift
}

const nanos = (ms: number): bigint => BigInt(Math.round(ms * 1e6))
