/**
 * Places the boxes and arrows of a cycle on a grid, so that no box or edge name can cover another. On a wide screen the
 * cycle runs clockwise through two columns. On a narrow screen it runs down one column, and the last arrow returns at
 * the left.
 */
import type { ArrowShape, Point } from './arrow-shape.ts'

/** px */
const BOX_HEIGHT = 36
const BOX_WIDTH_MAX = 360
const ROW = 84
const COLUMN_GAP = 180
const MARGIN = 8
const RETURN_LANE = 22
const TWO_COLUMNS_MIN = 820

/** Arrow `n` leads from box `n` to the next box of the cycle. */
export const layOutCycle = (count: number, width: number) =>
  width >= TWO_COLUMNS_MIN && count > 1 ? twoColumns(count, width) : oneColumn(count, width)

const rowCentre = (row: number): number => MARGIN + BOX_HEIGHT / 2 + row * ROW

const twoColumns = (count: number, width: number) => {
  const box = {
    width: Math.min(BOX_WIDTH_MAX, (width - COLUMN_GAP) / 2 - MARGIN),
    height: BOX_HEIGHT,
  }
  const rows = Math.ceil(count / 2)
  const offset = (COLUMN_GAP + box.width) / 2
  const centres = Array.from(
    { length: count },
    (_, at): Point =>
      at >= 1 && at <= rows
        ? { x: width / 2 + offset, y: rowCentre(at - 1) }
        : { x: width / 2 - offset, y: rowCentre((count - at) % count) },
  )
  const arrows = centres.map((from, at) => {
    const to = centres[(at + 1) % count]!
    if (from.x === to.x) return verticalArrow(from, to)
    const direction = Math.sign(to.x - from.x)
    // The two arrows of a cycle of two share a row, so one runs above the other.
    const shift = count === 2 ? -11 * direction : 0
    return straightArrow(
      { x: from.x + (direction * box.width) / 2, y: from.y + shift },
      { x: to.x - (direction * box.width) / 2, y: to.y + shift },
    )
  })
  return { height: rowCentre(rows - 1) + BOX_HEIGHT / 2 + MARGIN, box, centres, arrows }
}

const oneColumn = (count: number, width: number) => {
  const box = { width: Math.min(BOX_WIDTH_MAX, width - RETURN_LANE - 2), height: BOX_HEIGHT }
  const x = RETURN_LANE + box.width / 2
  const centres = Array.from({ length: count }, (_, row): Point => ({ x, y: rowCentre(row) }))
  const bottom = rowCentre(count - 1) + BOX_HEIGHT / 2
  const turn = bottom + 24
  const arrows = [
    ...centres.slice(1).map((to, at) => verticalArrow(centres[at]!, to)),
    {
      path: `M${x} ${bottom}V${turn}H2V${rowCentre(0)}H${RETURN_LANE}`,
      label: { x: x / 2 + RETURN_LANE / 2, y: turn + 4 },
    },
  ]
  return { height: turn + 2 * MARGIN, box, centres, arrows }
}

const verticalArrow = (from: Point, to: Point): ArrowShape => {
  const inset = (Math.sign(to.y - from.y) * BOX_HEIGHT) / 2
  return straightArrow({ x: from.x, y: from.y + inset }, { x: to.x, y: to.y - inset })
}

const straightArrow = (from: Point, to: Point): ArrowShape => ({
  path: `M${from.x} ${from.y}L${to.x} ${to.y}`,
  label: { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 + 4 },
})
