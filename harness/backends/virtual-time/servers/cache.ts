/**
 * The cache of what servers on virtual time run from: the files of images, and the bundles of clients. Each entry is a
 * folder named after a digest of all its inputs. Entries are created and removed atomically.
 */

import {
  existsSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  utimesSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import bytes from 'bytes'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { listSubfolders } from '../../../../results/contracts/finding.ts'
import { cacheFolder } from '../../../base/cache-folder.ts'
import { wallTime } from '../../../base/clock.ts'
import { findLiveness, identifyOwnController } from '../../../base/controller.ts'
import { computeDigest } from '../../../base/digest.ts'
import { collectErrorMessages, EnvironmentError, messageOf, UsageError } from '../../../base/errors.ts'
import type { PrintProgress } from '../../../plugin/packages.ts'

const DEFAULT_SIZE_LIMIT = '10GB'
/** The free disk space that is required before a cache entry is created. */
const NEEDED_BYTES = 2 * 2 ** 30
/** The disk counts as full if it has fewer free bytes than this. */
const FULL_BYTES = 20 * 2 ** 20
/** An entry that was used this recently is never evicted, because a run may be about to start from it. */
const IN_USE_MS = 600_000

export const locateCache = (): string => cacheFolder('servers')

/** Fills an empty folder. The signal also aborts when the disk is full, because some programs then wait forever. */
type MakeEntry = (folder: string, signal: AbortSignal) => Promise<void>

export interface WaitOptions {
  readonly progress: PrintProgress
  readonly signal: AbortSignal
}

/**
 * Returns the folder of an entry. Creates it if it is missing, or waits if another run is creating it.
 * @throws EnvironmentError if the disk is full or the folder cannot be written
 */
export const ensureCacheEntry = async (
  name: string,
  { progress, signal }: WaitOptions,
  make: MakeEntry,
): Promise<string> => {
  const folder = join(locateCache(), name)
  // The lock is checked first. Its owner may be about to remove the entry, because it looked for pins before ours
  // existed.
  for (let turn = 0; isLocked(folder) || !markAsUsed(folder); turn++) {
    if (tryLock(folder)) await makeEntry(folder, make, signal)
    else {
      if (turn === 20) progress('waiting for another run that prepares the same files')
      await setTimeout(250, undefined, { signal })
    }
  }
  return folder
}

/** @returns whether the entry exists */
const markAsUsed = (folder: string): boolean => {
  collectErrorMessages(() => utimesSync(folder, wallTime(), wallTime()))
  return existsSync(folder)
}

/**
 * Keeps an entry from being removed while this process lives. It is for files that a run opens at any time. Call it
 * before `ensureCacheEntry`.
 */
export const pinCacheEntry = (name: string): void => {
  const folder = join(locateCache(), name)
  const owner = identifyOwnController()
  const own = `${folder}.pin-${computeDigest(owner)}`
  // A pin is a lock that nobody waits for.
  if (readOwner(own) === owner || !tryLock(own)) return
  setInterval(() => touchLock(own), TOUCHED_WITHIN_MS / 4).unref()
  for (const pin of listPins(folder)) removeIfAbandoned(pin)
}

const touchLock = (folder: string): void => {
  collectErrorMessages(() => lutimesSync(`${folder}.lock`, wallTime(), wallTime()))
}

const listPins = (folder: string): readonly string[] =>
  readdirSync(locateCache())
    .filter((name) => name.startsWith(`${basename(folder)}.pin-`))
    .map((name) => join(locateCache(), basename(name, '.lock')))

/** Removes an entry unless it is pinned or locked. @returns whether it did */
export const removeUnused = (folder: string): boolean => {
  const owner = identifyOwnController()
  if (!tryLock(folder)) return false
  try {
    if (listPins(folder).some(isLocked) || !existsSync(folder)) return false
    // Deleting takes seconds and may be interrupted, so the entry loses its name first.
    renameSync(folder, unfinishedFolder(folder, owner))
    return true
  } finally {
    removeUnfinished(folder, owner)
  }
}

const listEntries = (): readonly string[] =>
  listSubfolders(locateCache())
    .filter((name) => !name.includes('.'))
    .map((name) => join(locateCache(), name))

/** A lock is a symlink whose target identifies the owning process. Returns '' if there is no lock. */
const readOwner = (folder: string): string => tryOr('', () => readlinkSync(`${folder}.lock`))

/**
 * Each process fills its own folder. So two processes that take over the same stale lock cannot remove each other's
 * work.
 */
const unfinishedFolder = (folder: string, owner: string): string => `${folder}.${owner.replaceAll(':', '-')}`

const tryLock = (folder: string): boolean => {
  try {
    mkdirSync(locateCache(), { recursive: true })
    symlinkSync(identifyOwnController(), `${folder}.lock`)
    return true
  } catch (error) {
    if (codeOf(error) !== 'EEXIST')
      throw new EnvironmentError(
        `cannot write to ${locateCache()} (${messageOf(error)}): set XDG_CACHE_HOME to another folder`,
      )
    removeIfAbandoned(folder)
    return false
  }
}

const removeUnfinished = (folder: string, owner: string): void => {
  rmSync(unfinishedFolder(folder, owner), { recursive: true, force: true })
  if (readOwner(folder) === owner) rmSync(`${folder}.lock`, { force: true })
}

/** Removes the locks and unfinished entries of dead processes. */
const removeAbandoned = (): void => {
  for (const lock of readdirSync(locateCache()).filter((name) => name.endsWith('.lock')))
    removeIfAbandoned(join(locateCache(), basename(lock, '.lock')))
}

const removeIfAbandoned = (folder: string): void => {
  const owner = readOwner(folder)
  if (owner !== '' && !isLocked(folder)) removeUnfinished(folder, owner)
}

/** A process in another container or on another host counts as alive if it has touched its lock this recently; ms. */
const TOUCHED_WITHIN_MS = 60_000

const isLocked = (folder: string): boolean => {
  const liveness = findLiveness(readOwner(folder))
  if (liveness !== 'unknown') return liveness === 'alive'
  const touchedMs = lstatSync(`${folder}.lock`, { throwIfNoEntry: false })?.mtimeMs ?? 0
  return wallTime().getTime() - touchedMs < TOUCHED_WITHIN_MS
}

const makeEntry = async (folder: string, make: MakeEntry, signal: AbortSignal) => {
  const unfinished = unfinishedFolder(folder, identifyOwnController())
  const full = new AbortController()
  const checkSpace = (): void => {
    for (const problem of collectErrorMessages(() => requireSpace(FULL_BYTES)))
      full.abort(new EnvironmentError(problem))
  }
  const watch = setInterval(() => {
    checkSpace()
    touchLock(folder)
  }, 500)
  try {
    if (existsSync(folder)) return
    removeAbandoned()
    removeLeastUsed()
    requireSpace()
    mkdirSync(unfinished)
    await make(unfinished, AbortSignal.any([signal, full.signal])).catch((error: unknown) => {
      checkSpace()
      throw full.signal.reason ?? error
    })
    if (!existsSync(folder)) renameSync(unfinished, folder)
    removeLeastUsed()
  } finally {
    clearInterval(watch)
    removeUnfinished(folder, identifyOwnController())
  }
}

const requireSpace = (minBytes = NEEDED_BYTES): void => {
  const { bavail, bsize } = statfsSync(locateCache())
  if (bavail * bsize < minBytes)
    throw new EnvironmentError(
      `${locateCache()}: the disk has ${bytes(bavail * bsize)} free, and schism needs at least ${bytes(NEEDED_BYTES)}: ` +
        'run "schism clean", or set XDG_CACHE_HOME to another disk',
    )
}

/** Does not follow symbolic links, which in the files of an image may point anywhere. */
const measureSize = (path: string): number => {
  try {
    const found = lstatSync(path)
    if (!found.isDirectory()) return found.blocks * 512
    return readdirSync(path).reduce((sum, name) => sum + measureSize(join(path, name)), 0)
  } catch (error) {
    // Another process has removed the entry meanwhile.
    if (codeOf(error) === 'ENOENT') return 0
    throw error
  }
}

const removeLeastUsed = (): void => {
  const text = process.env.SCHISM_CACHE_SIZE || DEFAULT_SIZE_LIMIT
  let left = bytes.parse(text)
  if (left === null) throw new UsageError(`SCHISM_CACHE_SIZE=${text}: expected a size such as 10GB`)
  const entries = listEntries()
    .map((folder) => ({
      folder,
      usedMs: statSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    }))
    .toSorted((a, b) => b.usedMs - a.usedMs)
  for (const { folder, usedMs } of entries) {
    left -= measureSize(folder)
    if (left < 0 && wallTime().getTime() - usedMs > IN_USE_MS) removeUnused(folder)
  }
}

/** Removes all entries except those that are pinned or being made. @returns the paths */
export const cleanCache = (): readonly string[] => {
  if (!existsSync(locateCache())) return []
  removeAbandoned()
  return listEntries().filter(removeUnused)
}
