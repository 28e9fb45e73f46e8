/** Draws one frame of the timeline, back to front: faults and leader changes, operations, labels. */
import { NONE } from '../../operations/operations.ts'
import type { FaultView } from '../../run-events.ts'
import { findFault, findPlace } from '../selection.tsx'
import type { ViewState } from '../view-state.ts'
import { computeTicks } from './axis.ts'
import { drawLanes } from './draw-lanes.ts'
import { drawNode } from './draw-nodes.ts'
import { FAULT_LINE, FAULTS_TOP, GUTTER, NODE_ROW, placeBars, rowTop, timeToX } from './geometry.ts'
import {
  type DrawingContext,
  drawClipped,
  drawOutlinedText,
  drawVerticalLines,
  fitText,
  NAMES_FONT,
  SMALL_FONT,
  visibleRows,
} from './pen.ts'

const TICK_ROOM = 110

/** Draws the part of a frame that does not depend on the selection or the pointer. It takes most of the time. */
export const drawOperations = (pen: DrawingContext): void => {
  const { canvas, geometry, palette } = pen
  canvas.fillStyle = palette.page
  canvas.fillRect(0, 0, geometry.width, geometry.height)
  drawClipped(pen, GUTTER, 0, () => drawBackground(pen))
  drawClipped(pen, GUTTER, geometry.lanesTop, () => drawLanes(pen))
}

/** Draws the rest of a frame over `drawOperations`. `hovered` is an operation's row, or NONE. */
export const drawMarks = (pen: DrawingContext, state: ViewState, hovered: number): void => {
  const { scene, geometry, palette } = pen
  const selected = findPlace(scene.operations, state.selection)
  drawClipped(pen, GUTTER, geometry.lanesTop, () => {
    for (const place of scene.violations) drawBox(pen, palette.bad, place, true)
    if (hovered !== NONE) drawBox(pen, palette.quiet, hovered, false)
    if (selected !== NONE) drawSelected(pen, selected)
  })
  drawRowNames(pen)
  drawAxis(pen)
  drawClipped(pen, GUTTER, 0, () => {
    drawNames(pen)
    drawSpan(pen, state)
  })
}

/** Tints the time of the selection in all rows, and marks it on the axis. A fault also gets a frame. */
const drawSpan = (pen: DrawingContext, { selection, span }: ViewState): void => {
  if (span === undefined) return
  const { canvas, scene, geometry, palette } = pen
  const clamp = (ns: number) => Math.min(geometry.width + 9, Math.max(GUTTER - 9, timeToX(geometry, ns)))
  const [from, to] = [clamp(span.from), clamp(span.to)]
  canvas.fillStyle = canvas.strokeStyle = palette.text
  canvas.fillRect(from - 2, FAULTS_TOP - 4, to - from + 4, 4)
  canvas.lineWidth = 2
  if (findFault(scene.timeline, selection)) canvas.strokeRect(from, FAULTS_TOP, to - from, geometry.height)
  canvas.globalAlpha = 0.6
  drawVerticalLines(pen, [from, to], FAULTS_TOP)
  canvas.globalAlpha = 0.1
  canvas.fillStyle = palette.ok
  canvas.fillRect(from, FAULTS_TOP, to - from, geometry.height)
  canvas.globalAlpha = 1
}

const drawBackground = (pen: DrawingContext): void => {
  const { canvas, scene, geometry, palette } = pen
  const { width, height, laneHeight, lanesTop } = geometry
  const { faults, leaderChanges, phases } = scene.timeline
  for (const fault of faults) drawBand(pen, fault)
  canvas.fillStyle = palette.line
  canvas.globalAlpha = 0.5
  for (const { ns } of computeTicks(geometry.window, width - GUTTER, TICK_ROOM))
    canvas.fillRect(Math.round(timeToX(geometry, ns)), FAULTS_TOP, 1, height)
  for (const { top } of visibleRows(pen)) {
    const y = Math.round(top + laneHeight / 2)
    if (y > lanesTop) canvas.fillRect(GUTTER, y, width - GUTTER, 1)
  }
  canvas.globalAlpha = 1
  const places = (moments: readonly { readonly timeNs: number }[]) =>
    moments.map(({ timeNs }) => timeToX(geometry, timeNs)).filter((x) => x >= GUTTER && x <= width)
  canvas.strokeStyle = palette.leader
  drawVerticalLines(pen, places(leaderChanges), FAULTS_TOP, [2, 4])
  canvas.strokeStyle = palette.quiet
  drawVerticalLines(pen, places(phases), FAULTS_TOP, [2, 4])
}

/** Draws a fault's band. Its edges are dashed if no evidence shows that it took effect. */
const drawBand = (pen: DrawingContext, { fromNs, toNs, shown }: FaultView): void => {
  const { canvas, geometry, palette } = pen
  const from = Math.max(GUTTER - 2, timeToX(geometry, fromNs))
  const to = Math.min(geometry.width + 2, Math.max(from + 2, timeToX(geometry, toNs)))
  if (to <= GUTTER || from > geometry.width) return
  canvas.fillStyle = palette.band
  canvas.fillRect(from, FAULTS_TOP, to - from, geometry.height)
  canvas.strokeStyle = palette['band-edge']
  drawVerticalLines(pen, [from, to], FAULTS_TOP, shown ? [] : [4, 4])
}

