/** Resolves a reference to a run: its id, a prefix or suffix of the id, `latest`, or its folder. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { distance } from 'fastest-levenshtein'
import { ciFiles } from '../ci/files.ts'
import { withForwardSlashes } from '../platform.ts'
import { files, LATEST, listRuns, runFolder, StoreError, storeFolders } from '../store.ts'
import { listNearbyJobs } from './job-folder.ts'

/** Returns the folder of the run. @throws StoreError if no run or more than one run matches */
export const resolveRun = (store: string, text: string): string => {
  // Resolve `STORE/latest` even if the link is missing, because some file systems do not support links.
  if (basename(text) === LATEST && text !== LATEST && !existsSync(text)) return latest(dirname(text))
  if (withForwardSlashes(text).includes('/') || existsSync(join(text, files.run))) return asFolder(text)
  if (text === LATEST) return latest(store)
  const runs = [store, ...listInnerStores(store)].flatMap(listRuns)
  const downloaded = runs.some(({ id }) => id === text) ? undefined : findInNearbyJobs(text)
  if (downloaded !== undefined) return downloaded
  const begun = runs.filter(({ id }) => id.startsWith(text))
  const meant = begun.length > 0 ? begun : runs.filter(({ id }) => id.endsWith(text))
  const exact = meant.find(({ id }) => id === text)
  const [only, another] = exact === undefined ? meant : [exact]
  if (only === undefined) throw new StoreError(`${store}: no run ${quoted(text)}${suggestSimilar(runs, text)}`)
  if (another === undefined) return only.folder
  const some = meant.slice(0, MAX_LISTED_RUNS).map(({ id }) => id)
  const more = meant.length > MAX_LISTED_RUNS ? `, … (${meant.length} runs)` : ''
  throw new StoreError(`${quoted(text)} may be any of ${some.join(', ')}${more}: give more of it`)
}

/**
 * Lists the nested stores of `schism ci` and `schism bisect`. They are separate so that their runs do not move
 * `latest`.
 */
const listInnerStores = (store: string): readonly string[] =>
  [join(store, storeFolders.ci, 'runs'), join(store, storeFolders.bisect)].filter(existsSync)

/** Only a whole ID names a run of a downloaded job, so that such a folder cannot change what a part of an ID means. */
const findInNearbyJobs = (id: string): string | undefined =>
  listNearbyJobs()
    .map((job) => join(job, ciFiles.runs, id))
    .find((folder) => id !== '' && existsSync(join(folder, files.run)))

const MAX_LISTED_RUNS = 4

const quoted = (text: string): string => JSON.stringify(text.slice(0, 130))

const asFolder = (path: string): string => {
  if (existsSync(join(path, files.run)) || existsSync(join(path, files.history))) return resolve(path)
  if (!existsSync(path)) throw new StoreError(`${path}: no such file or folder`)
  throw new StoreError(`${path}: not a run's folder: expected ${files.run} and ${files.history} in it`)
}

/** The target of the `latest` link: the most recently started run, even if it has no `run.json` yet. */
const latest = (store: string): string => {
  const link = join(store, LATEST)
  const id = existsSync(link) ? basename(realpathSync.native(link)) : LATEST
  if (id !== LATEST) return runFolder(store, id)
  const [newest] = listRuns(store)
  if (newest === undefined) throw new StoreError(`${store}: no run yet`)
  return newest.folder
}

const suggestSimilar = (runs: readonly { readonly id: string }[], text: string): string => {
  const [best] = runs.map(({ id }) => ({ id, off: distance(id, text) })).sort((a, b) => a.off - b.off)
  if (best === undefined) return ': there are none'
  return best.off <= Math.ceil(best.id.length / 5)
    ? `; did you mean ${quoted(best.id)}?`
    : `; "schism show" lists them, and "${LATEST}" means the newest`
}
