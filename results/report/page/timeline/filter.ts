/** Applies the view's filter to the operations. */
import { NOTHING, numberCell, type Operations, outcomeNames, textIdOf } from '../../operations/operations.ts'
import type { Filter } from '../view-state.ts'

type Test = (place: number) => boolean

/**
 * Returns a mask of the matching operations, or undefined if the filter is empty. O(operations).
 * @param texts a mask of the strings that contain the filter's query
 */
export const matchOperations = (operations: Operations, filter: Filter, texts: Uint8Array): Uint8Array | undefined => {
  const tests = testsOf(operations, filter, texts)
  if (tests.length === 0) return undefined
  const matches = new Uint8Array(operations.length)
  for (let place = 0; place < matches.length; place++) if (tests.every((passes) => passes(place))) matches[place] = 1
  return matches
}

const testsOf = (operations: Operations, filter: Filter, texts: Uint8Array): readonly Test[] => {
  const { columns, fs, nodes } = operations
  const tests: Test[] = []
  const test = <T>(wanted: T | undefined, make: (wanted: T) => Test) => {
    if (wanted !== undefined) tests.push(make(wanted))
  }
  test(filter.process, (wanted) => (place) => columns.process[place] === wanted)
  test(filter.outcome, (wanted) => (place) => outcomeNames[columns.outcome[place]!] === wanted)
  test(filter.f, (name) => {
    const wanted = fs.indexOf(name)
    return (place) => columns.f[place] === wanted
  })
  test(filter.node, (name) => {
    const wanted = nodes.indexOf(name)
    return (place) => wanted >= 0 && columns.node[place] === wanted
  })
  test(filter.key, (key) => {
    const cells = new Set(columns.key)
    const wanted = new Set([...cells].filter((cell) => cell !== NOTHING && operations.text(cell) === key))
    return (place) => wanted.has(columns.key[place]!)
  })
  test(filter.query, (query) => queryTest(operations, query, texts))
  return tests
}

/**
 * Builds the predicate for a search. Integers must match exactly, and strings by substring. `#12` matches operation 12.
 */
const queryTest = (operations: Operations, query: string, texts: Uint8Array): Test => {
  const { index, key, input, output, error, f } = operations.columns
  const named = /^#(\d+)$/.exec(query)
  if (named !== null) return (place) => index[place] === Number(named[1])
  const number = query.trim() === '' ? Number.NaN : Number(query)
  const wanted = Number.isSafeInteger(number) ? numberCell(number) : Number.NaN
  const kinds = operations.fs.map((name) => name.toLowerCase().includes(query.toLowerCase()))
  const has = (cell: number) => cell === wanted || texts[textIdOf(cell)] === 1
  return (place) =>
    has(input[place]!) ||
    has(output[place]!) ||
    has(key[place]!) ||
    texts[error[place]!] === 1 ||
    kinds[f[place]!] === true
}

/** Returns the history's first `limit` distinct keys as text. O(operations). */
export const listDistinctKeys = (operations: Operations, limit: number): readonly string[] => {
  const { key } = operations.columns
  const cells = new Set<number>()
  for (let place = 0; place < key.length && cells.size < limit; place++)
    if (key[place] !== NOTHING) cells.add(key[place]!)
  return [...cells].map((cell) => operations.text(cell))
}
