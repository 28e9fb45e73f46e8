/** Draws a node's row: its periods as leader, the faults that targeted it, and its clock offset. */
import { formatDuration } from '../../text.ts'
import { GUTTER, NODE_ROW, timeToX } from './geometry.ts'
import { type DrawingContext, drawOutlinedText, fitText } from './pen.ts'
import type { NodeRow } from './scene.ts'

export const drawNode = (pen: DrawingContext, { led, faults, clock }: NodeRow, top: number): void => {
  const { canvas, geometry, palette } = pen
  for (const { fromNs, toNs } of faults) {
    const from = timeToX(geometry, fromNs)
    drawHatching(pen, from, Math.max(from + 3, timeToX(geometry, toNs)), top + 1)
  }
  const bar = top + NODE_ROW - 5
  canvas.fillStyle = palette.leader
  for (const { from, to } of led) {
    const x = timeToX(geometry, from)
    const end = Math.max(x + 3, timeToX(geometry, to))
    if (end < GUTTER || x > geometry.width) continue
    canvas.fillRect(x, bar, end - x, 4)
    drawFlag(canvas, x, bar)
    const start = Math.max(GUTTER, x) + 5
    const text = fitText(pen, 'leads', Math.min(end, geometry.width) - start - 4)
    drawOutlinedText(pen, text, start + 3, bar - 6)
  }
  drawClock(pen, clock, top)
}

/** Marks the time at which a node became leader. */
const drawFlag = (canvas: CanvasRenderingContext2D, x: number, y: number): void => {
  canvas.beginPath()
  canvas.moveTo(x, y + 4)
  canvas.lineTo(x, y - 9)
  canvas.lineTo(x + 6, y - 5.5)
  canvas.lineTo(x, y - 2)
  canvas.fill()
}

/** Clock offsets below this are not drawn. */
const OFFSET_MIN_MS = 5

/** Draws a dashed line, labelled with the offset, wherever the clock was skewed. */
const drawClock = (pen: DrawingContext, clock: NodeRow['clock'], top: number): void => {
  const { canvas, geometry, palette } = pen
  canvas.strokeStyle = canvas.fillStyle = palette.info
  canvas.lineWidth = 1.5
  let textEnd = Number.NEGATIVE_INFINITY
  clock.forEach(({ ns, ms }, at) => {
    if (ms === null || Math.abs(ms) < OFFSET_MIN_MS) return
    const from = timeToX(geometry, ns)
    const to = timeToX(geometry, clock[at + 1]?.ns ?? geometry.window.to)
    if (to < GUTTER || from > geometry.width) return
    canvas.setLineDash([2, 2])
    canvas.beginPath()
    canvas.moveTo(from, top + 3)
    canvas.lineTo(to, top + 3)
    canvas.stroke()
    canvas.setLineDash([])
    const start = Math.max(from, GUTTER) + 4
    if (start < textEnd) return
    const text = describeOffset(ms)
    textEnd = start + canvas.measureText(text).width + 60
    drawOutlinedText(pen, text, start, top + 10)
  })
}

/** Describes a clock offset, for example `clock 1.5 min behind`. */
export const describeOffset = (ms: number): string =>
  `clock ${formatDuration(Math.abs(ms))} ${ms < 0 ? 'behind' : 'ahead'}`

/** Draws a fault as diagonal hatching. */
const drawHatching = ({ canvas, geometry, palette }: DrawingContext, x: number, end: number, y: number) => {
  const from = Math.max(x, GUTTER - 10)
  const to = Math.min(end, geometry.width + 10)
  if (to <= from) return
  const [step, height] = [7, NODE_ROW - 2]
  canvas.save()
  canvas.beginPath()
  canvas.rect(from, y, to - from, height)
  canvas.fillStyle = palette.band
  canvas.fill()
  canvas.clip()
  canvas.strokeStyle = palette['band-edge']
  canvas.lineWidth = 1
  canvas.beginPath()
  // Align the hatching to the canvas rather than to the start of the fault.
  for (let at = Math.floor((from - height) / step) * step; at < to; at += step) {
    canvas.moveTo(at, y + height)
    canvas.lineTo(at + height, y)
  }
  canvas.stroke()
  canvas.strokeRect(from, y, to - from, height)
  canvas.restore()
}
