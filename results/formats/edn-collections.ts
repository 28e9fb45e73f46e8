/** The keys of maps and the elements of sets in Clojure's notation. */
import { canonical } from '../../checkers/core/model.ts'

/** `:_/a` in a map with a namespace has none. */
export const within = (space: string, name: string): string =>
  name.startsWith('_/') ? name.slice(2) : name.includes('/') ? name : space + name

/** The elements of a set in an order that depends on them alone, so that equal sets are equal lists. */
export const sortElements = (elements: unknown[]): unknown[] => {
  if (elements.every((element) => typeof element === 'number'))
    return elements.every((element, place) => place === 0 || elements[place - 1]! < element)
      ? elements
      : Array.from(Float64Array.from(elements).sort())
  return elements
    .map((element) => ({ element, text: canonical(element) }))
    .sort((a, b) => (a.text < b.text ? -1 : 1))
    .map(({ element }) => element)
}
