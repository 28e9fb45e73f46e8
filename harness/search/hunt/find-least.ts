/** Returns the first of the items with the lowest measure. There must be at least one. */
export const findLeast = <T>(items: readonly T[], measure: (item: T) => number): T => {
  const measures = items.map(measure)
  return items[measures.indexOf(measures.reduce((a, b) => Math.min(a, b)))]!
}
