/**
 * `String(value)`, `Number(value)`, `<` and template literals throw a TypeError for an object with a field `toString`,
 * because the field hides the method. Checkers and reports use them on values of any type, so the readers repair such
 * objects once. The field itself stays, and the object equals and serializes as before.
 */

/** Makes an object from a file convert like any other object. Returns the same object. */
export const repairPrimitiveConversion = <T extends object>(object: T): T =>
  Object.hasOwn(object, 'toString')
    ? Object.defineProperty(object, Symbol.toPrimitive, { value: () => String({}) })
    : object
