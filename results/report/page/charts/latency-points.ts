/**
 * Draws the points of the latency chart. One pass over the operations in the window notes which outcomes fall on each
 * pixel. Each such pixel then gets a copy of its outcome's symbol, written straight into an image, because a canvas
 * needs hundreds of milliseconds to fill a path of 50,000 discs. O(operations in the window + pixels).
 */
import type uPlot from 'uplot'
import { INFO } from '../../operations/operations.ts'
import { addShape, Layer, readThemeColour } from '../canvas.ts'
import { OUTCOMES, type Outcome } from '../elements.tsx'
import { findRowsInWindow, latencyMs, type OperationsOfKind } from './series.ts'

/** Returns uPlot's `draw` hook for these operations. */
export const createPointPainter = (shown: OperationsOfKind): ((plot: uPlot) => void) => {
  const layer = new Layer()
  let logarithms: Float32Array | undefined
  return (plot) => {
    const { left, top } = plot.bbox
    const [width, height] = [Math.ceil(plot.bbox.width), Math.ceil(plot.bbox.height)]
    // The chart is empty until it comes into view.
    if (plot.data[0].length === 0 || !(width > 0 && height > 0)) return
    const { x, y } = plot.scales
    const inputs = [x!.min, x!.max, y!.min, y!.max, devicePixelRatio, readThemeColour('ok')]
    const picture = layer.get({ width, height }, inputs, (canvas) => {
      logarithms ??= computeLogarithms(shown)
      const image = canvas.createImageData(width, height)
      const pixels = markPixels(plot, image, shown, logarithms)
      // Fails and infos come after oks, so that these rare outcomes appear on top.
      for (const [bit, outcome] of OUTCOMES.entries()) stamp(image, pixels, 1 << bit, drawSymbol(outcome))
      canvas.putImageData(image, 0, 0)
    })
    plot.ctx.drawImage(picture, Math.round(left), Math.round(top))
  }
}

const computeLogarithms = ({ columns, endNs }: OperationsOfKind): Float32Array => {
  const logarithms = new Float32Array(columns.from.length)
  for (let place = 0; place < logarithms.length; place++) logarithms[place] = Math.log(latencyMs(columns, place, endNs))
  return logarithms
}

/** Returns, for each pixel row by row, one bit for each of the `OUTCOMES` that has a point there. */
const markPixels = (
  { scales }: uPlot,
  { width, height }: ImageData,
  { columns, f: wanted }: OperationsOfKind,
  logarithms: Float32Array,
): Uint8Array => {
  const { from, f, outcome } = columns
  const [fromNs, toNs] = [(scales.x!.min ?? 0) * 1e9, (scales.x!.max ?? 1) * 1e9]
  const [low, high] = [Math.log(scales.y!.min ?? 1), Math.log(scales.y!.max ?? 10)]
  const [across, down] = [width / (toNs - fromNs), height / (high - low)]
  const pixels = new Uint8Array(width * height)
  const range = findRowsInWindow(columns, { from: fromNs, to: toNs })
  for (let place = range[0], end = range[1]; place < end; place++) {
    if (wanted !== undefined && f[place] !== wanted) continue
    const x = Math.min(width - 1, ((from[place]! - fromNs) * across) | 0)
    const y = Math.min(height - 1, ((high - logarithms[place]!) * down) | 0)
    pixels[y * width + x]! |= 1 << Math.min(INFO, outcome[place]!)
  }
  return pixels
}

/** Returns an outcome's symbol in a square whose side is an odd number of pixels. */
const drawSymbol = (outcome: Outcome): ImageData => {
  const side = 2 * Math.ceil(4 * devicePixelRatio) + 1
  const canvas = new OffscreenCanvas(side, side).getContext('2d', { willReadFrequently: true })!
  canvas.fillStyle = canvas.strokeStyle = readThemeColour(outcome)
  canvas.lineWidth = 1.4 * devicePixelRatio
  addShape(canvas, outcome, side / 2, side / 2, devicePixelRatio)
  if (outcome === 'fail') canvas.stroke()
  else canvas.fill()
  return canvas.getImageData(0, 0, side, side)
}

/** Copies the symbol to each pixel that has the bit. Its soft edge only covers what is fainter. */
const stamp = ({ data, width }: ImageData, pixels: Uint8Array, bit: number, symbol: ImageData): void => {
  const [target, source] = [new Uint32Array(data.buffer), new Uint32Array(symbol.data.buffer)]
  const side = symbol.width
  const dots = [...source.keys()]
    .map((at) => ({
      dx: (at % side) - (side >> 1),
      offset: (Math.floor(at / side) - (side >> 1)) * width + (at % side) - (side >> 1),
      alpha: symbol.data[4 * at + 3]!,
    }))
    .filter(({ alpha }) => alpha > 0)
  const centre = source[source.length >> 1]!
  for (let pixel = 0; pixel < pixels.length; pixel++) {
    if ((pixels[pixel]! & bit) === 0) continue
    // Inside a cloud of points, the neighbours cover the rest of the symbol.
    const around =
      (pixels[pixel - 1] ?? 0) & (pixels[pixel + 1] ?? 0) & (pixels[pixel - width] ?? 0) & (pixels[pixel + width] ?? 0)
    if ((around & bit) !== 0) {
      target[pixel] = centre
      continue
    }
    const x = pixel % width
    for (let nth = 0; nth < dots.length; nth++) {
      const { dx, offset, alpha } = dots[nth]!
      const to = pixel + offset
      if (x + dx < 0 || x + dx >= width || to < 0 || to >= target.length) continue
      const below = data[4 * to + 3]!
      if (alpha < 128 && alpha <= below) continue
      target[to] = centre
      data[4 * to + 3] = Math.max(alpha, below)
    }
  }
}
