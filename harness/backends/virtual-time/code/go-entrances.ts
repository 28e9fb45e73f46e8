/**
 * Finds the addresses that show that a Go function has run. One is its first instruction. But the compiler also copies
 * small functions into their callers, and only the lines of such a copy tell where it is from.
 */
import type { GoFunction, GoFunctionList } from './go.ts'

/** The compiler does not inline a function that is larger by itself, bytes. */
const MAX_INLINED_SIZE = 1000

/** Returns the places sorted by address. `owner` is the index of the function that has run if a thread gets there. */
export const listGoEntryPoints = ({ functions, listLines }: GoFunctionList) => {
  const rows = functions.map(listLines)
  // Of the functions that have code for a line, the line belongs to the one that begins closest before it.
  const owners = new Map<string, number>()
  for (const [index, one] of functions.entries())
    for (const { file, line } of rows[index]!) {
      const rival = functions[owners.get(`${file}:${line}`) ?? -1]
      const isInside = file === one.file && line >= one.line + Number(isLiteral(one))
      if (isInside && one.line > (rival?.line ?? 0)) owners.set(`${file}:${line}`, index)
    }
  return functions.flatMap(({ start }, index) => {
    const copies = rows[index]!.flatMap(({ address, file, line }) => {
      const owner = owners.get(`${file}:${line}`) ?? index
      const isCopy = owner !== index && functions[owner]!.size <= MAX_INLINED_SIZE
      return isCopy && address > start ? [{ address, owner, isCall: false }] : []
    })
    return [{ address: start, owner: index, isCall: false }, ...copies]
  })
}

/** The first line of a function literal also has the code that creates it, and that runs even if nobody calls it. */
const isLiteral = ({ name }: GoFunction): boolean => /\.(func)?\d+$/.test(name)
