/** Drops undefined fields, because optional fields of records must be absent rather than undefined. */
export const defined = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
