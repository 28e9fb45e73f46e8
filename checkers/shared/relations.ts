/**
 * The relations between transactions, as bits: Adya's dependencies (1999), process order and real-time order. PASS
 * marks an edge out of an auxiliary node that stands for many transactions; it counts as the relation of the edge into
 * that node.
 */
export const WW = 1
export const WR = 2
export const RW = 4
export const PROCESS = 8
export const REALTIME = 16
export const PASS = 32
/** A version order that a weak isolation level infers from the reads. */
export const IMPLIED = 64

/** The conventional name of a relation, such as `ww`. */
export const relationName = (relation: number): string => names[relation]!

const names: Readonly<Record<number, string>> = {
  [WW]: 'ww',
  [IMPLIED]: 'ww',
  [WR]: 'wr',
  [RW]: 'rw',
  [PROCESS]: 'process',
  [REALTIME]: 'realtime',
}
