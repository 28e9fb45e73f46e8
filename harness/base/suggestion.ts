/** Suggests a correction for a misspelled name. */
import { distance } from 'fastest-levenshtein'

/**
 * Returns the end of an error message about an unknown name: "; did you mean …?" if a known name is similar, otherwise ";
 * known: …".
 */
export const suggestion = (given: string, known: readonly string[]): string => {
  const near = known
    .map((name) => ({ name, off: name.startsWith(given) ? 1 : distance(given, name) }))
    .toSorted((a, b) => a.off - b.off || a.name.length - b.name.length)[0]
  if (near !== undefined && near.off <= Math.max(2, Math.ceil(near.name.length / 3)))
    return `; did you mean ${JSON.stringify(near.name)}?`
  return known.length === 0 ? '; there are none' : `; known: ${known.join(', ')}`
}
