import { execFileSync } from 'node:child_process'
import fs, {
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  type StatsFs,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { identifyOwnController } from '../../base/controller.ts'
import { readOwnOptions } from '../../base/options.ts'
import { planRun } from '../../run/plan.ts'
import type { ClusterRequest } from '../cluster.ts'
import {
  cleanMachineCache,
  ensureCacheEntry,
  locateMachineCache,
  pinCacheEntry,
} from '../lockstep/servers/cache.ts'
import { chooseDisturbance, encodeJob } from './job.ts'
import { listChangedInputs } from './machine.ts'
import type { Mailbox } from './mailbox.ts'
import { type Qemu, requireQemu } from './qemu.ts'
import { keepServerOptions } from './setup.ts'
import { runMachine } from './snapshot.ts'

const catalog = await loadCatalog()
const waiting = { progress: () => {}, signal: new AbortController().signal }
const request = { system: 'etcd', options: {}, seed: 1, nodes: 3, faults: ['partition'] }

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'schism-vm-'))
  vi.stubEnv('XDG_CACHE_HOME', folder)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

test.each(['make-disk.sh', 'guest/boot.sh', 'guest/init.sh', 'guest/disturb.pl'])(
  '%s has no syntax error',
  (file) => {
    const [command, option] = file.endsWith('.pl') ? ['perl', '-c'] : ['sh', '-n']
    execFileSync(command, [option, join(import.meta.dirname, file)], { stdio: 'pipe' })
  },
)

describe('the job for the guest', () => {
  const run = planRun(request, catalog)
  const disturbance = chooseDisturbance(run)

  test('has the same bytes when the run is planned again from its schedule', () => {
    const episodes = run.schedule.episodes.map(({ plan, ...rest }) => ({ plan, ...rest }))
    const again = planRun(
      { ...request, faults: [], schedule: { ...run.schedule, system: 'etcd', episodes } },
      catalog,
    )
    expect(encodeJob(again, disturbance)).toEqual(encodeJob(run, disturbance))
    expect(encodeJob({ ...run, rate: 1 }, disturbance)).not.toEqual(encodeJob(run, disturbance))
  })

  test('keeps a recorded disturbance, unless its seed or its nodes have changed', () => {
    const machine = { abilities: [], disturbance: { ...disturbance, pauseUs: 123_456 } }
    expect(chooseDisturbance({ ...run, machine }).pauseUs).toBe(123_456)
    expect(chooseDisturbance({ ...run, machine, seed: 2 }).nodes).not.toEqual(disturbance.nodes)
    expect(
      chooseDisturbance({ ...run, machine, members: run.members.slice(1) }).nodes,
    ).toHaveLength(2)
  })
})

test('a snapshot depends on server options, but not on client options', () => {
  const { options, members } = planRun(
    { ...request, options: { reads: 'serializable', 'snapshot-count': '7' } },
    catalog,
  )
  const system = catalog.systems.get('etcd')!
  const asked = { system, nodes: 3, options: readOwnOptions(system, options) } as ClusterRequest
  expect(keepServerOptions(asked, members)).toMatchObject({
    reads: 'linearizable',
    'snapshot-count': 7,
  })
})

test('changed inputs are listed by name, and QEMU with both versions', () => {
  expect(
    listChangedInputs(
      { qemu: '7.2.22', schism: 'a', cpu: 'x' },
      { qemu: '10.0.2', schism: 'b', cpu: 'x' },
    ),
  ).toEqual(['qemu (7.2.22, now 10.0.2)', 'schism'])
})

test.runIf(process.platform === 'linux' && process.arch === 'x64')(
  'a missing, old or broken QEMU is rejected with an explanation',
  async () => {
    vi.stubEnv('PATH', folder)
    await expect(requireQemu()).rejects.toThrow(/is not installed: apt-get install/)
    writeFileSync(
      join(folder, 'qemu-system-x86_64'),
      '#!/bin/sh\necho QEMU emulator version 6.2.0',
      { mode: 0o755 },
    )
    await expect(requireQemu()).rejects.toThrow(/7\.2 or later, found 6\.2\.0/)
    writeFileSync(join(folder, 'qemu-system-x86_64'), '#!/bin/sh\necho no libglib >&2; exit 127')
    await expect(requireQemu()).rejects.toThrow(/does not start: no libglib/)
  },
)

test('Ctrl-C ends the wait for a QEMU that never answers', async () => {
  const qemu = { run: () => new Promise<void>(() => {}) } as Qemu
  const messages = runMachine(qemu, {} as Mailbox, AbortSignal.abort(new Error('interrupted')))
  await expect(messages.next()).rejects.toThrow('interrupted')
})

test('the package pins all code that runs in the machine, so that two installations replay alike', () => {
  const readPackage = (path: string) =>
    JSON.parse(readFileSync(join(import.meta.dirname, '../../..', path, 'package.json'), 'utf8'))
  const { dependencies } = readPackage('.')
  const withRanges = Object.keys(dependencies).filter(
    (name) => Object.keys(readPackage(`node_modules/${name}`).dependencies ?? {}).length > 0,
  )
  const onlyOnHost = ['fast-check', 'rolldown', 'string-width', 'wrap-ansi', 'yargs', 'yazl']
  const unpinned = withRanges.filter((name) => !onlyOnHost.includes(name))
  expect(unpinned, 'Move these to devDependencies, and list them in privateDependencies').toEqual(
    [],
  )
})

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
      const lock = join(locateMachineCache(), `${name}.lock`)
      mkdirSync(join(locateMachineCache(), `${name}.999999999-1-${scope}`), { recursive: true })
      symlinkSync(`999999999:1:${scope}`, lock)
      if (name === 'other') lutimesSync(lock, 0, 0)
    }
    const fail = (into: string) => fill(into).then(() => Promise.reject(new Error('no')))
    await expect(ensureCacheEntry('a', waiting, fail)).rejects.toThrow('no')
    expect(readdirSync(locateMachineCache())).toEqual([])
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
    expect(readdirSync(locateMachineCache())).toEqual([])
  })

  test('keeps the entry of another process that took the same lock and was faster', async () => {
    const entry = join(locateMachineCache(), 'a')
    await ensureCacheEntry('a', waiting, async (into) => {
      mkdirSync(entry)
      writeFileSync(join(entry, 'theirs'), '')
      await fill(into)
    })
    expect(readdirSync(locateMachineCache(), { recursive: true })).toEqual(['a', 'a/theirs'])
  })

  test('neither evicts nor cleans an entry that a live process has pinned', async () => {
    vi.stubEnv('SCHISM_SNAPSHOTS_SIZE', '1KB')
    pinCacheEntry('a')
    const pinned = await ensureCacheEntry('a', waiting, fill)
    utimesSync(pinned, 1, 1)
    const other = await ensureCacheEntry('b', waiting, fill)
    expect(cleanMachineCache()).toEqual([other])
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
    vi.stubEnv('SCHISM_SNAPSHOTS_SIZE', '100KB')
    utimesSync(await ensureCacheEntry('a', waiting, fill), 2, 2)
    utimesSync(await ensureCacheEntry('b', waiting, fill), 1, 1)
    await ensureCacheEntry('c', waiting, fill)
    expect(readdirSync(locateMachineCache())).toEqual(['a', 'c'])
  })
})
