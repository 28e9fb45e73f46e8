/** The files of a machine. No job runs: the tests look at the machine's root folder from outside. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { release, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { NodeSpec } from '../../../plugin/container.ts'
import { Scheduler } from '../../shared/simulated/scheduler.ts'
import { ensureSupervisor } from '../build.ts'
import { Supervisor } from '../supervisor.ts'
import { createMachine, type MachinePlan } from './machine.ts'

const createFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-machine-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** The image has only the file /old/file, and declares the volume /data. A second machine mounts the volume `shared`. */
const startMachine = async (spec: Omit<NodeSpec, 'argv'>, executable?: string) => {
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
  } as unknown as MachinePlan
  const volumes = [{ name: 'shared', to: '/shared' }]
  const other = { ...plan, spec: { argv: [], settings: { volumes } } }
  const machine = createMachine(supervisor, plan, [plan, other])
  const flushCommands = () => clock.run(supervisor.ask('list_processes', { job: 0 }))
  await flushCommands()
  return {
    machine,
    supervisor,
    flushCommands,
    root: supervisor.toHostPath('/schism/machines/0/root'),
  }
}

test('relative paths start at the root of the machine, and never change the host', async () => {
  const host = createFolder()
  const relative = (name: string): string => join(host, name).slice(1)
  const { root } = await startMachine({
    files: { [relative('file')]: 'text' },
    dataFolder: relative('data'),
    settings: { workingFolder: relative('work') },
  })
  expect(readdirSync(host)).toEqual([])
  expect(readdirSync(join(root, host)).toSorted()).toEqual(['data', 'file', 'work'])
})

test('a mount inside another one is visible, also after the outer folder was emptied', async () => {
  const from = join(createFolder(), 'secret')
  writeFileSync(from, 'text')
  const { machine, flushCommands, root } = await startMachine({
    settings: { binds: [{ from, to: '/run/secrets/key' }], memoryFolders: { '/run': '' } },
  })
  expect(readFileSync(join(root, 'run/secrets/key'), 'utf8')).toBe('text')
  machine.boot()
  expect(existsSync(join(root, 'run/secrets/key'))).toBe(false)
  await flushCommands()
  expect(readFileSync(join(root, 'run/secrets/key'), 'utf8')).toBe('text')
})

test('/dev/shm is empty at each start', async () => {
  const { machine, root } = await startMachine({})
  writeFileSync(join(root, 'dev/shm/segment'), '')
  machine.boot()
  expect(readdirSync(join(root, 'dev/shm'))).toEqual([])
})

test.each([
  [{ volumes: [{ name: 'shared', to: '/data/' }] }, 'it has no data folder'],
  [{ memoryFolders: { '/data': '' } }, 'it has no data folder'],
  [{ volumes: [{ name: 'shared', to: '/data/db' }] }, '/data/db is a shared volume or a tmpfs'],
  [{ memoryFolders: { '/data/db': '' } }, '/data/db is a shared volume or a tmpfs'],
])('disk faults are refused if the mount %j hides data', async (settings, message) => {
  const { machine } = await startMachine({ settings })
  expect(() => machine.locateDisk()).toThrow(message)
})

test('disk faults are refused if a tmpfs covers the data folder that the system names', async () => {
  const { machine } = await startMachine({
    dataFolder: '/db',
    settings: { memoryFolders: { '/db': '' } },
  })
  expect(() => machine.locateDisk()).toThrow('/db is a shared volume or a tmpfs')
})

test("disk faults act on the image's volume if no shared volume or tmpfs is in it", async () => {
  const volumes = [
    { name: 'own', to: '/data/wal' },
    { name: 'shared', to: '/database' },
  ]
  const { machine } = await startMachine({ settings: { volumes } })
  expect(machine.locateDisk()).toBe('/schism/machines/0/root/data')
})

const hasUserAttributesInMemory = release().localeCompare('6.6', 'en', { numeric: true }) >= 0

test.runIf(hasUserAttributesInMemory)(
  'a folder of the image can be replaced without the rights of root',
  async () => {
    const executable = join(createFolder(), 'start')
    const script = `#!/bin/sh\nexec unshare --map-root-user ${await ensureSupervisor()} "$@"\n`
    writeFileSync(executable, script, { mode: 0o755 })
    const { root } = await startMachine({}, executable)
    rmSync(join(root, 'old'), { recursive: true })
    mkdirSync(join(root, 'old'))
    expect(readdirSync(join(root, 'old'))).toEqual([])
  },
)

test('a stopped node shows only its data folder, so that a copy does not include /proc', async () => {
  const { machine, supervisor } = await startMachine({ dataFolder: '/old' })
  expect(readdirSync(supervisor.toHostPath(machine.job.owner!.folder))).toEqual(['file'])
})
