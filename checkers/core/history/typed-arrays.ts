/** Typed arrays that grow. */

/** The null value in a column of indexes. */
export const NONE = -1

/**
 * V8 allocates a typed array of this many 32-bit entries on its heap, which is far quicker. Minimizing a proof makes
 * thousands.
 */
export const SMALL_LENGTH = 16

/** Copies an array into a new array of twice the length, and at least `minLength`. The new entries are zero. */
export const growArray = <A extends { readonly length: number; set(from: A): void }>(
  from: A,
  make: new (length: number) => A,
  minLength = 0,
): A => {
  const to = new make(Math.max(from.length * 2, minLength))
  to.set(from)
  return to
}

/** A growable list of 32-bit integers. */
export class IntList {
  length = 0

  constructor(
    /** The backing array. Only its first `length` entries are in use. */
    public items = new Int32Array(16),
  ) {}

  /** Appends an item and returns its index. Amortised O(1). */
  push(item: number): number {
    if (this.length === this.items.length) this.items = growArray(this.items, Int32Array, 16)
    this.items[this.length] = item
    return this.length++
  }
}
