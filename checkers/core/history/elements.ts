/**
 * Values that transactions write, as codes of 32 bits that are equal exactly when the values are. Small whole
 * numbers are their own codes; other values have the code of the place where they are kept.
 */
import { type Primitive, primitive } from '../primitive.ts'

/** The code of null. */
export const NULL_CODE = -(2 ** 31)
/** Codes from here on are places in `others`; numbers as far from zero are kept there, too. */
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

  /** The value that a code stands for: the first one of those that are equal. */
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
