/**
 * Interns the values that transactions write as 32-bit codes. Two codes are equal exactly when their values are. A
 * small integer is its own code; the code of any other value is derived from its index in a table.
 */
import { type Primitive, primitive } from '../primitive.ts'

/** The code of null. */
export const NULL_CODE = -(2 ** 31)
/** Codes from this value up are indexes into `others`. Integers too large to be their own code are stored there too. */
const FIRST_TABLE_CODE = 2 ** 30

export class ElementInterner {
  private readonly codes = new Map<Primitive, number>()
  private readonly others: unknown[] = []

  /**
   * Returns the code of a value, interning the value if it is new. O(1) for scalars, otherwise O(size of the value).
   */
  code(value: unknown): number {
    if (typeof value === 'number' && (value | 0) === value && value < FIRST_TABLE_CODE)
      if (value > -FIRST_TABLE_CODE) return value
    return value === null ? NULL_CODE : this.intern(value)
  }

  /** Returns the value of a code. If several equal values were interned, it returns the first. */
  value(code: number): unknown {
    if (code === NULL_CODE) return null
    return code < FIRST_TABLE_CODE ? code : this.others[code - FIRST_TABLE_CODE]
  }

  private intern(value: unknown): number {
    const key = primitive(value)
    const known = this.codes.get(key)
    if (known !== undefined) return known
    const code = FIRST_TABLE_CODE + this.others.push(value) - 1
    this.codes.set(key, code)
    return code
  }
}
