/** The geometry of the arrows in drawings and graphs. */

export interface Point {
  readonly x: number
  readonly y: number
}

export interface ArrowShape {
  /** SVG path data. */
  readonly path: string
  /** The middle of the label's baseline. */
  readonly label: Point
}

/** Returns a curve with the control point `bend`. Bending keeps the arrows A → B and B → A apart. */
export const curvedArrow = (from: Point, to: Point, bend: Point): ArrowShape => ({
  path: `M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`,
  label: { x: (from.x + 2 * bend.x + to.x) / 4, y: (from.y + 2 * bend.y + to.y) / 4 },
})
