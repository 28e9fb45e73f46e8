/**
 * An overview of the whole run: a histogram of the filtered operations by outcome, the faults, and a frame around the
 * current window. Dragging the frame pans the window; dragging outside it selects a new window.
 */
import { useEffect, useRef } from 'preact/hooks'
import { FAIL, OK } from '../../operations/operations.ts'
import { onResizeOrThemeChange, palette } from '../canvas.ts'
import type { View, Window } from '../view-state.ts'
import type { Scene } from './scene.ts'

const HEIGHT = 22

export const Minimap = ({ scene, view }: { readonly scene: Scene; readonly view: View }) => {
  const canvas = useRef<HTMLCanvasElement>(null)
  const frame = useRef<HTMLDivElement>(null)
  const dragStart = useRef<{ readonly ns: number; readonly moved: Window | undefined }>(undefined)
  const { whole } = view
  const length = whole.to - whole.from
  useEffect(() => {
    const element = canvas.current!
    return onResizeOrThemeChange(element, () => drawRun(element, scene, whole))
  }, [scene, view])
  useEffect(() => {
    const place = () => {
      const { from, to } = view.state.window
      const { style } = frame.current!
      style.setProperty('left', `${((from - whole.from) / length) * 100}%`)
      style.setProperty('width', `${((to - from) / length) * 100}%`)
    }
    place()
    return view.subscribe(place)
  }, [view])
  const nsOf = ({ clientX }: PointerEvent) => {
    const { left, width } = canvas.current!.getBoundingClientRect()
    return whole.from + Math.max(0, Math.min(1, (clientX - left) / width)) * length
  }
  return (
    <div
      class="minimap"
      aria-hidden="true"
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId)
        const ns = nsOf(event)
        const { window } = view.state
        const isInFrame = !view.showsAll && ns >= window.from && ns <= window.to
        dragStart.current = { ns, moved: isInFrame ? window : undefined }
      }}
      onPointerMove={(event) => {
        if (dragStart.current === undefined) return
        const { ns, moved } = dragStart.current
        const now = nsOf(event)
        if (moved === undefined) view.setWindow({ from: Math.min(ns, now), to: Math.max(ns, now) })
        else view.setWindow({ from: moved.from + now - ns, to: moved.to + now - ns })
      }}
      onPointerUp={() => {
        dragStart.current = undefined
      }}
    >
      <canvas ref={canvas} />
      <div class="minimap-window" ref={frame} />
    </div>
  )
}

const drawRun = (element: HTMLCanvasElement, scene: Scene, whole: Window): void => {
  const width = Math.max(1, Math.round(element.clientWidth * devicePixelRatio))
  const height = HEIGHT * devicePixelRatio
  element.width = width
  element.height = height
  const canvas = element.getContext('2d')!
  const colours = palette()
  const { ok, fail, info } = countOperations(scene, whole, width)
  const most = ok.reduce((all, n, at) => Math.max(all, n + fail[at]! + info[at]!), 1)
  const place = (ns: number) => ((ns - whole.from) / (whole.to - whole.from)) * width
  canvas.fillStyle = colours.band
  for (const { fromNs, toNs } of scene.timeline.faults)
    canvas.fillRect(place(fromNs), 0, Math.max(1, place(toNs) - place(fromNs)), height)
  // Stack infos on the oks and hang fails from the top edge, so that they differ in position as well as colour.
  for (let x = 0; x < width; x++) {
    const scaled = (n: number) => (n === 0 ? 0 : Math.max(1, (n / most) * height * 0.8))
    const top = height - scaled(ok[x]!)
    canvas.fillStyle = colours.ok
    canvas.fillRect(x, top, 1, height - top)
    canvas.fillStyle = colours.info
    canvas.fillRect(x, top - scaled(info[x]!), 1, scaled(info[x]!))
    canvas.fillStyle = colours.fail
    canvas.fillRect(x, 0, 1, scaled(fail[x]!))
  }
}

/** How many of the shown operations began in each pixel. O(operations). */
const countOperations = ({ operations, index }: Scene, { from, to }: Window, width: number) => {
  const { outcome } = operations.columns
  const counts = {
    ok: new Float64Array(width),
    fail: new Float64Array(width),
    info: new Float64Array(width),
  }
  for (let at = 0; at < index.places.length; at++) {
    const x = Math.floor(((index.from[at]! - from) / (to - from)) * width)
    const one = outcome[index.places[at]!]
    const column = one === OK ? counts.ok : one === FAIL ? counts.fail : counts.info
    column[Math.max(0, Math.min(width - 1, x))]!++
  }
  return counts
}
