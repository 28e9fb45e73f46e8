/** Lets drawings and graphs adapt their layout to the width of the page. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { onResizeOrThemeChange } from '../canvas.ts'

/** px */
const USUAL_WIDTH = 1040
const LEAST_WIDTH = 300

/** Measures the available width. Scaling down a fixed layout would make the text too small to read. */
export const useWidth = () => {
  const svg = useRef<SVGSVGElement>(null)
  const [width, setWidth] = useState(USUAL_WIDTH)
  useLayoutEffect(() => {
    const measure = () => {
      const { width: now } = svg.current!.getBoundingClientRect()
      // The width is zero inside a collapsed section.
      if (now > 0) setWidth(Math.max(LEAST_WIDTH, Math.round(now)))
    }
    measure()
    return onResizeOrThemeChange(svg.current!, measure)
  }, [])
  return { svg, width }
}
