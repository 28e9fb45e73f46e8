/** Unusual values for fuzz tests, and random edits that insert them into JSON data. */
import * as fc from 'fast-check'

/**
 * Property names that every object inherits. Code that uses a plain object as a map finds these keys even if it is
 * empty.
 */
export const inheritedNames = ['constructor', '__proto__', 'toString', 'valueOf', 'hasOwnProperty'] as const

const objectWith = (name: string, value: unknown): unknown => Object.fromEntries([[name, value]])

const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)])

/** `String()`, `Number()`, `<` and template literals throw a TypeError for this object. */
const unprintable = objectWith('toString', 1)

export const edgeCaseValues: readonly unknown[] = [
  null,
  true,
  false,
  '',
  ' ',
  'a\nb',
  '\u0000',
  '-1',
  '99999999999999999999',
  0,
  -1,
  0.5,
  2 ** 31,
  -(2 ** 31),
  2 ** 32 + 1,
  Number.MAX_SAFE_INTEGER,
  1e300,
  -1e300,
  [],
  {},
  [null],
  [[]],
  [{}],
  [null, null],
  [1, 2, 3, 4],
  nested(100),
  ...inheritedNames,
  ...inheritedNames.map((name) => [name]),
  ...[...inheritedNames, 'toJSON', 'length'].map((name) => objectWith(name, 1)),
  objectWith('__proto__', { length: 1e9 }),
  [unprintable],
  [unprintable, unprintable],
  [[unprintable, 1, 1]],
  { a: unprintable },
]

/**
 * One edit of JSON data. `place` selects the nested value to edit: it is an index into all of them, modulo their
 * number.
 */
export interface JsonEdit {
  /**
   * `replace-equal` also replaces all other fields with the same key and value, so that references between them still
   * match.
   */
  readonly kind: 'replace' | 'replace-equal' | 'remove' | 'rename' | 'add'
  readonly place: number
  readonly name: string
  readonly value: unknown
}

/**
 * Generates lists of one to three random edits.
 * @param more additional unusual values, specific to the format under test
 */
export const edgeCaseEdits = (more: readonly unknown[] = []): fc.Arbitrary<readonly JsonEdit[]> => {
  const value = fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom(...edgeCaseValues, ...more) },
    { weight: 1, arbitrary: fc.constant(unprintable) },
  )
  const edit = fc.record({
    kind: fc.constantFrom('replace', 'replace-equal', 'remove', 'rename', 'add'),
    place: fc.nat(1_000_000),
    name: fc.constantFrom(...inheritedNames),
    value,
  })
  return fc.noBias(fc.array(edit, { minLength: 1, maxLength: 3 }))
}

type Container = Record<string, unknown> | unknown[]

interface Part {
  readonly parent: Container
  readonly key: string
  readonly value: unknown
}

const isContainer = (value: unknown): value is Container => typeof value === 'object' && value !== null

const listNestedValues = (parent: unknown): readonly Part[] =>
  isContainer(parent)
    ? Object.entries(parent).flatMap(([key, value]) => [{ parent, key, value }, ...listNestedValues(value)])
    : []

/**
 * Sets a field with `defineProperty`, so that `__proto__` becomes an ordinary field instead of changing the prototype.
 */
const put = (parent: Container, key: string, value: unknown): void => {
  const field = { enumerable: true, writable: true, configurable: true }
  Object.defineProperty(parent, key, { ...field, value: structuredClone(value) })
}

const remove = ({ parent, key }: Part): void => {
  if (Array.isArray(parent)) parent.splice(Number(key), 1)
  else delete parent[key]
}

const applyEdit = (parts: readonly Part[], { kind, place, name, value }: JsonEdit): void => {
  const part = parts[place % parts.length]
  if (part === undefined) return
  const { parent, key } = part
  if (kind === 'replace') put(parent, key, value)
  else if (kind === 'replace-equal')
    for (const other of parts.filter((one) => one.key === key && one.value === part.value))
      put(other.parent, key, value)
  else if (kind === 'remove') remove(part)
  else if (Array.isArray(parent)) parent.push(structuredClone(kind === 'add' ? value : part.value))
  else if (kind === 'add') put(parent, name, value)
  else {
    remove(part)
    put(parent, name, part.value)
  }
}

/**
 * Returns an edited copy of JSON data. For example, `{ a: [1] }` may become `{ a: [{ toString: 1 }] }`.
 * @param isFixed selects keys that are never edited directly; parts nested in their values may still change
 */
export const withEdits = (
  data: unknown,
  edits: readonly JsonEdit[],
  isFixed: (key: string) => boolean = () => false,
): unknown => {
  const copy: unknown = JSON.parse(JSON.stringify(data))
  for (const edit of edits)
    applyEdit(
      listNestedValues(copy).filter(({ key }) => !isFixed(key)),
      edit,
    )
  return copy
}
