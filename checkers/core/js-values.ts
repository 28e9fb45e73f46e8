/**
 * Support for JavaScript values that JSON cannot represent: `Date`, `Map`, `Set`, `bigint`, typed arrays, errors and
 * class instances. Each value has a canonical text, and two values are equal if their texts are. That is the equality
 * of `assert.deepStrictEqual`, except that -0 equals 0, a `Buffer` equals a `Uint8Array`, and a property that is
 * undefined equals a missing one.
 *
 * Types are detected by their tags and not by `instanceof`, because Jest and iframes give a test its own `Map` and
 * `Date`.
 */

/** Thrown for a value that cannot be inspected and compared, such as a function or an object with private fields. */
export class UncomparableValue extends Error {
  override readonly name = 'UncomparableValue'
}

/** In a history, `{ $js: text }` stands for a value that JSON cannot represent. */
export interface JsValue {
  readonly $js: string
}

export const isJsValue = (value: unknown): value is JsValue =>
  typeof (value as Partial<JsValue> | null | undefined)?.$js === 'string' && Object.keys(value as object).length === 1

/**
 * Formats a value much like source code: `Map { "a" => 1n }`. O(size · log size)
 * @param order `kept` distinguishes maps, sets and objects that differ only in the order of their entries
 * @throws UncomparableValue
 */
export const formatValue = (value: unknown, order: 'ignored' | 'kept' = 'ignored'): string => {
  const parents = new Set<object>()
  const braces = (texts: string[]): string =>
    texts.length === 0 ? '{}' : `{ ${(order === 'kept' ? texts : texts.sort()).join(', ')} }`
  const fields = (object: object): string[] =>
    Object.entries(object)
      .filter(([, inner]) => inner !== undefined || order === 'kept')
      .map(([name, inner]) => `${/^\w+$/.test(name) ? name : JSON.stringify(name)}: ${format(inner)}`)
  const formatObject = (object: object): string => {
    const kind = getTypeTag(object)
    if (isPlainObject(object)) return isJsValue(object) ? object.$js : braces(fields(object))
    if (isBinary(object)) return `${kind} [${elementsOf(object).join(', ')}]`
    const content =
      kind !== 'DOMException' && hasPrivateFields(object.constructor) ? undefined : formatContent(kind, object)
    if (content !== undefined) {
      const own = fields(pickExtraFields(kind, object))
      return own.length === 0 ? content : `${content} ${braces(own)}`
    }
    if (isTransparent(object)) return `${classOf(object)} ${braces(fields(object))}`
    if (hasJson(object)) {
      const own = Object.keys(object).length === 0 ? '' : ` ${braces(fields(object))}`
      return `${classOf(object)}(${format(object.toJSON())})${own}`
    }
    throw new UncomparableValue(
      `the content of a ${classOf(object)} is hidden, so it cannot be compared; use plain data, or give it toJSON()`,
    )
  }
  const formatContent = (kind: string, object: object): string | undefined => {
    if (kind === 'Array') return `[${Array.from(object as unknown[], format).join(', ')}]`
    if (kind === 'Date') return `Date(${(object as Date).toJSON()})`
    if (kind === 'RegExp') return String(object)
    if (isError(kind)) return `${errorName(object as Error)}(${format((object as Error).message)})`
    if (kind === 'Set') return `Set ${braces(Array.from(object as Set<unknown>, format))}`
    if (kind !== 'Map') return undefined
    const entries = [...(object as Map<unknown, unknown>)]
    return `Map ${braces(entries.map(([key, inner]) => `${format(key)} => ${format(inner)}`))}`
  }
  const format = (inner: unknown): string => {
    if (typeof inner !== 'object' || inner === null) return formatPrimitive(inner)
    if (parents.has(inner)) throw new UncomparableValue('a value that contains itself cannot be compared')
    parents.add(inner)
    const text = formatObject(inner)
    parents.delete(inner)
    return text
  }
  return format(value)
}

const isError = (kind: string): boolean => kind === 'Error' || kind === 'DOMException'

