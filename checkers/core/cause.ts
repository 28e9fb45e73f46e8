/** The facts about an anomaly by which schism tells one bug from another. A missing field is no evidence. */

export type Amount = 'too-much' | 'too-little'

/** A wrong part of an answer. */
export interface WrongField {
  /** Without the positions in lists: `orders[].state`. */
  readonly path: string
  /** Absent if the value is just another one. */
  readonly amount?: Amount
}

export interface Cause {
  /** The service or role of the node that has failed. */
  readonly node?: string
  readonly signal?: string
  readonly exitCode?: number
  /** The function in which a process has crashed, or has thrown its last error. */
  readonly place?: string
  /** The system's own words: its last error, or the message of an assertion. */
  readonly message?: string
  /** The actions or kinds of operations that went wrong. */
  readonly actions?: readonly string[]
  /** For a data type: how many writes the proof has before the operation that shows the anomaly. */
  readonly writes?: number
  /** The changes of files that a power failure has lost, such as `write wal/#.log`. Absent if not recorded. */
  readonly losses?: readonly string[]
  readonly fields?: readonly WrongField[]
}

export const compareAmounts = (found: number, expected: number): Amount =>
  found > expected ? 'too-much' : 'too-little'

/** @example toFieldPath('orders[3].state') // 'orders[].state' */
export const toFieldPath = (path: string): string => path.replaceAll(/\[\d+\]/g, '[]')
