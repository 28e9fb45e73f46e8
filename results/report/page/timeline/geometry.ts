/**
 * The timeline's layout in px. Row labels are on the left. From top to bottom: the axis, fault labels, nodes, lanes,
 * and phase labels.
 */
import type { Window } from '../view-state.ts'
import type { Scene } from './scene.ts'

export const GUTTER = 104
export const FAULTS_TOP = 24
export const FAULT_LINE = 17
export const NODE_ROW = 22
const LANES_HEIGHT_MAX = 480
const LANE_HEIGHT = { least: 13, most: 24 }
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

export const computeHeights = ({ rows, nodes, faultLines }: Scene): Heights => {
  const lanes = Math.max(1, rows.length)
  const fitting = Math.floor(LANES_HEIGHT_MAX / lanes)
  const laneHeight = Math.max(LANE_HEIGHT.least, Math.min(LANE_HEIGHT.most, fitting))
  const lines = Math.max(-1, ...faultLines) + 1
  const nodesTop = FAULTS_TOP + lines * FAULT_LINE + (lines > 0 ? 4 : 0)
  const lanesTop = nodesTop + nodes.length * NODE_ROW + 6
  const lanesHeight = lanes * laneHeight + PHASE_NAMES
  return {
    nodesTop,
    lanesTop,
    laneHeight,
    height: lanesTop + Math.min(lanesHeight, LANES_HEIGHT_MAX),
    whole: lanesTop + lanesHeight,
  }
}

export const computeGeometry = (scene: Scene, width: number, window: Window, scroll: number): Geometry => ({
  ...computeHeights(scene),
  width,
  window,
  scroll,
})

/** Converts a time to an x coordinate. */
export const timeToX = ({ width, window }: Geometry, ns: number): number =>
  GUTTER + ((ns - window.from) / (window.to - window.from)) * (width - GUTTER)

/** Converts an x coordinate to a time. */
export const xToTime = ({ width, window }: Geometry, x: number): number =>
  window.from + ((x - GUTTER) / (width - GUTTER)) * (window.to - window.from)

/** The top of a row of operations. */
export const rowTop = ({ lanesTop, laneHeight, scroll }: Geometry, row: number): number =>
  lanesTop + row * laneHeight - scroll
