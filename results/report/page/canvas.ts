/** Canvas helpers: the page's colours, and shapes that distinguish outcomes without relying on colour. */
import type { Outcome } from './elements.tsx'

/** Reads a colour variable from the style sheet, in the current colour scheme. */
export const readThemeColour = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim()

const NAMES = [
  ...(['page', 'card', 'text', 'quiet', 'line', 'ok', 'fail', 'info', 'bad'] as const),
  ...(['band', 'band-edge', 'leader'] as const),
]

/** Cached colours. Calling `getComputedStyle` for each shape would take longer than drawing it. */
export type Palette = Readonly<Record<(typeof NAMES)[number], string>>

export const palette = (): Palette => Object.fromEntries(NAMES.map((name) => [name, readThemeColour(name)])) as Palette

/** Calls `draw` whenever the element's size or the colour scheme changes, until the returned function is called. */
export const onResizeOrThemeChange = (element: Element, draw: () => void): (() => void) => {
  const scheme = matchMedia('(prefers-color-scheme: dark)')
  const size = new ResizeObserver(draw)
  scheme.addEventListener('change', draw)
  size.observe(element)
  return () => {
    scheme.removeEventListener('change', draw)
    size.disconnect()
  }
}

interface Size {
  readonly width: number
  readonly height: number
}

/** A picture that is slow to draw, and is kept until its size or one of its inputs changes. */
export class Layer {
  private readonly canvas: HTMLCanvasElement = document.createElement('canvas')
  private inputs: readonly unknown[] = []

  /** `draw` has to cover the whole picture. */
  get(
    { width, height }: Size,
    inputs: readonly unknown[],
    draw: (layer: CanvasRenderingContext2D) => void,
  ): HTMLCanvasElement {
    const { canvas } = this
    const wanted = [width, height, ...inputs]
    if (wanted.every((input, at) => input === this.inputs[at])) return canvas
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height })
    this.inputs = wanted
    draw(canvas.getContext('2d')!)
    return canvas
  }
}

/** Adds an outcome's shape to the path: a disc for ok, a cross for fail (to be stroked), a triangle for info. */
export const addShape = (path: CanvasPath, outcome: Outcome, x: number, y: number, size: number): void => {
  const r = 3 * size
  if (outcome === 'ok') {
    path.moveTo(x + r / 2, y)
    path.arc(x, y, r / 2, 0, 2 * Math.PI)
  } else if (outcome === 'info') {
    path.moveTo(x - r, y + r)
    path.lineTo(x, y - r)
    path.lineTo(x + r, y + r)
    path.closePath()
  } else {
    path.moveTo(x - r, y - r)
    path.lineTo(x + r, y + r)
    path.moveTo(x - r, y + r)
    path.lineTo(x + r, y - r)
  }
}

/** Truncates text to `room` characters, with an ellipsis. */
export const shorten = (text: string, room: number): string =>
  text.length <= room ? text : room < 2 ? '' : `${text.slice(0, room - 1)}…`
