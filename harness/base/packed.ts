/**
 * The built package contains its code twice. `dist/` has one file per module; these files are bundled for containers and for
 * virtual time. `dist/packed/` has the same modules merged into a few files, and the host runs those
 * (`scripts/join-modules.mjs`).
 *
 * In packed code, `import.meta.dirname` and `import.meta.filename` still name the unpacked file, because scripts and pages
 * are stored next to it. `import.meta.url` names the packed file, so threads and processes that start from a URL use packed
 * code too.
 */
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

const plainRoot = join(import.meta.dirname, '../..') + sep

/**
 * Maps the path of one of schism's modules to the copy that is running, so that it is not loaded twice. Other paths are
 * unchanged.
 */
export const toRunningFile = (path: string): string =>
  path.startsWith(plainRoot)
    ? join(fileURLToPath(new URL('../..', import.meta.url)), relative(plainRoot, path))
    : path
