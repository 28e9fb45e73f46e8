/**
 * Lists thousands of runs without reading thousands of files. The store's `.index.json` caches each run's row with the
 * mtime of its folder, which changes whenever a file in it is created or replaced. Only new or changed runs are read.
 *
 * The index is only a cache. It is rebuilt if it is damaged or has another version, and listing still works if it
 * cannot be written (a read-only disk). It is replaced atomically, so concurrent writers leave a valid index.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { tryOr } from '../../checkers/core/try-or.ts'
import { readRegularFile } from '../regular-file.ts'
import { files, INDEX_FILE, LATEST, StoreError, storeFolders, withFileError, writeAtomically } from '../store.ts'
import { type RunRow, readRunRow } from './row.ts'

/** The name of the index file in the store. */

/** A run's row with the mtime of its folder. */
interface IndexEntry {
  readonly changedMs: number
  readonly row: RunRow
}

/** The first line of the index file. The second line holds the runs. */
interface IndexHeader {
  /** The version of the index format. Increase it whenever the fields of a row change. */
  readonly version: number
  /** Checksum of the second line. If it and the version match, the rows need no schema validation. */
  readonly sha256: string
}

const VERSION = 2

/** A cached list of the runs in a store, with one summary row for each run. */
export class RunIndex {
  private known = new Map<string, IndexEntry>()
  private sorted: readonly RunRow[] = []

  /**
   * @param mayBeMissing whether the first run may make the store later
   * @throws StoreError if the folder is not a store
   */
  constructor(
    private readonly store: string,
    mayBeMissing = false,
  ) {
    if (!mayBeMissing || existsSync(store)) requireStore(store)
    for (const one of read(join(store, INDEX_FILE))) this.known.set(one.row.id, one)
    this.sort()
  }

  /** All runs, newest first. Stats every run's folder, and reads only the runs that changed. */
  rows(): readonly RunRow[] {
    const before = this.known
    const now = new Map<string, IndexEntry>()
    let changed = false
    for (const id of existsSync(this.store) ? listRunFolders(this.store) : []) {
      const kept = before.get(id)
      const one = refreshEntry(join(this.store, id), kept)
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
    const head: IndexHeader = { version: VERSION, sha256: sha256(runs) }
    try {
      writeAtomically(this.store, INDEX_FILE, `${JSON.stringify(head)}\n${runs}\n`)
    } catch (error) {
      // Ignore a failure to write the index, so that a read-only store can still be listed.
      if (!(error instanceof StoreError)) throw error
    }
  }
}

const newestFirst = (a: RunRow, b: RunRow): number => {
  if (a.startedAt !== b.startedAt) return a.startedAt < b.startedAt ? 1 : -1
  return a.id < b.id ? 1 : -1
}

/**
 * Returns the cached entry if the folder is unchanged, and rereads the run otherwise. Undefined if the folder is not a
 * run.
 */
const refreshEntry = (folder: string, kept: IndexEntry | undefined): IndexEntry | undefined => {
  const changedMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs
  if (changedMs === undefined) return undefined
  // Reread an unfinished run once it has a verdict. Folder mtimes are coarse, so writing the verdict may not change
  // them.
  const isSettled = kept?.row.outcome !== 'unfinished' || !existsSync(join(folder, files.verdict))
  if (kept?.changedMs === changedMs && isSettled) return kept
  if (!existsSync(join(folder, files.run))) return undefined
  return { changedMs, row: readRunRow(folder) }
}

const read = (path: string): readonly IndexEntry[] =>
  tryOr([], () => {
    const [first = '', runs = ''] = readRegularFile(path).toString().split('\n')
    const head = JSON.parse(first) as IndexHeader
    const isWhole = head.version === VERSION && head.sha256 === sha256(runs)
    return isWhole ? (JSON.parse(runs) as readonly IndexEntry[]) : []
  })

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** The folders of a store that may be runs. A tool that copies a store may turn the link `latest` into a folder. */
const listRunFolders = (store: string): readonly string[] =>
  withFileError(store, 'is not a store', () => readdirSync(store, { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.') && entry.name !== LATEST)
    .map(({ name }) => name)

/** Throws a StoreError if the path is not a store, so that a mistyped path does not look like an empty store. */
const requireStore = (store: string): void => {
  if (!existsSync(store)) throw new StoreError(`${store} is not a store: no such folder; "schism test" makes it`)
  if (existsSync(join(store, files.run)))
    throw new StoreError(`${store} is a run's folder, not a store: the folder above it is one`)
  const folders = listRunFolders(store)
  // Ignore numeric suffixes, because CI shards write to `ci-1`, `ci-2` and so on.
  const known: readonly string[] = Object.values(storeFolders)
  const entries = readdirSync(store).filter(
    (name) => !name.startsWith('.') && !known.includes(name.replace(/-\d+$/, '')),
  )
  const holdsRuns = folders.some((name) => existsSync(join(store, name, files.run)))
  if (entries.length > 0 && !holdsRuns) throw new StoreError(`${store} is not a store: nothing in it is a run's folder`)
}
