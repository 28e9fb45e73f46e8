/** Measures the labels of a chart, and shares one line between them. */

/** `time-chart.css` gives the labels of faults the same font. */
export const LABEL_FONT = '12px system-ui, sans-serif'

let ruler: OffscreenCanvasRenderingContext2D | undefined

/** Returns the width of a label in px. */
export const measureLabel = (text: string): number => {
  ruler ??= Object.assign(new OffscreenCanvas(1, 1).getContext('2d')!, { font: LABEL_FONT })
  return Math.ceil(ruler.measureText(text).width)
}

/** A line of labels. Each label is shown whole or not at all, and the earlier request gets the room. */
export class LabelLine {
  private readonly taken: { readonly from: number; readonly to: number }[] = []

  constructor(private readonly width: number) {}

  /** Reserves `width` px from `x`, or further left at the line's end. Returns where, or undefined if it is taken. */
  reserve(x: number, width: number): number | undefined {
    const from = Math.min(x, this.width - width)
    if (from < 0 || this.taken.some((other) => other.from < from + width && from < other.to)) return undefined
    this.taken.push({ from, to: from + width })
    return from
  }
}