/** The additional properties of an array, an error or a collection, such as an error's `cause`. */
const pickExtraFields = (kind: string, value: object): object => {
  const entries = Object.entries(value)
  if (kind === 'Array') return Object.fromEntries(entries.filter(([name]) => !/^\d+$/.test(name)))
  if (!isError(kind)) return value
  const { cause, errors } = value as Partial<AggregateError>
  const extra = [...entries, ...Object.entries({ cause, errors }).filter(([, one]) => one !== undefined)]
  return Object.fromEntries(extra.filter(([name]) => !['name', 'message', 'stack'].includes(name)))
}

const formatPrimitive = (value: unknown): string => {
  if (typeof value === 'function' || typeof value === 'symbol')
    throw new UncomparableValue(`a ${typeof value} cannot be compared; use plain data`)
  if (typeof value === 'bigint') return `${value}n`
  return typeof value === 'string' ? JSON.stringify(value) : String(value)
}

/** A deep copy that keeps classes. `structuredClone` would turn class instances into plain objects. */
export const copyValue = <T>(value: T, { isShared, onHidden }: CopyOptions = {}): T => {
  const copies = new Map<object, unknown>()
  const copyInner = (inner: unknown): unknown => {
    if (typeof inner !== 'object' || inner === null || isShared?.(inner)) return inner
    if (copies.has(inner)) return copies.get(inner)
    const kind = getTypeTag(inner)
    if (isBinary(inner)) return copyBinary(inner)
    if (kind === 'URL') return new URL(String(inner))
    const copy = makeEmpty(kind, inner)
    if (copy === undefined) {
      onHidden?.(inner)
      return inner
    }
    copies.set(inner, Object.setPrototypeOf(copy, Object.getPrototypeOf(inner)))
    if (kind === 'Map')
      for (const [key, one] of inner as Map<unknown, unknown>)
        Map.prototype.set.call(copy, copyInner(key), copyInner(one))
    if (kind === 'Set') for (const one of inner as Set<unknown>) Set.prototype.add.call(copy, copyInner(one))
    // An assignment is much faster, but it would call an inherited setter, such as `__proto__`.
    for (const [name, one] of Object.entries(inner))
      if (name in copy) Object.defineProperty(copy, name, { ...ordinaryProperty, value: copyInner(one) })
      else (copy as Record<string, unknown>)[name] = copyInner(one)
    return copy
  }
  return copyInner(value) as T
}

interface CopyOptions {
  /** Chooses objects that are not copied. */
  isShared?(object: object): boolean
  /** Called for each other object that cannot be copied, because its content is hidden. It is shared, too. */
  onHidden?(object: object): void
}

const ordinaryProperty = { writable: true, enumerable: true, configurable: true }

const makeEmpty = (kind: string, value: object): object | undefined => {
  if (kind === 'Array') return new Array((value as unknown[]).length)
  if (kind === 'Date') return new Date((value as Date).getTime())
  if (kind === 'Map') return new Map()
  if (kind === 'Set') return new Set()
  return isPlainObject(value) || isTransparent(value) ? {} : undefined
}

/** Maps each `JsValue` placeholder to a copy of the original value, so that `fromRecordable` can restore it. */
const originals = new WeakMap<JsValue, unknown>()

/**
 * Copies a value for recording in a history. JSON data stays as it is, and everything else becomes a `JsValue`
 * placeholder.
 * @throws UncomparableValue
 */
export const toRecordable = (value: unknown): unknown => {
  // Called only for its checks: it throws on cycles and on hidden content at any depth.
  formatValue(value)
  return mapPlainData(value, (leaf) => {
    if (isJsValue(leaf)) return leaf
    if (typeof leaf === 'number' && Number.isFinite(leaf)) return leaf + 0
    if (leaf == null || typeof leaf === 'string' || typeof leaf === 'boolean') return leaf
    const recordable = { $js: formatValue(leaf) }
    originals.set(recordable, copyValue(leaf))
    return recordable
  })
}

/**
 * Returns a fresh copy of the value that `toRecordable` was given.
 * @throws UncomparableValue if only the text is left, as in a history that was read from a file
 */
