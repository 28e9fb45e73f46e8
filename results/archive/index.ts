/**
 * Lists thousands of runs without reading thousands of files. The store's `.index.json` caches each run's row with the mtime
 * of its folder, which changes whenever a file in it is created or replaced. Only new or changed runs are read.
 *
 * The index is only a cache. It is rebuilt if it is damaged or has another version, and listing still works if it cannot be
 * written (a read-only disk). It is replaced atomically, so concurrent writers leave a valid index.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { readRegular } from '../regular-file.ts'
import { files, StoreError, storeFolders, withFileError, writeAtomically } from '../store.ts'
import { type RunRow, readRow } from './row.ts'

/** The name of the index file in the store. */
export const INDEX = '.index.json'

/** A run's row with the mtime of its folder. */
interface Indexed {
  readonly changedMs: number
  readonly row: RunRow
}

/** The first line of the index file. The second line holds the runs. */
interface Head {
  /** Changes whenever the shape of a row changes. */
  readonly version: number
  /** Checksum of the second line. If it and the version match, the rows need no schema validation. */
  readonly sha256: string
}

const VERSION = 1

/** The rows of a store, kept up to date. */
export class RunIndex {
  private known = new Map<string, Indexed>()
  private sorted: readonly RunRow[] = []

  /** @throws StoreError if the folder is not a store */
  constructor(private readonly store: string) {
    requireStore(store)
    for (const one of read(join(store, INDEX))) this.known.set(one.row.id, one)
    this.sort()
  }

  /** All runs, newest first. Stats every run's folder, and reads only the runs that changed. */
  rows(): readonly RunRow[] {
    const before = this.known
    const now = new Map<string, Indexed>()
    let changed = false
    for (const id of foldersOf(this.store)) {
      const kept = before.get(id)
      const one = current(join(this.store, id), kept)
      if (one !== undefined) now.set(id, one)
      changed ||= one !== kept
    }
    if (changed || now.size !== before.size) {
      this.known = now
      this.sort()
      this.write()
    }
    return this.sorted
  }

  private sort(): void {
    this.sorted = [...this.known.values()].map(({ row }) => row).sort(newestFirst)
  }

  private write(): void {
    const runs = JSON.stringify([...this.known.values()])
    const head: Head = { version: VERSION, sha256: sha256(runs) }
    try {
      writeAtomically(this.store, INDEX, `${JSON.stringify(head)}\n${runs}\n`)
    } catch (error) {
      // A read-only store works without an index file.
      if (!(error instanceof StoreError)) throw error
    }
  }
}

const newestFirst = (a: RunRow, b: RunRow): number => {
  if (a.startedAt !== b.startedAt) return a.startedAt < b.startedAt ? 1 : -1
  return a.id < b.id ? 1 : -1
}

/** Returns the cached entry if the folder is unchanged, and rereads the run otherwise. Undefined if the folder is not a run. */
const current = (folder: string, kept: Indexed | undefined): Indexed | undefined => {
  const changedMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs
  if (changedMs === undefined) return undefined
  // Folder mtimes are coarse, so a verdict can be written without changing the mtime.
  const isSettled = kept?.row.outcome !== 'unfinished' || !existsSync(join(folder, files.verdict))
  if (kept?.changedMs === changedMs && isSettled) return kept
  if (!existsSync(join(folder, files.run))) return undefined
  return { changedMs, row: readRow(folder) }
}

const read = (path: string): readonly Indexed[] => {
  try {
    const [first = '', runs = ''] = readRegular(path).toString().split('\n')
    const head = JSON.parse(first) as Head
    const isWhole = head.version === VERSION && head.sha256 === sha256(runs)
    return isWhole ? (JSON.parse(runs) as readonly Indexed[]) : []
  } catch {
    return []
  }
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** The folders of a store that may be runs. */
const foldersOf = (store: string): readonly string[] =>
  withFileError(store, 'is not a store', () => readdirSync(store, { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
    .map(({ name }) => name)

/** A mistyped path must not look like an empty store. @throws StoreError if the path is not a store */
const requireStore = (store: string): void => {
  if (!existsSync(store))
    throw new StoreError(`${store} is not a store: no such folder; "schism test" makes it`)
  if (existsSync(join(store, files.run)))
    throw new StoreError(`${store} is a run's folder, not a store: the folder above it is one`)
  const folders = foldersOf(store)
  // Shards write to ci-1, ci-2, …
  const known: readonly string[] = Object.values(storeFolders)
  const entries = readdirSync(store).filter(
    (name) => !name.startsWith('.') && !known.includes(name.replace(/-\d+$/, '')),
  )
  const holdsRuns = folders.some((name) => existsSync(join(store, name, files.run)))
  if (entries.length > 0 && !holdsRuns)
    throw new StoreError(`${store} is not a store: nothing in it is a run's folder`)
}