/** Outlines an operation. Operations in a proof also get a triangle below, so that colour is not the only cue. */
const drawBox = (pen: DrawingContext, stroke: string, place: number, hasTooth: boolean): void => {
  const box = boxOf(pen, place)
  if (box === undefined) return
  const { canvas } = pen
  canvas.strokeStyle = canvas.fillStyle = stroke
  canvas.lineWidth = 2
  canvas.strokeRect(box.x - 2, box.y - 1, box.width + 4, box.height + 2)
  if (!hasTooth) return
  const [middle, bottom] = [box.x + Math.min(box.width, 12) / 2, box.y + box.height]
  canvas.beginPath()
  canvas.moveTo(middle - 5, bottom + 6)
  canvas.lineTo(middle, bottom)
  canvas.lineTo(middle + 5, bottom + 6)
  canvas.fill()
}

/** Draws a thick outline. */
const drawSelected = (pen: DrawingContext, place: number): void => {
  const box = boxOf(pen, place)
  if (box === undefined) return
  const { canvas, palette } = pen
  canvas.strokeStyle = palette.text
  canvas.lineWidth = 2.5
  canvas.strokeRect(box.x - 2.5, box.y - 2, box.width + 5, box.height + 4)
}

/** Returns an operation's rectangle, or undefined if it is outside the window or its lane is hidden. */
const boxOf = ({ scene, geometry }: DrawingContext, place: number) => {
  const row = scene.rowOf(place)
  if (row === undefined) return undefined
  const { width } = geometry
  const from = timeToX(geometry, scene.operations.columns.from[place]!)
  const to = timeToX(geometry, scene.lanes.until[place]!)
  if (to < GUTTER - 20 || from > width + 20) return undefined
  const x = Math.max(from, GUTTER - 10)
  return { x, width: Math.max(3, Math.min(to, width + 10) - x), ...placeBars(geometry, rowTop(geometry, row)) }
}

const drawAxis = ({ canvas, scene, geometry, palette }: DrawingContext): void => {
  const { width, window } = geometry
  canvas.fillStyle = palette.page
  canvas.fillRect(0, 0, width, FAULTS_TOP)
  canvas.fillStyle = palette.line
  canvas.fillRect(GUTTER, FAULTS_TOP - 1, width - GUTTER, 1)
  canvas.font = NAMES_FONT
  canvas.fillStyle = palette.quiet
  if (!scene.timeline.isTimed) {
    canvas.fillText('Events in order; the history has no times', GUTTER, FAULTS_TOP - 14)
    return
  }
  for (const { ns, label } of computeTicks(window, width - GUTTER, TICK_ROOM)) {
    const x = Math.round(timeToX(geometry, ns))
    canvas.fillRect(x, FAULTS_TOP - 6, 1, 6)
    const room = canvas.measureText(label).width
    canvas.fillText(label, Math.min(Math.max(GUTTER, x - room / 2), width - room), FAULTS_TOP - 14)
  }
}

const drawRowNames = (pen: DrawingContext): void => {
  const { canvas, scene, geometry, palette } = pen
  const { height, width, nodesTop, lanesTop, laneHeight } = geometry
  canvas.fillStyle = palette.page
  canvas.fillRect(0, 0, GUTTER, height)
  canvas.font = NAMES_FONT
  canvas.textBaseline = 'middle'
  canvas.fillStyle = palette.text
  scene.nodes.forEach(({ name }, at) => {
    canvas.fillText(fitText(pen, name, GUTTER - 12), 8, nodesTop + (at + 0.5) * NODE_ROW)
  })
  canvas.fillStyle = palette.quiet
  const every = Math.ceil(12 / laneHeight)
  const drawLaneNames = () => {
    for (const { name, row, top } of visibleRows(pen))
      if (row % every === 0) canvas.fillText(fitText(pen, name, GUTTER - 12), 8, top + laneHeight / 2)
  }
  drawClipped(pen, 0, lanesTop, drawLaneNames, GUTTER)
  if (scene.timeline.faults.length > 0) canvas.fillText('faults', 8, FAULTS_TOP + 10)
  canvas.fillStyle = palette.line
  canvas.fillRect(0, lanesTop - 3, width, 1)
}

/** Draws the fault labels, node rows and phase labels. */
const drawNames = (pen: DrawingContext): void => {
  const { canvas, scene, geometry, palette } = pen
  canvas.font = SMALL_FONT
  canvas.fillStyle = palette.text
  scene.timeline.faults.forEach((fault, at) => {
    const from = Math.max(GUTTER, timeToX(geometry, fault.fromNs))
    const to = Math.min(geometry.width, timeToX(geometry, fault.toNs))
    const missing = fault.installed ? (fault.shown ? '' : ' (not shown)') : ' (not installed)'
    const text = fitText(pen, `${fault.name} · ${fault.targets}${missing}`, to - from - 8)
    canvas.fillText(text, from + 5, FAULTS_TOP + (scene.faultLines[at]! + 0.5) * FAULT_LINE + 2)
  })
  scene.nodes.forEach((node, at) => {
    drawNode(pen, node, geometry.nodesTop + at * NODE_ROW)
  })
  canvas.fillStyle = palette.quiet
  const starts = scene.timeline.phases.map(({ timeNs }) => timeToX(geometry, timeNs) + 4)
  scene.timeline.phases.forEach(({ phase }, at) => {
    const room = (starts[at + 1] ?? geometry.width) - starts[at]!
    if (canvas.measureText(phase).width < room) drawOutlinedText(pen, phase, starts[at]!, geometry.height - 8)
  })
}