export const fromRecordable = (value: unknown): unknown =>
  mapPlainData(value, (leaf) => {
    if (!isJsValue(leaf)) return leaf
    if (originals.has(leaf)) return copyValue(originals.get(leaf))
    throw new UncomparableValue(`a file has only the text of ${leaf.$js}, and not the value`)
  })

const mapPlainData = (value: unknown, change: (leaf: unknown) => unknown): unknown => {
  if (Array.isArray(value) && Object.keys(value).length <= value.length)
    return Array.from(value, (inner) => mapPlainData(inner, change))
  if (typeof value !== 'object' || value === null || !isPlainObject(value) || isJsValue(value)) return change(value)
  const entries = Object.entries(value)
  return Object.fromEntries(entries.map(([name, inner]) => [name, mapPlainData(inner, change)]))
}

/**
 * Returns an object's built-in type tag, such as `Array`, `Map` or `Uint8Array`. Plain objects and most classes give
 * `Object`.
 */
export const getTypeTag = (value: object): string => Object.prototype.toString.call(value).slice(8, -1)

const classOf = (value: object): string => value.constructor?.name || getTypeTag(value)

/**
 * Returns the error's class name, followed by its `name` if that says more. Many subclasses of `Error` do not set
 * `name`.
 */
const errorName = (error: Error): string =>
  ['Error', classOf(error)].includes(error.name) ? classOf(error) : `${classOf(error)} ${error.name}`

export const isPlainObject = (value: object): boolean => {
  const prototype = Object.getPrototypeOf(value)
  const isDirect = prototype === null || Object.getPrototypeOf(prototype) === null
  return isDirect && getTypeTag(value) === 'Object' && !hasSymbolKeys(value)
}

const hasSymbolKeys = (value: object): boolean =>
  Object.getOwnPropertySymbols(value).some((key) => Object.prototype.propertyIsEnumerable.call(value, key))

const hasJson = (value: object): value is { toJSON(): unknown } =>
  typeof (value as { toJSON?: unknown }).toJSON === 'function'

/** Whether all state of a class instance is in its enumerable properties. */
const isTransparent = (value: object): boolean => {
  const { length } = Object.keys(value)
  const areAllVisible = length > 0 && length === Reflect.ownKeys(value).length
  return getTypeTag(value) === 'Object' && areAllVisible && !hasPrivateFields(value.constructor)
}

const privateClasses = new WeakMap<object, boolean>()

/** Whether a class has private fields. Reflection cannot see them, so this searches the class's source text. */
const hasPrivateFields = (type: unknown): boolean => {
  if (typeof type !== 'function') return false
  if (!privateClasses.has(type)) {
    const isOwn = /\.#[\p{ID_Start}$_]|(__private|_?classPrivateField)(Get|Set|Add)/u.test(String(type))
    privateClasses.set(type, isOwn || hasPrivateFields(Object.getPrototypeOf(type)))
  }
  return privateClasses.get(type)!
}

type Binary = ArrayBuffer | ArrayBufferView

const isBinary = (value: object): value is Binary => ArrayBuffer.isView(value) || getTypeTag(value) === 'ArrayBuffer'

const elementsOf = (binary: Binary): Uint8Array => {
  if (!ArrayBuffer.isView(binary)) return new Uint8Array(binary)
  if (getTypeTag(binary) !== 'DataView') return binary as Uint8Array
  return new Uint8Array(binary.buffer, binary.byteOffset, binary.byteLength)
}

const copyBinary = (binary: Binary): Binary => {
  // Uses the `slice` of `Uint8Array`, because the `slice` of a `Buffer` shares memory instead of copying.
  const elements = Uint8Array.prototype.slice.call(elementsOf(binary))
  if (!ArrayBuffer.isView(binary)) return elements.buffer
  return getTypeTag(binary) === 'DataView' ? new DataView(elements.buffer) : elements
}

/** Whether a value is an object, and no array. */
export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The fields of a value of unknown shape, such as a thrown one. A primitive has none. */
export const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {}

/** The message of any thrown value, with its line breaks. */
export const fullMessageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** The code of an error, such as `ENOENT`. Empty if it has none. */
export const codeOf = (error: unknown): string => String(fieldsOf(error).code ?? '')
