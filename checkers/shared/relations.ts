/**
 * The relations between transactions, as bits: Adya's dependencies (1999) and the orders of processes and time.
 * PASS leads on from a node that stands for many transactions, and belongs to the relation that led there.
 */
export const WW = 1
export const WR = 2
export const RW = 4
export const PROCESS = 8
export const REALTIME = 16
export const PASS = 32
/** What a weak level implies of the order of versions. */
export const IMPLIED = 64

/** The field's name of a relation. */
export const relationName = (relation: number): string => names[relation]!

const names: Readonly<Record<number, string>> = {
  [WW]: 'ww',
  [IMPLIED]: 'ww',
  [WR]: 'wr',
  [RW]: 'rw',
  [PROCESS]: 'process',
  [REALTIME]: 'realtime',
}
