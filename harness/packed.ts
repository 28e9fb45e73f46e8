/**
 * The built package has its code twice. `dist/` has one file for each module, which is what goes into containers and the
 * machine. `dist/packed/` has the same modules joined into few files, and is what runs (`scripts/pack-modules.mjs`).
 *
 * There, `import.meta.dirname` and `import.meta.filename` still name the plain file, beside which the scripts and pages
 * are. `import.meta.url` names the packed one, so threads and processes that start from a URL use packed code too.
 */
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

const plainRoot = join(import.meta.dirname, '..') + sep

/** The file to import for a module, so that the process has no second instance of it. Other files stay as they are. */
export const toRunningFile = (path: string): string =>
  path.startsWith(plainRoot)
    ? join(fileURLToPath(new URL('..', import.meta.url)), relative(plainRoot, path))
    : path
