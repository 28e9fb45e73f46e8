/**
 * Interns the values that transactions write as 32-bit codes. Two codes are equal exactly when their values are. A small
 * integer is its own code; the code of any other value is derived from its index in a table.
 */
import { type Primitive, primitive } from '../primitive.ts'

/** The code of null. */
export const NULL_CODE = -(2 ** 31)
/** Codes from this one up refer to `others`. Integers of this magnitude or more are stored there too. */
const FIRST_PLACE = 2 ** 30

export class Elements {
  private readonly places = new Map<Primitive, number>()
  private readonly others: unknown[] = []

  /** O(1) for scalars, else O(value) */
  code(value: unknown): number {
    if (typeof value === 'number' && (value | 0) === value && value < FIRST_PLACE)
      if (value > -FIRST_PLACE) return value
    return value === null ? NULL_CODE : this.place(value)
  }

  /** Decodes a code. Of several equal values, it returns the first that was interned. */
  value(code: number): unknown {
    if (code === NULL_CODE) return null
    return code < FIRST_PLACE ? code : this.others[code - FIRST_PLACE]
  }

  private place(value: unknown): number {
    const same = primitive(value)
    const known = this.places.get(same)
    if (known !== undefined) return known
    const code = FIRST_PLACE + this.others.push(value) - 1
    this.places.set(same, code)
    return code
  }
}
