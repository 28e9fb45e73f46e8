/**
 * Owns the timeline's canvas and its pointer events: dragging pans, Ctrl + wheel zooms, and a click selects. It
 * redraws when the view changes, at most once per frame, without re-rendering the rest of the page.
 */
import { NONE } from '../../operations/operations.ts'
import { Layer, onResizeOrThemeChange, palette } from '../canvas.ts'
import { findPlace } from '../selection.tsx'
import type { Selection, View, Window } from '../view-state.ts'
import { drawMarks, drawOperations } from './draw.ts'
import { computeGeometry, computeHeights, type Geometry, GUTTER, rowTop, xToTime } from './geometry.ts'
import { findItemAt, findSelectionAt, type Hit } from './hit.ts'
import type { Scene } from './scene.ts'

export interface TimelineCanvasHost {
  /** The scroll container. Its child `spacer` has the height of all lanes. */
  readonly frame: HTMLElement
  readonly spacer: HTMLElement
  readonly canvas: HTMLCanvasElement
  readonly view: View
  /** Called with the item under the pointer and the pointer's position in the frame. */
  onPoint(hit: Hit | undefined, x: number, y: number): void
}

export class TimelineCanvas {
  private readonly canvas: CanvasRenderingContext2D
  private readonly operations = new Layer()
  private readonly listeners = new AbortController()
  private readonly leave: readonly (() => void)[]
  private scene: Scene | undefined
  private colours = palette()
  private frame = 0
  private hovered = NONE
  /** The selection whose lane has been scrolled into view. */
  private revealed: Selection | undefined
  private drag: { readonly x: number; readonly window: Window; hasMoved: boolean } | undefined

  constructor(private readonly host: TimelineCanvasHost) {
    const { canvas, frame, view } = host
    this.canvas = canvas.getContext('2d', { alpha: false })!
    this.leave = [
      view.subscribe(() => this.redraw()),
      onResizeOrThemeChange(frame, () => {
        this.colours = palette()
        this.revealed = undefined
        this.redraw()
      }),
    ]
    const options = { passive: false, signal: this.listeners.signal }
    frame.addEventListener('scroll', () => this.redraw(), options)
    canvas.addEventListener('wheel', (event) => this.wheel(event), options)
    canvas.addEventListener('pointerdown', (event) => this.startDrag(event), options)
    canvas.addEventListener('pointermove', (event) => this.movePointer(event), options)
    canvas.addEventListener('pointerup', (event) => this.endDrag(event), options)
    canvas.addEventListener('pointerleave', () => this.point(undefined, 0, 0), options)
    canvas.addEventListener('dblclick', (event) => view.zoom(1 / 4, this.nsOf(event)), options)
  }

  destroy(): void {
    cancelAnimationFrame(this.frame)
    this.listeners.abort()
    for (const leave of this.leave) leave()
  }

  show(scene: Scene): void {
    // The first scene has no filter. Later ones keep its height, so that typing does not move the other panes.
    if (this.scene === undefined) this.host.frame.style.setProperty('height', `${computeHeights(scene).whole}px`)
    this.scene = scene
    this.revealed = undefined
    this.draw()
  }

  /** Scrolls to the lane of a newly selected operation. */
  private revealLane(scene: Scene): void {
    const { selection } = this.host.view.state
    if (selection === this.revealed) return
    this.revealed = selection
    const place = findPlace(scene.operations, selection)
    const row = place === NONE ? undefined : scene.rowOf(place)
    if (row === undefined) return
    const { geometry } = this
    const top = rowTop(geometry, row) - geometry.lanesTop
    // The names of the phases cover the last row.
    const room = geometry.height - geometry.lanesTop - 2 * geometry.laneHeight
    this.scroll(Math.min(0, top) + Math.max(0, top - room))
  }

  /** Scrolls the lanes by `by` px; negative values scroll up. */
  scroll(by: number): void {
    this.host.frame.scrollTop += by
  }

