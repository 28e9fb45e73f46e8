/**
 * Draws the operations. When there is room, each is a bar: solid for ok, hollow with a cross for fail, and dashed with
 * a triangle and an open end for info. In a dense lane, each pixel column instead shows how busy the lane was, with a
 * mark above for fails and one below for infos.
 */
import { FAIL, OK } from '../../operations/operations.ts'
import { addShape, shorten } from '../canvas.ts'
import { formatBarLabel } from './describe.ts'
import { GUTTER, placeBars, timeToX, xToTime } from './geometry.ts'
import { type DrawingContext, visibleRows } from './pen.ts'

/** Above this many operations per pixel, a lane is drawn as columns instead of bars. */
const DENSE = 0.5
/** The width of an outcome symbol and the minimum width of a label, in px. */
const SIGN = 9
const LABEL_MIN = 35
/** The number of distinct column heights in a dense lane. */
const LEVELS = 6
/** The character width of the monospace font, in px. */
const CHARACTER = 6.7

/** The bars and symbols, collected into one path per style so that each style takes one draw call. */
interface Shapes {
  readonly full: Path2D
  readonly hollow: Readonly<Record<'fail' | 'info', Path2D>>
  readonly marks: Readonly<Record<'fail' | 'info', Path2D>>
  readonly labels: {
    readonly text: string
    readonly x: number
    readonly y: number
    readonly colour: string
  }[]
}

export const drawLanes = (pen: DrawingContext): void => {
  const { scene, geometry } = pen
  const { width, window } = geometry
  const shapes: Shapes = {
    full: new Path2D(),
    hollow: { fail: new Path2D(), info: new Path2D() },
    marks: { fail: new Path2D(), info: new Path2D() },
    labels: [],
  }
  for (const { lane, top } of visibleRows(pen)) {
    const [first, end] = scene.index.within(lane, window.from, window.to)
    if (end - first > (width - GUTTER) * DENSE) drawColumns(pen, lane, top, first)
    else for (let at = first; at < end; at++) addBar(pen, shapes, at, top)
  }
  drawShapes(pen, shapes)
}

const drawShapes = ({ canvas, palette }: DrawingContext, { full, hollow, marks, labels }: Shapes): void => {
  canvas.fillStyle = palette.ok
  canvas.fill(full)
  canvas.lineWidth = 1.4
  for (const outcome of ['fail', 'info'] as const) {
    canvas.strokeStyle = palette[outcome]
    canvas.fillStyle = palette.card
    canvas.fill(hollow[outcome])
    canvas.setLineDash(outcome === 'info' ? [3, 2] : [])
    canvas.stroke(hollow[outcome])
    canvas.setLineDash([])
    canvas.fillStyle = palette[outcome]
    if (outcome === 'fail') canvas.stroke(marks.fail)
    canvas.fill(marks[outcome])
  }
  canvas.font = '11px ui-monospace, Menlo, Consolas, monospace'
  canvas.textBaseline = 'middle'
  for (const { text, x, y, colour } of labels) {
    canvas.fillStyle = colour
    canvas.fillText(text, x, y)
  }
}

const addBar = (pen: DrawingContext, { full, hollow, marks, labels }: Shapes, at: number, top: number): void => {
  const { scene, geometry, palette } = pen
  const { index, operations } = scene
  const place = index.places[at]!
  const outcome = operations.columns.outcome[place]!
  const from = Math.max(GUTTER - 4, timeToX(geometry, index.from[at]!))
  const to = Math.min(geometry.width + 4, timeToX(geometry, index.until[at]!))
  const width = Math.max(outcome === OK ? 1.5 : 3, to - from)
  const { y, height } = placeBars(geometry, top)
  const middle = y + height / 2
  if (outcome === OK) full.rect(from, y, width, height)
  else {
    const name = outcome === FAIL ? 'fail' : 'info'
    addShape(marks[name], name, from + Math.min(width, SIGN) / 2, middle, 0.9)
    if (outcome === FAIL) hollow.fail.rect(from, y, width, height)
    else {
      // Leave the right side open: an info operation may take effect at any later time, or never.
      hollow.info.moveTo(from + width, y)
      hollow.info.lineTo(from, y)
      hollow.info.lineTo(from, y + height)
      hollow.info.lineTo(from + width, y + height)
    }
  }
  const start = outcome === OK ? 4 : SIGN + 4
  if (width - start < LABEL_MIN) return
  const text = shorten(formatBarLabel(scene, place), Math.floor((width - start - 3) / CHARACTER))
  const colour = outcome === OK ? palette.page : palette.text
  labels.push({ text, x: from + start, y: middle, colour })
}

/**
 * Draws a dense lane. Adjacent columns of equal height are merged into one rectangle. A canvas fills thousands of
 * single rectangles much faster than one path that has them all.
 */
const drawColumns = (
  { canvas, scene: { index }, geometry, palette }: DrawingContext,
  lane: number,
  top: number,
  first: number,
): void => {
  const { width, laneHeight } = geometry
  const pixelNs = xToTime(geometry, 1) - xToTime(geometry, 0)
  let at = first
  let start = GUTTER
  let level = 0
  const [fails, infos]: [number[], number[]] = [[], []]
  canvas.fillStyle = palette.ok
  const endColumns = (x: number) => {
    const height = (laneHeight * 0.64 * level) / LEVELS
    if (level > 0) canvas.fillRect(start, top + (laneHeight - height) / 2, x - start, height)
    start = x
  }
  for (let x = GUTTER; x < width; x++) {
    const next = index.after(lane, xToTime(geometry, x + 1), at)
    const busy = Math.min(1, (index.busy[next]! - index.busy[at]!) / pixelNs)
    const now = next === at ? 0 : Math.ceil(LEVELS * (0.3 + 0.7 * busy))
    if (now !== level) {
      endColumns(x)
      level = now
    }
    if (index.fails[next] !== index.fails[at]) fails.push(x)
    if (index.infos[next] !== index.infos[at]) infos.push(x)
    at = next
  }
  endColumns(width)
  canvas.fillStyle = palette.fail
  for (const x of fails) canvas.fillRect(x, top, 2, laneHeight * 0.24 + 1)
  canvas.fillStyle = palette.info
  for (const x of infos) canvas.fillRect(x, top + laneHeight * 0.74, 1, laneHeight * 0.26)
}
