/** Groups files and requests into kinds, for the searches that try each kind once. */

/**
 * Replaces the numbers, IDs and random suffixes in a name by `#`, so that similar files or requests get the same name.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { maskIds } from 'schism'
 *
 * assert.equal(maskIds('wal/000012.log'), 'wal/#.log')
 * ```
 */
export const maskIds = (name: string): string =>
  name.replaceAll(/[\da-f-]*\d[\da-f-]*/gi, '#').replaceAll(/(?<=tmp|temp)\w{6,}/gi, '#')
