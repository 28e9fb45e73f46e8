/**
 * Owns the timeline's canvas and its pointer events: dragging pans, the wheel zooms, and a click selects. It redraws
 * when the window changes, at most once per frame, without re-rendering the rest of the page.
 */
import { NONE } from '../../operations/operations.ts'
import { onResizeOrThemeChange, palette } from '../canvas.ts'
import type { View, Window } from '../view-state.ts'
import { drawTimeline } from './draw.ts'
import { computeGeometry, computeHeights, type Geometry, GUTTER, rowTop, xToTime } from './geometry.ts'
import { findItemAt, type Hit } from './hit.ts'
import type { Scene } from './scene.ts'

export interface TimelineCanvasHost {
  /** The scroll container. Its child `spacer` has the height of all lanes. */
  readonly frame: HTMLElement
  readonly spacer: HTMLElement
  readonly canvas: HTMLCanvasElement
  readonly view: View
  /** Called with the item under the pointer and the pointer's position in the frame. */
  onPoint(hit: Hit | undefined, x: number, y: number): void
  onPick(hit: Hit | undefined): void
}

export class TimelineCanvas {
  private readonly canvas: CanvasRenderingContext2D
  private readonly listeners = new AbortController()
  private readonly leave: readonly (() => void)[]
  private scene: Scene | undefined
  private colours = palette()
  private frame = 0
  private hovered = NONE
  private selected = NONE
  private drag: { readonly x: number; readonly window: Window; hasMoved: boolean } | undefined

  constructor(private readonly host: TimelineCanvasHost) {
    const { canvas, frame, view } = host
    this.canvas = canvas.getContext('2d', { alpha: false })!
    this.leave = [
      view.subscribe(() => this.redraw()),
      onResizeOrThemeChange(frame, () => {
        this.colours = palette()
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
    this.scene = scene
    const { height, whole } = computeHeights(scene)
    this.host.frame.style.setProperty('height', `${height}px`)
    this.host.spacer.style.setProperty('height', `${whole}px`)
    this.draw()
  }

  /** Highlights an operation and scrolls to its lane. NONE clears the highlight. */
  select(place: number): void {
    this.selected = place
    const row = place === NONE ? undefined : this.scene?.rowOf(place)
    if (row !== undefined) {
      const { geometry } = this
      const top = rowTop(geometry, row) - geometry.lanesTop
      const room = geometry.height - geometry.lanesTop - geometry.laneHeight
      this.scroll(Math.min(0, top) + Math.max(0, top - room))
    }
    this.redraw()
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
    return computeGeometry(this.scene!, frame.clientWidth, view.state.window, frame.scrollTop)
  }

  private draw(): void {
    if (this.scene === undefined) return
    const { scene, geometry } = this
    const { canvas } = this.host
    const scale = devicePixelRatio
    for (const side of ['width', 'height'] as const) {
      const pixels = Math.round(geometry[side] * scale)
      // Skip the resize if nothing changed, because setting a canvas's size is slow and clears the canvas.
      if (canvas[side] === pixels) continue
      canvas[side] = pixels
      canvas.style.setProperty(side, `${geometry[side]}px`)
    }
    this.canvas.setTransform(scale, 0, 0, scale, 0, 0)
    const pen = { canvas: this.canvas, scene, geometry, palette: this.colours }
    drawTimeline(pen, this.selected, this.hovered)
  }

  /** Zooms only with Ctrl or Cmd held, or when the timeline has focus, so that it does not capture page scrolling. */
  private wheel(event: WheelEvent): void {
    const { view, frame } = this.host
    const isWanted = event.ctrlKey || event.metaKey || frame.matches(':focus-within')
    if (!isWanted || event.altKey) return
    event.preventDefault()
    const { deltaX, deltaY, shiftKey } = event
    const across = shiftKey ? deltaY : deltaX
    if (Math.abs(across) > (shiftKey ? 0 : Math.abs(deltaY))) view.pan(across / (frame.clientWidth - GUTTER))
    else view.zoom(1.0015 ** Math.max(-400, Math.min(400, deltaY)), this.nsOf(event))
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
    const ns = (by / (this.geometry.width - GUTTER)) * (to - from)
    this.host.view.setWindow({ from: from + ns, to: to + ns })
  }

  private endDrag(event: PointerEvent): void {
    if (this.drag?.hasMoved === false) this.host.onPick(this.hitOf(event))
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
