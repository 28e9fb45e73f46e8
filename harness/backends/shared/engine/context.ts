/**
 * Packs a folder as a build context. Skips the files in `.dockerignore`, and schism's own results, which would change
 * the image after every run. The archive is reproducible: names are sorted and root owns everything.
 */

import { lstat, readdir, readFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import untypedIgnore from '@balena/dockerignore'
import { isSchismOutput } from '../../../../results/store.ts'
import { decodeText } from '../../../../results/utf8.ts'
import { type ArchiveEntry, describeFile, packEntries } from './archive.ts'

interface ContextOptions {
  /** The Dockerfile's path in the folder, with forward slashes. It is sent even if `.dockerignore` lists it. */
  readonly dockerfile: string
  /** Files to add or replace: path → text. */
  readonly files: Readonly<Record<string, string>>
}

export const packContext = (folder: string, options: ContextOptions): NodeJS.ReadableStream =>
  packEntries(listContext(folder, options))

const listContext = async function* (
  folder: string,
  { dockerfile, files }: ContextOptions,
): AsyncGenerator<ArchiveEntry> {
  const isIgnored = await readIgnored(folder, dockerfile)
  for (const name of await listPaths(folder, '')) {
    if (Object.hasOwn(files, name) || (isIgnored(name) && name !== dockerfile)) continue
    const path = join(folder, name)
    const entry = await describeFile(path, name, await lstat(path))
    if (entry !== undefined) yield entry
  }
  for (const [name, text] of Object.entries(files)) yield { header: { name, mode: 0o644, mtime: new Date(0) }, text }
}

/** Lists a folder recursively, each folder before its contents. */
const listPaths = async (root: string, below: string): Promise<readonly string[]> => {
  const entries = await readdir(join(root, below), { withFileTypes: true })
  const found: string[] = []
  for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = posix.join(below, entry.name)
    if (isSchismOutput(join(root, path))) continue
    const inner = entry.isDirectory() ? await listPaths(root, path) : []
    // Keep an empty folder, but skip a folder that contains only schism's results.
    const hasNoEntries = entry.isDirectory() && inner.length === 0
    if (!hasNoEntries || (await readdir(join(root, path))).length === 0) found.push(path, ...inner)
  }
  return found
}

/** Reads `<Dockerfile>.dockerignore`, or else the folder's `.dockerignore`. */
const readIgnored = async (folder: string, dockerfile: string): Promise<(path: string) => boolean> => {
  for (const name of [`${dockerfile}.dockerignore`, '.dockerignore']) {
    const text = await readFile(join(folder, name)).then(decodeText, () => undefined)
    if (text === undefined) continue
    const rules = dockerIgnore({ ignorecase: false }).add(text)
    return (path) => rules.ignores(path)
  }
  return () => false
}

/** The package has no types for ES modules. */
const dockerIgnore = untypedIgnore as unknown as (options: { readonly ignorecase: boolean }) => {
  add(text: string): { ignores(path: string): boolean }
}
