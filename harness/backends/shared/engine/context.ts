/**
 * Packs a folder as a build context. Skips the files in `.dockerignore`, and schism's own results, which would change
 * the image after every run. The archive is reproducible: names are sorted and root owns everything.
 */

import { lstat, readdir, readFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import untypedIgnore from '@balena/dockerignore'
import { decodeText } from '../../../../results/utf8.ts'
import { succeeds } from '../../../base/promises.ts'
import { hasOnlyOwnOutput } from '../own-output.ts'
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
  const rules = await readIgnored(folder, dockerfile)
  const visit = async function* (below: string): AsyncGenerator<ArchiveEntry> {
    for (const inner of (await readdir(join(folder, below))).toSorted()) {
      const name = posix.join(below, inner)
      const isIgnored = rules.ignores(name) && name !== dockerfile
      if (Object.hasOwn(files, name) || (isIgnored && !rules.mayKeepBelow(name))) continue
      const path = join(folder, name)
      const found = await lstat(path)
      if (hasOnlyOwnOutput(path, found)) continue
      const entry = isIgnored ? undefined : await describeFile(path, name, found)
      if (entry !== undefined) yield entry
      // Like Docker, do not insist on an ignored folder that belongs to another user.
      if (found.isDirectory() && (!isIgnored || (await succeeds(readdir(path))))) yield* visit(name)
    }
  }
  yield* visit('')
  for (const [name, text] of Object.entries(files)) yield { header: { name, mode: 0o644, mtime: new Date(0) }, text }
}

interface IgnoreRules {
  ignores(path: string): boolean
  /** Whether an exception, or the Dockerfile, may lie below an ignored folder. */
  mayKeepBelow(folder: string): boolean
}

/** Reads `<Dockerfile>.dockerignore`, or else the folder's `.dockerignore`. */
const readIgnored = async (folder: string, dockerfile: string): Promise<IgnoreRules> => {
  const read = (name: string) => readFile(join(folder, name)).then(decodeText, () => undefined)
  const text = (await read(`${dockerfile}.dockerignore`)) ?? (await read('.dockerignore')) ?? ''
  const rules = dockerIgnore({ ignorecase: false }).add(text)
  const exceptions = Array.from(text.matchAll(/^\s*!(.*)/gm), ([, pattern]) => posix.join('.', pattern!.trim()))
  // What comes before the first wildcard must fit.
  const starts = [dockerfile, ...exceptions.map((pattern) => pattern.replace(/[*?[\\].*/, ''))]
  return {
    ignores: (path) => rules.ignores(path),
    mayKeepBelow: (path) => starts.some((start) => start.startsWith(`${path}/`) || `${path}/`.startsWith(start)),
  }
}

/** The package has no types for ES modules. */
const dockerIgnore = untypedIgnore as unknown as (options: { readonly ignorecase: boolean }) => {
  add(text: string): { ignores(path: string): boolean }
}
