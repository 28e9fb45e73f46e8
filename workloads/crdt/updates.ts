/** Generates updates for each CRDT type. They use few distinct values, so that they conflict. */
import type { Draws } from '../../harness/generators/index.ts'
import type { CrdtUpdate } from '../../harness/index.ts'

/** The number of distinct set elements and map keys. */
const FEW = 4

export const drawUpdate = (type: string, id: number, draws: Draws): CrdtUpdate => {
  const few = draws.int(1, FEW)
  const isUndoing = draws.int(0, 2) === 0
  switch (type) {
    case 'g-counter':
      return { f: 'increment', value: { id, value: few } }
    case 'pn-counter':
      return { f: isUndoing ? 'decrement' : 'increment', value: { id, value: few } }
    case 'or-set':
      return { f: isUndoing ? 'remove' : 'add', value: { id, value: few } }
    case 'lww-map': {
      const entry = `entry ${few}`
      return { f: isUndoing ? 'remove' : 'put', value: { id, entry, value: id } }
    }
    default:
      return { f: 'write', value: { id, value: id } }
  }
}
