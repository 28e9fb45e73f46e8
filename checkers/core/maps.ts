/** Maps from keys to lists and to consecutive numbers, and sets of numbers that are joined. */

/**
 * Looks up a name that comes from input. `table[name]` would also find what every object inherits:
 * `ownValue({}, 'constructor')` is undefined.
 */
export const ownValue = <V>(table: Readonly<Record<string, V>>, name: string): V | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined

/** Appends a value to the list of a key. */
export const appendTo = <K, V>(lists: Map<K, V[]>, key: K, value: V): void => {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** The number of a key; a new key gets the next number, from 0 on. */
export const numberFor = <K>(numbers: Map<K, number>, key: K): number => {
  const known = numbers.get(key)
  if (known !== undefined) return known
  numbers.set(key, numbers.size)
  return numbers.size - 1
}

/** The number that stands for the set of a number (Tarjan's union-find, with path halving). @param parent a root is its own */
export const rootOf = (parent: { [at: number]: number }, number: number): number => {
  let at = number
  while (parent[at] !== at) {
    parent[at] = parent[parent[at]!]!
    at = parent[at]!
  }
  return at
}
