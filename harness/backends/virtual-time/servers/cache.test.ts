import fs, {
  lutimesSync,
  mkdirSync,
  readdirSync,
  rmSync,
  type StatsFs,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { identifyOwnController } from '../../../base/controller.ts'
import { cleanCache, ensureCacheEntry, locateCache, pinCacheEntry } from './cache.ts'

const waiting = { progress: () => {}, signal: new AbortController().signal }

let folder = ''
beforeEach(() => {
  folder = createTestFolder()
  vi.stubEnv('XDG_CACHE_HOME', folder)
})
afterEach(() => vi.unstubAllEnvs())

describe('the cache', () => {
  const fill = async (into: string) => writeFileSync(join(into, 'file'), 'x'.repeat(40_000))

  test('creates an entry only once for concurrent runs', async () => {
    const make = vi.fn(fill)
    await Promise.all([1, 2, 3].map(() => ensureCacheEntry('a', waiting, make)))
    expect(make).toHaveBeenCalledOnce()
  })

  test('removes a failed entry, and the unfinished entries of dead processes', async () => {
    // One dead process was in our PID namespace. The other has not touched its lock for a long time.
    const scopes = { a: identifyOwnController().split(':')[2], other: '0123456789ab' }
    for (const [name, scope] of Object.entries(scopes)) {
      const lock = join(locateCache(), `${name}.lock`)
      mkdirSync(join(locateCache(), `${name}.999999999-1-${scope}`), { recursive: true })
      symlinkSync(`999999999:1:${scope}`, lock)
      if (name === 'other') lutimesSync(lock, 0, 0)
    }
    const fail = (into: string) => fill(into).then(() => Promise.reject(new Error('no')))
    await expect(ensureCacheEntry('a', waiting, fail)).rejects.toThrow('no')
    expect(readdirSync(locateCache())).toEqual([])
  })

  test('aborts work that hangs on a full disk', async () => {
    const hang = async (_: string, signal: AbortSignal) => {
      // Use a spy instead of vi.mock, because an earlier test file in this worker may already have loaded cache.ts.
      const full = vi.spyOn(fs, 'statfsSync').mockReturnValue({ bavail: 0, bsize: 4096 } as StatsFs)
      syncBuiltinESMExports()
      await setTimeout(10_000, undefined, { signal }).finally(() => {
        full.mockRestore()
        syncBuiltinESMExports()
      })
    }
    await expect(ensureCacheEntry('a', waiting, hang)).rejects.toThrow('the disk has 0B free')
    expect(readdirSync(locateCache())).toEqual([])
  })

  test('keeps the entry of another process that took the same lock and was faster', async () => {
    const entry = join(locateCache(), 'a')
    await ensureCacheEntry('a', waiting, async (into) => {
      mkdirSync(entry)
      writeFileSync(join(entry, 'theirs'), '')
      await fill(into)
    })
    expect(readdirSync(locateCache(), { recursive: true })).toEqual(['a', 'a/theirs'])
  })

  test('neither evicts nor cleans an entry that a live process has pinned', async () => {
    vi.stubEnv('SCHISM_CACHE_SIZE', '1KB')
    pinCacheEntry('a')
    const pinned = await ensureCacheEntry('a', waiting, fill)
    utimesSync(pinned, 1, 1)
    const other = await ensureCacheEntry('b', waiting, fill)
    expect(cleanCache()).toEqual([other])
    expect(readdirSync(pinned)).toHaveLength(1)
  })

  test('makes an entry again that another process was about to remove', async () => {
    const entry = await ensureCacheEntry('a', waiting, fill)
    symlinkSync(identifyOwnController(), `${entry}.lock`)
    pinCacheEntry('a')
    const ensured = ensureCacheEntry('a', waiting, fill)
    for (const path of [entry, `${entry}.lock`]) rmSync(path, { recursive: true })
    expect(readdirSync(await ensured)).toEqual(['file'])
  })

  test('evicts the least recently used entries', async () => {
    vi.stubEnv('SCHISM_CACHE_SIZE', '100KB')
    utimesSync(await ensureCacheEntry('a', waiting, fill), 2, 2)
    utimesSync(await ensureCacheEntry('b', waiting, fill), 1, 1)
    await ensureCacheEntry('c', waiting, fill)
    expect(readdirSync(locateCache())).toEqual(['a', 'c'])
  })
})
