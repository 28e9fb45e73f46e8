/** Typed arrays that grow. */
/** The null value in a column of indexes. */
export const NONE = -1;
/** Copies an array into a new array of twice the length, and at least `minLength`. The new entries are zero. */
export const growArray = (from, make, minLength = 0) => {
    const to = new make(Math.max(from.length * 2, minLength));
    to.set(from);
    return to;
};
/** A growable list of 32-bit integers. */
export class IntList {
    items;
    length = 0;
    constructor(
    /** The backing array. Only its first `length` entries are in use. */
    items = new Int32Array(16)) {
        this.items = items;
    }
    /** Appends an item and returns its index. Amortised O(1). */
    push(item) {
        if (this.length === this.items.length)
            this.items = growArray(this.items, Int32Array, 16);
        this.items[this.length] = item;
        return this.length++;
    }
}