  private redraw(): void {
    cancelAnimationFrame(this.frame)
    this.frame = requestAnimationFrame(() => this.draw())
  }

  private get geometry(): Geometry {
    const { frame, view } = this.host
    return computeGeometry(this.scene!, frame.clientWidth, view.state.window, frame.scrollTop, frame.clientHeight)
  }

  private draw(): void {
    if (this.scene === undefined) return
    const { canvas, spacer, view } = this.host
    spacer.style.setProperty('height', `${this.geometry.whole}px`)
    this.revealLane(this.scene)
    const { scene, geometry } = this
    const scale = devicePixelRatio
    for (const side of ['width', 'height'] as const) {
      const pixels = Math.round(geometry[side] * scale)
      // Skip the resize if nothing changed, because setting a canvas's size is slow and clears the canvas.
      if (canvas[side] === pixels) continue
      canvas[side] = pixels
      canvas.style.setProperty(side, `${geometry[side]}px`)
    }
    if (canvas.width === 0 || canvas.height === 0) return
    const pen = { canvas: this.canvas, scene, geometry, palette: this.colours }
    const inputs = [scene, this.colours, geometry.window.from, geometry.window.to, geometry.scroll, scale]
    const picture = this.operations.get(canvas, inputs, (layer) => {
      layer.setTransform(scale, 0, 0, scale, 0, 0)
      drawOperations({ ...pen, canvas: layer })
    })
    this.canvas.resetTransform()
    this.canvas.drawImage(picture, 0, 0)
    this.canvas.setTransform(scale, 0, 0, scale, 0, 0)
    drawMarks(pen, view.state, this.hovered)
  }

  /** Zooms with Ctrl or Cmd, which a pinch also sends, and pans sideways. The plain wheel is left to scroll. */
  private wheel(event: WheelEvent): void {
    const { view, frame } = this.host
    const { deltaX, deltaY, shiftKey } = event
    const across = shiftKey ? deltaX || deltaY : deltaX
    if (shiftKey || Math.abs(across) > Math.abs(deltaY)) view.pan(across / (frame.clientWidth - GUTTER))
    else if (event.ctrlKey || event.metaKey)
      view.zoom(1.0015 ** Math.max(-400, Math.min(400, deltaY)), this.nsOf(event))
    else return
    event.preventDefault()
  }

  private startDrag(event: PointerEvent): void {
    if (event.button !== 0) return
    const { canvas, view, frame } = this.host
    canvas.setPointerCapture(event.pointerId)
    frame.focus({ preventScroll: true })
    this.drag = { x: event.offsetX, window: view.state.window, hasMoved: false }
  }

  private movePointer(event: PointerEvent): void {
    const { drag } = this
    if (drag === undefined) {
      this.point(this.hitOf(event), event.offsetX, event.offsetY)
      return
    }
    const by = drag.x - event.offsetX
    if (!drag.hasMoved && Math.abs(by) < 4) return
    drag.hasMoved = true
    this.point(undefined, 0, 0)
    const { from, to } = drag.window
    const ns = xToTime(this.geometry, by) - xToTime(this.geometry, 0)
    this.host.view.setWindow({ from: from + ns, to: to + ns })
  }

  private endDrag(event: PointerEvent): void {
    if (this.drag?.hasMoved === false)
      this.host.view.select(findSelectionAt(this.scene!, this.geometry, event.offsetX, event.offsetY))
    this.drag = undefined
  }

  private point(hit: Hit | undefined, x: number, y: number): void {
    const hovered = hit?.kind === 'operation' ? hit.place : NONE
    if (hovered !== this.hovered) this.redraw()
    this.hovered = hovered
    this.host.onPoint(hit, x, y)
  }

  private hitOf({ offsetX, offsetY }: MouseEvent): Hit | undefined {
    return this.scene && findItemAt(this.scene, this.geometry, offsetX, offsetY)
  }

  private nsOf({ offsetX }: MouseEvent): number {
    return xToTime(this.geometry, Math.max(GUTTER, offsetX))
  }
}
