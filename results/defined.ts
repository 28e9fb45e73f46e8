/** Drops undefined fields, because optional fields of records must be absent rather than undefined. */
export const omitUndefined = <T extends object>(
  fields: T,
): { readonly [Name in keyof T]?: Exclude<T[Name], undefined> } =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as ReturnType<
    typeof omitUndefined<T>
  >
