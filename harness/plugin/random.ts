/** Random numbers derived from the seed of a run. */

export interface Random {
  /** The stream's own seed: a 32-bit integer. */
  readonly seed: number
  /** An integer in [from, to], inclusive. */
  int(from: number, to: number): number
  /** A number in [0, 1). */
  float(): number
  /** One of the items. @throws RangeError if there are none */
  pick<T>(items: readonly T[]): T
  /** The items in a random order. */
  shuffle<T>(items: readonly T[]): T[]
  /** An independent stream: always the same for the same label, whatever was drawn before. */
  fork(label: string): Random
}

/** An immutable stream of random numbers, for generators: drawing returns the next stream. */
export interface Stream {
  /** An integer in [from, to], and the next stream. */
  int(from: number, to: number): readonly [number, Stream]
}
