/** Short digests, for the names of files and for comparisons. */
import { createHash } from 'node:crypto'

export const computeDigest = (...parts: readonly (string | Buffer)[]): string =>
  parts
    .reduce((hash, part) => hash.update(part), createHash('sha256'))
    .digest('hex')
    .slice(0, 16)
