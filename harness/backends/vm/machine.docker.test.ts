/**
 * Replays a stored finding and follows docs/guides/replay.md in a real VM, from an empty cache. Both tests use the same snapshot.
 * @module-tag nightly
 */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { getPriority, setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { execa } from 'execa'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { MAX_DELAY_US } from '../../../results/machine.ts'
import { readGuide, runGuideStep } from '../../testing/guide.ts'
import { cleanMachineCache, locateMachineCache } from '../lockstep/servers/cache.ts'

const root = join(import.meta.dirname, '../../..')
const folder = mkdtempSync(join(tmpdir(), 'schism-replay-'))
process.env.XDG_CACHE_HOME = join(folder, 'cache')
beforeAll(() => {
  // A busy host does not affect the VM, but the VM's load would disturb tests in containers.
  // .ci/run starts these tests earlier, so that they end before most of those begin.
  if (process.env.CI === undefined) setPriority(Math.max(5, getPriority()))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/**
 * A Perl script that keeps signalling QEMU, and prints how many signals it sent. It first waits until QEMU blocks SIGALRM
 * (bit 13 of its mask), because an earlier signal would kill QEMU.
 */
const SIGNAL_UNTIL_END = `
  my $qemu = shift;
  while (open my $status, '<', "/proc/$qemu/status") { last if grep { /^SigBlk:.*(....)$/ && hex($1) & 1 << 13 } <$status> }
  my $sent = 0;
  $sent++, select undef, undef, undef, 2e-5 while kill ALRM => $qemu;
  print $sent`

/** Makes a new snapshot and replays a finding while signals constantly wake QEMU's main loop, to imitate a busy host. */
const replayUnderSignals = async (finding: string): Promise<string> => {
  for (const entry of readdirSync(locateMachineCache()))
    if (/^(booted|snapshot)-/.test(entry))
      rmSync(join(locateMachineCache(), entry), { recursive: true })
  const replaying = execa('node_modules/.bin/schism', ['replay', finding], {
    cwd: folder,
    reject: false,
    env: { NO_COLOR: '1' },
  })
  const signalled = new Set<string>()
  while (replaying.exitCode === null && replaying.signalCode === null) {
    await setTimeout(100)
    const found = await execa('pgrep', ['-P', `${replaying.pid}`, '-f', 'icount'], {
      reject: false,
    })
    if (found.failed) continue
    const { stdout: sent } = await execa('perl', ['-e', SIGNAL_UNTIL_END, found.stdout])
    if (Number(sent) > 100) signalled.add(found.stdout)
  }
  // One QEMU process each for the boot, the start of the cluster, and the run.
  expect(signalled.size).toBe(3)
  return (await replaying).stdout
}

test('two replays of a stored finding share a new snapshot, and give the same history', async () => {
  const words = [
    'replay',
    'examples/etcd-stale-read',
    '--runs',
    '2',
    '--store',
    join(folder, 'example'),
  ]
  const { exitCode, all } = await execa('node', ['bin/schism.mjs', ...words], {
    cwd: root,
    reject: false,
    all: true,
    env: { NO_COLOR: '1' },
  })
  expect(exitCode, all).toBe(1)
  expect(all).toMatch(/^found +stale-read/m)
  expect(all).not.toContain('replays differ')
  // The replays must match the recorded history, unless schism or Debian's packages have changed since the recording.
  expect(all).toMatch(/^2 of 2 replays gave the recorded|these inputs have changed/m)
}, 2_400_000)

test('the commands in the replay guide find a violation, and its finding replays exactly', {
  timeout: 2_400_000,
}, async () => {
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  symlinkSync(join(root, 'bin/schism.mjs'), join(folder, 'node_modules/.bin/schism'))
  const { steps } = readGuide('guides/replay.md')[0]!
  expect(steps).toHaveLength(5)
  for (const step of steps) await runGuideStep(step, folder)

  const finding = join(folder, 'findings/etcd', readdirSync(join(folder, 'findings/etcd'))[0]!)
  const replay = realpathSync(join(folder, 'results/runs/latest'))
  const read = (...path: string[]): string => readFileSync(join(...path), 'utf8')
  expect(read(replay, 'history.jsonl')).toBe(read(finding, 'history.jsonl'))
  expect(read(replay, 'report.html')).toMatch(/npx schism replay \S+ --stop-at event:\d+/)
  expect(JSON.parse(read(finding, 'plan.json')).machine.disturbance.nodes).toHaveLength(3)

  expect(await replayUnderSignals(finding)).toContain('1 of 1 replays gave the recorded history')

  // A disturbance with longer delays than the fault's own must not falsify the fault's evidence.
  const plan = JSON.parse(read(finding, 'plan.json'))
  for (const node of plan.machine.disturbance.nodes) node.delayUs = MAX_DELAY_US
  plan.schedule = {
    episodes: [
      {
        at: 0.1,
        for: 0.5,
        fault: 'slow',
        plan: { links: [{ from: 'n1', to: 'n2' }], ms: 20, jitterMs: 0, distribution: 'uniform' },
      },
    ],
    calls: plan.schedule.calls.slice(0, 1),
  }
  writeFileSync(join(folder, 'slow.json'), JSON.stringify(plan))
  const slow = await execa('node_modules/.bin/schism', ['test', 'etcd', '--plan', 'slow.json'], {
    cwd: folder,
    reject: false,
  })
  expect(slow.stdout).toContain('1 of 1 fault installed (slow)')

  expect(cleanMachineCache().filter((path) => path.includes('snapshot-'))).toHaveLength(1)
  expect(readdirSync(locateMachineCache())).toEqual([])
})
