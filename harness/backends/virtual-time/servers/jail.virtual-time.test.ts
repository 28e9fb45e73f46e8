/** The files of a jail. No process tree runs: the tests look at the jail's root folder from outside. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { release, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { NodeSpec } from '../../../plugin/container.ts'
import { Scheduler } from '../../shared/simulated/scheduler.ts'
import { ensureSupervisor } from '../build.ts'
import { Supervisor } from '../supervisor.ts'
import { createJail, type JailPlan } from './jail.ts'

const createFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-jail-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** The image has only the file /old/file, and declares the volume /data. A second jail mounts the volume `shared`. */
const startJail = async (spec: Omit<NodeSpec, 'argv'>, executable?: string) => {
  const folder = createFolder()
  mkdirSync(join(folder, 'old'))
  writeFileSync(join(folder, 'old/file'), '')
  const clock = new Scheduler()
  const options = { executable: executable ?? (await ensureSupervisor()), seed: 1 }
  const supervisor = await Supervisor.start(clock, options)
  onTestFinished(async () => void (await supervisor.close()))
  const plan = {
    peer: { name: 'n1', address: '10.0.0.1' },
    spec: { argv: [], ...spec },
    files: Object.entries(spec.files ?? {}),
    image: { folder, settings: { Volumes: { '/data': {} } } },
  } as unknown as JailPlan
  const volumes = [{ name: 'shared', to: '/shared' }]
  const other = { ...plan, spec: { argv: [], settings: { volumes } } }
  const jail = createJail(supervisor, plan, [plan, other])
  const flushCommands = () => clock.run(supervisor.ask('list_processes', { tree: 0 }))
  await flushCommands()
  return {
    jail,
    supervisor,
    flushCommands,
    root: supervisor.toHostPath('/schism/jails/0/root'),
  }
}

test('relative paths start at the root of the jail, and never change the host', async () => {
  const host = createFolder()
  const relative = (name: string): string => join(host, name).slice(1)
  const { root } = await startJail({
    files: { [relative('file')]: 'text' },
    dataFolder: relative('data'),
    settings: { workingFolder: relative('work') },
  })
  expect(readdirSync(host)).toEqual([])
  expect(readdirSync(join(root, host)).toSorted()).toEqual(['data', 'file', 'work'])
})

test("the name of a volume does not choose the volume's folder", async () => {
  const host = createFolder()
  writeFileSync(join(host, 'marker'), '')
  const volumes = [{ name: `../../..${host}`, to: '/shared' }]
  const { root } = await startJail({ settings: { volumes } })
  expect(readdirSync(join(root, 'shared'))).toEqual([])
})

test('a mount inside another one is visible, also after the outer folder was emptied', async () => {
  const from = join(createFolder(), 'secret')
  writeFileSync(from, 'text')
  const { jail, flushCommands, root } = await startJail({
    settings: { binds: [{ from, to: '/run/secrets/key' }], memoryFolders: { '/run': '' } },
  })
  expect(readFileSync(join(root, 'run/secrets/key'), 'utf8')).toBe('text')
  jail.boot()
  expect(existsSync(join(root, 'run/secrets/key'))).toBe(false)
  await flushCommands()
  expect(readFileSync(join(root, 'run/secrets/key'), 'utf8')).toBe('text')
})

test('/dev/shm is empty at each start', async () => {
  const { jail, root } = await startJail({})
  writeFileSync(join(root, 'dev/shm/segment'), '')
  jail.boot()
  expect(readdirSync(join(root, 'dev/shm'))).toEqual([])
})

test.each([
  [{ volumes: [{ name: 'shared', to: '/data/' }] }, 'it has no data folder'],
  [{ memoryFolders: { '/data': '' } }, 'it has no data folder'],
  [{ volumes: [{ name: 'shared', to: '/data/db' }] }, '/data/db is a shared volume or a tmpfs'],
  [{ memoryFolders: { '/data/db': '' } }, '/data/db is a shared volume or a tmpfs'],
])('disk faults are refused if the mount %j hides data', async (settings, message) => {
  const { jail } = await startJail({ settings })
  expect(() => jail.locateDisk()).toThrow(message)
})

test('disk faults are refused if a tmpfs covers the data folder that the system names', async () => {
  const { jail } = await startJail({
    dataFolder: '/db',
    settings: { memoryFolders: { '/db': '' } },
  })
  expect(() => jail.locateDisk()).toThrow('/db is a shared volume or a tmpfs')
})

test("disk faults act on the image's volume if no shared volume or tmpfs is in it", async () => {
  const volumes = [
    { name: 'own', to: '/data/wal' },
    { name: 'shared', to: '/database' },
  ]
  const { jail } = await startJail({ settings: { volumes } })
  expect(jail.locateDisk()).toBe('/data')
})

const hasUserAttributesInMemory = release().localeCompare('6.6', 'en', { numeric: true }) >= 0

test.runIf(hasUserAttributesInMemory)('a folder of the image can be replaced without the rights of root', async () => {
  const executable = join(createFolder(), 'start')
  const script = `#!/bin/sh\nexec unshare --map-root-user ${await ensureSupervisor()} "$@"\n`
  writeFileSync(executable, script, { mode: 0o755 })
  const { root } = await startJail({}, executable)
  rmSync(join(root, 'old'), { recursive: true })
  mkdirSync(join(root, 'old'))
  expect(readdirSync(join(root, 'old'))).toEqual([])
})

test('a stopped node shows only its data folder, so that a copy does not include /proc', async () => {
  const { jail, supervisor } = await startJail({ dataFolder: '/old' })
  expect(readdirSync(supervisor.toHostPath(jail.tree.owner!.folder))).toEqual(['file'])
})
