/**
 * The timeline's layout in px. Row labels are on the left. From top to bottom: the axis, fault labels, nodes, lanes,
 * and phase labels.
 */
import type { Window } from '../view-state.ts'
import type { Scene } from './scene.ts'

export const GUTTER = 84
/** The room to the right of the axis, so that the last operation of a run is not cut off. */
export const MARGIN = 14
export const FAULTS_TOP = 24
export const FAULT_LINE = 15
export const NODE_ROW = 16
/** The lanes scroll if they need more. This many px of them stay in view. */
const LANES_HEIGHT_MIN = 60
const LANE_HEIGHT = { least: 12, usual: 16, most: 24 }
const PHASE_NAMES = 16

/** The part of the layout that is independent of the time window. */
interface Heights {
  readonly nodesTop: number
  readonly lanesTop: number
  readonly laneHeight: number
  readonly height: number
  /** The total height of the content, including the lanes that are scrolled out of view. */
  readonly whole: number
}

export interface Geometry extends Heights {
  readonly width: number
  readonly window: Window
  /** How far the lanes are scrolled up. */
  readonly scroll: number
}

/** @param room the height that the pane offers. The lanes shrink to fit it, and then scroll */
export const computeHeights = ({ rows, nodes, faultLines }: Scene, room = Number.POSITIVE_INFINITY): Heights => {
  const lanes = Math.max(1, rows.length)
  const lines = Math.max(-1, ...faultLines) + 1
  const nodesTop = FAULTS_TOP + lines * FAULT_LINE + (lines > 0 ? 2 : 0)
  const lanesTop = nodesTop + nodes.length * NODE_ROW + 6
  const fitting = Number.isFinite(room) ? Math.floor((room - lanesTop - PHASE_NAMES) / lanes) : LANE_HEIGHT.usual
  const laneHeight = Math.max(LANE_HEIGHT.least, Math.min(LANE_HEIGHT.most, fitting))
  const whole = lanesTop + lanes * laneHeight + PHASE_NAMES
  const height = Number.isFinite(room) ? Math.max(room, Math.min(whole, lanesTop + LANES_HEIGHT_MIN)) : whole
  return { nodesTop, lanesTop, laneHeight, height, whole }
}

export const computeGeometry = (
  scene: Scene,
  width: number,
  window: Window,
  scroll: number,
  room?: number,
): Geometry => ({ ...computeHeights(scene, room), width, window, scroll })

/** The top and the height of the bars of a row that begins at `top`. A low row leaves its bars room for their text. */
export const placeBars = ({ laneHeight }: Geometry, top: number): { readonly y: number; readonly height: number } => {
  const height = Math.max(laneHeight * 0.64, Math.min(13, laneHeight - 2))
  return { y: top + (laneHeight - height) / 2, height }
}

/** Converts a time to an x coordinate. */
export const timeToX = ({ width, window }: Geometry, ns: number): number =>
  GUTTER + ((ns - window.from) / (window.to - window.from)) * (width - GUTTER - MARGIN)

/** Converts an x coordinate to a time. */
export const xToTime = ({ width, window }: Geometry, x: number): number =>
  window.from + ((x - GUTTER) / (width - GUTTER - MARGIN)) * (window.to - window.from)

/** The top of a row of operations. */
export const rowTop = ({ lanesTop, laneHeight, scroll }: Geometry, row: number): number =>
  lanesTop + row * laneHeight - scroll
