/** Typed arrays that grow. */

/** The null value in a column of indexes. */
export const NONE = -1

/** Copies an array into one of twice the length, or of length `enough` if that is more. The new entries are zero. */
export const growArray = <A extends { readonly length: number; set(from: A): void }>(
  from: A,
  make: new (length: number) => A,
  enough = 0,
): A => {
  const to = new make(Math.max(from.length * 2, enough))
  to.set(from)
  return to
}

/** A growable list of 32-bit integers. */
export class Ints {
  length = 0

  constructor(
    /** May be longer than `length`. */
    public items = new Int32Array(16),
  ) {}

  /** Amortised O(1). @returns the index of the item */
  push(item: number): number {
    if (this.length === this.items.length) this.items = growArray(this.items, Int32Array, 16)
    this.items[this.length] = item
    return this.length++
  }
}
