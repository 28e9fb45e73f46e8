/** Reads the fields of a JSON object in an etcd report. As in Go, a missing field reads as zero, false or empty. */
import { UnsupportedOperationError } from '../../core/model.ts'

export class FieldReader {
  private readonly fields: Readonly<Record<string, unknown>>

  /**
   * All methods throw UnsupportedOperationError on malformed input.
   * @param path names the object in errors
   */
  constructor(
    value: unknown,
    private readonly path: string,
  ) {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw new UnsupportedOperationError(`${path}: expected an object of etcd's robustness tests`)
    this.fields = value as Record<string, unknown>
  }

  /** Rejects unknown fields, because a newer etcd may have given them a meaning. */
  only(...names: readonly string[]): this {
    const other = Object.keys(this.fields).find((name) => !names.includes(name))
    if (other === undefined) return this
    throw this.wrong(other, `only ${names.join(', ')}`)
  }

  has(name: string): boolean {
    return this.fields[name] !== undefined
  }

  integer(name: string): number {
    return this.get(name, 0, Number.isSafeInteger, 'an integer')
  }

  text(name: string): string {
    return this.get(name, '', (value) => typeof value === 'string', 'a string')
  }

  flag(name: string): boolean {
    return this.get(name, false, (value) => typeof value === 'boolean', 'true or false')
  }

  /** Reads a 64-bit integer, which arrives as a string if it exceeds 2^53. Returns the empty string for zero. */
  id(name: string): string {
    const isId = (value: unknown): boolean => typeof value === 'string' || Number.isInteger(value)
    return String(this.get(name, '', isId, 'an integer') || '')
  }

  object(name: string): FieldReader {
    return new FieldReader(this.fields[name] ?? {}, `${this.path}.${name}`)
  }

  list(name: string): readonly FieldReader[] {
    const all = this.get<readonly unknown[]>(name, [], Array.isArray, 'a list')
    return all.map((one, nth) => new FieldReader(one, `${this.path}.${name}[${nth}]`))
  }

  wrong(name: string, expected: string): UnsupportedOperationError {
    const found = JSON.stringify(this.fields[name])?.slice(0, 60) ?? 'missing'
    return new UnsupportedOperationError(`${this.path}.${name} is ${found}: expected ${expected}`)
  }

  private get<T>(name: string, empty: T, fits: (value: unknown) => boolean, expected: string): T {
    const value = this.fields[name] ?? empty
    if (fits(value)) return value as T
    throw this.wrong(name, expected)
  }
}
