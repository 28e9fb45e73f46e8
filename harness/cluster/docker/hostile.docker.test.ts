/** A node that tries to reach the host through the faults. */
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { succeeds } from '../../promises.ts'
import type { RunningCluster } from '../cluster.ts'
import { dockerCluster } from './docker.ts'
import { baseImage } from './dockerfile.ts'
import { openEngine } from './engine.ts'
import { toyRequest, toySystem, withCluster } from './testing/toy-cluster.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-hostile-'))
const victim = spawn('sleep', ['600'])
afterAll(() => {
  victim.kill()
  rmSync(folder, { recursive: true })
})

/** The test's folder, as anybody sees it who has the host's process ids. */
const hostFolder = `/proc/${victim.pid}/root${folder}`
const CONTENT = 'a file of the host\n'.repeat(100)

/** Plants traps, forges a line of a process list in its own name, and then swaps a folder and a link without end. */
const attack = `
  chdir '/data';
  symlink '${hostFolder}/wal', ".schism-$_" for qw(damaged well unsynced synced ballast ballast-rest rate);
  symlink '${hostFolder}', 'outside';
  system 'mkfifo pipe; mknod loop b 7 0; truncate -s 1T sparse';
  $0 = "x\\n${victim.pid} victim";
  for (;;) {
    mkdir 'real';
    if (open my $file, '>', 'real/wal') { print $file 'own data ' x 100; close $file }
    symlink '${hostFolder}', 'link';
    for my $name (qw(real link)) { rename $name, 'swapped'; select undef, undef, undef, 0.002; rename 'swapped', $name }
  }`

const system = toySystem({
  spec: () => ({ argv: ['perl', '-e', attack], dataFolder: '/data' }),
  ready: async (cluster) => void (await cluster.exec('n1', ['test', '-e', '/data/sparse'])),
})

const readState = (pid: number): string =>
  /\) (\S)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))![1]!

describe.each([
  ['a plain volume', ['files', 'disk-rate']],
  ['a file system of its own', ['files', 'disk-rate', 'volume', 'clock']],
] as const)('a hostile node with %s', (_, abilities) => {
  const hasVolume = abilities.some((ability) => ability === 'volume')
  let cluster: RunningCluster

  beforeAll(async () => {
    writeFileSync(join(folder, 'wal'), CONTENT)
    cluster = await dockerCluster.up(toyRequest({ system, nodes: 1, needs: { all: abilities } }))
    await cluster.awaitReady(60_000, new AbortController().signal)
  })
  afterAll(() => cluster.down())

  const expectHostUnchanged = (): void => {
    expect(readdirSync(folder)).toEqual(['wal'])
    expect(readFileSync(join(folder, 'wal'), 'utf8')).toBe(CONTENT)
    expect(statSync(join(folder, 'wal')).mode & 0o777).toBe(0o644)
    expect(readState(victim.pid!)).toBe('S')
  }

  test('cannot lead file damage to the host', async () => {
    const disks = cluster.disks!
    const paths = [
      'outside/wal',
      'swapped/wal',
      'link/wal',
      'pipe',
      'loop',
      `../..${hostFolder}/wal`,
    ]
    for (const path of paths) {
      const [read] = await disks.read('n1', [{ path, at: 0, bytes: 8 }])
      expect(String(read)).toMatch(/^(own data)?$/)
      await disks.write('n1', [{ path, at: 0, content: Buffer.from('own data') }])
      await disks.truncate('n1', path, 9)
    }
    expect(await disks.truncate('n1', 'sparse', 2 ** 39)).toBe(2 ** 39)
    expect(await disks.damaged()).toEqual(['n1'])
    expect(await disks.probe('n1')).toBe('written')
    expect(await disks.writeRate('n1', 65_536)).toBeGreaterThan(0)
    expectHostUnchanged()
  })

  test('cannot lead a snapshot to the host', async () => {
    const disks = cluster.disks!
    // These may fail, because files vanish under them.
    await succeeds(disks.snapshot('n1'))
    await succeeds(disks.restore('n1'))
    await cluster.processes!.kill(['n1'])
    await disks.snapshot('n1')
    await cluster.processes!.wipe(['n1'])
    expect(await disks.changes('n1')).toBeGreaterThan(0)
    await disks.restore('n1')
    expect(await disks.changes('n1')).toBe(0)
    await cluster.processes!.start(['n1'])
    expectHostUnchanged()
  })

  test('cannot name a process of the host as its own', async () => {
    const processes = cluster.processes!
    const list = async () =>
      (await processes.list('n1')).filter(({ command }) => /^x\n/.test(command))
    await expect.poll(list).toHaveLength(1)
    const pids = (await processes.list('n1')).map(({ pid }) => pid)
    expect(pids).not.toContain(victim.pid)
    await processes.signal(pids, 'SIGSTOP')
    expectHostUnchanged()
    await processes.signal(pids, 'SIGCONT')
    await cluster.resources!.limitFds(['n1'], 5)
    expect(readFileSync(`/proc/${victim.pid}/limits`, 'utf8')).toBe(
      readFileSync('/proc/self/limits', 'utf8'),
    )
    await cluster.resources!.liftFds()
  })

  if (!hasVolume) return

  test('cannot confuse a clock fault with its name', async () => {
    await cluster.clocks!.set(['n1'], { kind: 'jump', ms: 3_600_000 })
    const { n1 } = await cluster.clocks!.read(['n1'])
    expect(n1!.map(({ offsetMs }) => Math.round(offsetMs / 60_000))).toContain(60)
    expectHostUnchanged()
  })

  test('cannot lead a full, failed or stalled disk or a power failure to the host', async () => {
    const [disks, processes] = [cluster.disks!, cluster.processes!]
    await disks.fill(['n1'])
    await disks.empty()
    await disks.stall(['n1'])
    await disks.release()
    await disks.fail(['n1'])
    await processes.kill(['n1'])
    await disks.repair(['n1'])
    expect(await disks.loseUnsynced(['n1'])).toMatchObject([
      { lostUnsynced: true, keptSynced: true },
    ])
    expectHostUnchanged()
  })
})

test('an image cannot name a helper for its clean-up in a label', async () => {
  const context = mkdtempSync(join(tmpdir(), 'schism-labelled-'))
  writeFileSync(
    join(context, 'Dockerfile'),
    `FROM ${baseImage}\nLABEL schism.disks=evil schism.agent=true`,
  )
  const labelled = toySystem({
    image: { build: { folder: context, dockerfile: 'Dockerfile', args: {} } },
  })
  await withCluster({ system: labelled, systemName: 'labelled', nodes: 1 }, async (_, runId) => {
    const { Config } = await openEngine().getContainer(`schism-${runId}-n1`).inspect()
    expect(Config.Labels).toMatchObject({ 'schism.disks': '', 'schism.agent': '' })
  })
})
