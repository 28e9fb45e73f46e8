/**
 * The built package contains its code twice. `dist/` has one file per module; these files are bundled for containers
 * and for virtual time. `dist/packed/` has the same modules merged into a few files, and the host runs those
 * (`scripts/build/join-modules.mjs`).
 *
 * In packed code, `import.meta.dirname` and `import.meta.filename` still name the unpacked file, because scripts and
 * pages are stored next to it. `import.meta.url` names the packed file, so threads and processes that start from a URL
 * use packed code too.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const plainRoot = join(import.meta.dirname, '../..') + sep

/**
 * Maps the path of one of schism's modules to the copy that is running, so that it is not loaded twice. Other paths are
 * unchanged.
 */
export const toRunningFile = (path: string): string =>
  path.startsWith(plainRoot) ? join(fileURLToPath(new URL('../..', import.meta.url)), relative(plainRoot, path)) : path

/** For each joined module with a default export: the file that contains it, and the export's name there. */
let joinedDefaults: Readonly<Record<string, readonly [string, string]>> | undefined

/**
 * Imports the default export of a module. A run loads a hundred plug-ins, and the files that only re-export them would
 * take a tenth of its start.
 */
export const importDefault = async (path: string): Promise<unknown> => {
  const index = new URL('../../defaults.json', import.meta.url)
  joinedDefaults ??= existsSync(index) ? JSON.parse(readFileSync(index, 'utf8')) : {}
  const joined = joinedDefaults![relative(plainRoot, path).replaceAll(sep, '/')]
  const url = joined ? new URL(joined[0], index) : pathToFileURL(toRunningFile(path))
  return (await import(url.href))[joined?.[1] ?? 'default']
}
