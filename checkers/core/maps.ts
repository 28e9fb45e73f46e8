/** Helpers for maps, and union-find. */

/**
 * Returns `table[name]`, ignoring inherited properties such as `constructor`. Use it for names that come from user
 * input.
 */
export const getOwnValue = <V>(table: Readonly<Record<string, V>>, name: string): V | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined

/** Appends a value to the list of a key. */
export const appendTo = <K, V>(lists: Map<K, V[]>, key: K, value: V): void => {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** Interns a key: returns its number, and numbers new keys consecutively from 0. */
export const internKey = <K>(numbers: Map<K, number>, key: K): number => {
  const known = numbers.get(key)
  if (known !== undefined) return known
  numbers.set(key, numbers.size)
  return numbers.size - 1
}

/**
 * The `find` of union-find, with path halving: returns the representative of a number's set.
 * @param parent the parent of each number; a root is its own parent
 */
export const findRoot = (parent: { [at: number]: number }, number: number): number => {
  let at = number
  while (parent[at] !== at) {
    parent[at] = parent[parent[at]!]!
    at = parent[at]!
  }
  return at
}
