/** The context and helpers that the timeline's drawing functions share. */
import type { Palette } from '../canvas.ts'
import { type Geometry, rowTop } from './geometry.ts'
import type { LaneRow, Scene } from './scene.ts'

export interface DrawingContext {
  readonly canvas: CanvasRenderingContext2D
  readonly scene: Scene
  readonly geometry: Geometry
  readonly palette: Palette
}

export const NAMES_FONT = '12px system-ui, sans-serif'
export const SMALL_FONT = '11px system-ui, sans-serif'

/** Clips `draw` to the rectangle from (`left`, `top`) to `right` and the bottom of the canvas. */
export const drawClipped = (
  { canvas, geometry }: DrawingContext,
  left: number,
  top: number,
  draw: () => void,
  right = geometry.width,
): void => {
  canvas.save()
  canvas.beginPath()
  canvas.rect(left, top, right - left, geometry.height - top)
  canvas.clip()
  draw()
  canvas.restore()
}

/** Returns the visible rows with their indexes and y coordinates. */
export const visibleRows = ({ scene, geometry }: DrawingContext) => {
  const { scroll, laneHeight, height } = geometry
  const first = Math.max(0, Math.floor(scroll / laneHeight))
  const rows: (LaneRow & { readonly row: number; readonly top: number })[] = []
  for (let row = first; row < scene.rows.length && rowTop(geometry, row) <= height; row++)
    rows.push({ ...scene.rows[row]!, row, top: rowTop(geometry, row) })
  return rows
}

/** Vertical lines from `top` to the bottom of the picture. */
export const drawVerticalLines = (
  { canvas, geometry }: DrawingContext,
  places: readonly number[],
  top: number,
  dash: readonly number[] = [],
): void => {
  canvas.lineWidth = 1
  canvas.setLineDash([...dash])
  canvas.beginPath()
  for (const x of places) {
    canvas.moveTo(Math.round(x) + 0.5, top)
    canvas.lineTo(Math.round(x) + 0.5, geometry.height)
  }
  canvas.stroke()
  canvas.setLineDash([])
}

/** Truncates text to about `room` px. */
export const fitText = ({ canvas }: DrawingContext, text: string, room: number): string => {
  if (room < 12) return ''
  const { width } = canvas.measureText(text)
  if (width <= room) return text
  const length = Math.floor((text.length * room) / width) - 1
  return length < 2 ? '' : `${text.slice(0, length)}…`
}

/** Draws text with an outline, so that it is readable on any background. */
export const drawOutlinedText = ({ canvas, palette }: DrawingContext, text: string, x: number, y: number): void => {
  canvas.save()
  canvas.lineJoin = 'round'
  canvas.lineWidth = 4
  canvas.strokeStyle = palette.page
  canvas.strokeText(text, x, y)
  canvas.restore()
  canvas.fillText(text, x, y)
}
