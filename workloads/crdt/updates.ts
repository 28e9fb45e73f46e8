/** Generates updates for each CRDT type. They use few distinct values, so that they conflict. */

import type { CrdtUpdate } from '../../harness/index.ts'
import type { Draws } from '../../harness/run/generators/index.ts'

/** The number of distinct set elements and map keys. */
const DISTINCT_VALUES = 4

export const generateUpdate = (type: string, id: number, rng: Draws): CrdtUpdate => {
  const operand = rng.int(1, DISTINCT_VALUES)
  const isUndoing = rng.int(0, 2) === 0
  switch (type) {
    case 'g-counter':
      return { f: 'increment', value: { id, value: operand } }
    case 'pn-counter':
      return { f: isUndoing ? 'decrement' : 'increment', value: { id, value: operand } }
    case 'or-set':
      return { f: isUndoing ? 'remove' : 'add', value: { id, value: operand } }
    case 'lww-map': {
      const entry = `entry ${operand}`
      return { f: isUndoing ? 'remove' : 'put', value: { id, entry, value: id } }
    }
    default:
      return { f: 'write', value: { id, value: id } }
  }
}
