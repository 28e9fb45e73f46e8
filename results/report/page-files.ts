/**
 * Loads the page's code: prebuilt files in a built schism, or a cached bundle when running from source, as tests do.
 */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type PageFiles, pageFileNames } from './page-build.ts'

const report = join(import.meta.dirname, 'page')
const cache = join(import.meta.dirname, '../../node_modules/.cache/schism-page')

const known = new Map<string, Promise<PageFiles>>()

/** Returns a page's script, style and worker script, memoized by folder. The default is the report page. */
export const pageFiles = (folder = report): Promise<PageFiles> => known.getOrInsertComputed(folder, found)

const found = async (folder: string): Promise<PageFiles> => {
  const read = (name: string) => readFile(join(folder, name), 'utf8')
  if (!existsSync(join(folder, pageFileNames.script)))
    return (await import('./page-build.ts')).cachedPage(folder, cache)
  const [script, worker, style] = await Promise.all([
    read(pageFileNames.script),
    read(pageFileNames.worker),
    read(pageFileNames.style),
  ])
  return { script, worker, style }
}
