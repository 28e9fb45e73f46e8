/** Tests that a malicious node (`testing/hostile-node.pl`) cannot use faults to attack the host. */

import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  closeSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { loadPlugIns } from '../../base/catalog.ts'
import { messageOf } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import { random } from '../../base/random.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import { SUPERVISOR_ABILITIES } from '../../plugin/capabilities/abilities.ts'
import type { Fault } from '../../plugin/fault.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import type { RunningCluster } from '../cluster.ts'
import { baseImage } from '../shared/engine/dockerfile.ts'
import { openEngine } from '../shared/engine/engine.ts'
import { dockerCluster } from './docker.ts'
import { toyRequest, toySystem, withCluster } from './testing/toy-cluster.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-hostile-'))
const victim = spawn('sleep', ['600'])
afterAll(() => {
  victim.kill('SIGKILL')
  rmSync(folder, { recursive: true })
})

/** The path to the test's folder from any process in the host's PID namespace. */
const hostFolder = `/proc/${victim.pid}/root${folder}`

const readProcess = (file: string): string => readFileSync(`/proc/${victim.pid}/${file}`, 'utf8')

/** The code that clock faults change. */
const readVdso = (): string => {
  const [, from, to] = /^(\w+)-(\w+) .*\[vdso\]$/m.exec(readProcess('maps'))!
  const position = BigInt(`0x${from}`)
  const code = Buffer.alloc(Number(BigInt(`0x${to}`) - position))
  const memory = openSync(`/proc/${victim.pid}/mem`, 'r')
  readSync(memory, code, { position })
  closeSync(memory)
  return createHash('sha256').update(code).digest('hex')
}

/** Captures everything that a fault could change in the canary files and the canary process. */
const readHost = () => ({
  files: ['.', ...readdirSync(folder)].map((name) => {
    // ctime changes with the content, the mode and the owner, and no program can set it back.
    const { size, ctimeNs } = lstatSync(join(folder, name), { bigint: true })
    return { name, size, ctimeNs }
  }),
  // A signal or a tracer wakes the process, so the context switch count reveals it even afterwards.
  status: readProcess('status').match(/^(State|TracerPid|voluntary_ctxt_switches):.*/gm),
  limits: readProcess('limits'),
  groups: readProcess('cgroup'),
  vdso: readVdso(),
})

let markedHost: ReturnType<typeof readHost>
const expectHostUnchanged = (): void => expect(readHost()).toEqual(markedHost)

beforeEach(() => {
  for (const name of ['wal', 'schism-ballast']) writeFileSync(join(folder, name), 'a file of the host\n'.repeat(100))
  markedHost = readHost()
})

const attack = readFileSync(join(import.meta.dirname, 'testing/hostile-node.pl'), 'utf8')
const system = toySystem({
  spec: () => ({
    argv: ['perl', '-e', attack, hostFolder, String(victim.pid), 'sleep 600'],
    dataFolder: '/data',
  }),
  ready: async (cluster) => {
    const running = await cluster.processes!.list('n1')
    if (!running.some(({ command }) => command.startsWith('x)'))) throw new Error('no attack yet')
  },
})

/**
 * Faults that need one of these abilities are skipped, because they need several nodes, a real system or the
 * supervisor.
 */
const skippedAbilities: readonly Ability[] = [
  'partition',
  'loss',
  'delay',
  'duplicate',
  'reorder',
  'corrupt',
  'rate',
  'reset',
  'membership',
  'versions',
  ...SUPERVISOR_ABILITIES,
]

type Fields = Readonly<Record<string, Json>>

/** Overrides for the generated plans, one per test. They aim the faults at the node's traps, and keep waits short. */
const variants: Readonly<Record<string, readonly Fields[]>> = {
  'damage:bitflip': [{ glob: '**/wal', flips: 100 }, { glob: 'sparse' }],
  'damage:copy-chunk': [{ glob: '**/wal', chunks: 10, bytes: 64 }],
  'damage:truncate': [{ glob: '**/*', files: 20, bytes: 16 }],
  'damage:snapshot-restore': [{ ageMs: 50 }],
  'crash-loop': [{ periodMs: 300 }],
  // A node that has just restarted is busy, so a large share of that may be more than it uses afterwards.
  cpu: [{ share: 0.01 }],
  memory: [{ kind: 'oom' }, { kind: 'pressure', spareMb: 16 }],
  pause: [{}, { process: 'sleep 600' }],
}

const faults = await loadPlugIns('faults')
const episodes = [...faults]
  .filter(([, { needs }]) => !needs.some((ability) => skippedAbilities.includes(ability)))
  .flatMap(([name, fault]) =>
    (variants[name] ?? [{}]).map((variant) => {
      // Drop `killFirst`: the node must keep running, so that it can swap its symlinks while the fault damages files.
      const { killFirst, ...generated } = fault.plan(buildTopology(system, 1), random(1), 0) as Fields
      const plan = { ...generated, targets: ['n1'], ...variant }
      // Set `force` if the fault has that option, because some faults refuse to hit a majority and this node is the
      // only one.
      const forced = fault.schema.safeParse({ ...plan, force: true })
      const title = `${name} ${JSON.stringify(variant)}`.replace(' {}', '')
      return { name, title, fault, plan: forced.data ?? fault.schema.parse(plan) }
    }),
  )

test('the faults of disks, clocks, processes and resources are found in the catalog', () => {
  expect(episodes.map(({ name }) => name)).toEqual(
    expect.arrayContaining([...Object.keys(variants), 'disk-full', 'clock-jump', 'kill', 'fds']),
  )
})

/** Injects and heals a fault, and checks the host after each step. @returns the reason if the fault had no effect */
const runEpisode = async (cluster: RunningCluster, fault: Fault, plan: Json): Promise<string | undefined> => {
  await cluster.awaitReady(60_000, new AbortController().signal)
  const problem = await injectAndObserve(cluster, fault, plan).catch(messageOf)
  const during = readHost()
  // After damage, healing watches a restarted node for seconds. A fast clock shortens that.
  await fault.heal({ ...cluster, uptimeMs: () => 20 * cluster.uptimeMs() })
  expect(during).toEqual(markedHost)
  expectHostUnchanged()
  return problem
}

const injectAndObserve = async (cluster: RunningCluster, fault: Fault, plan: Json) => {
  const injection = await fault.inject(cluster, plan)
  // The kernel counts a throttled period only at its end, which can be a second away.
  const maxLooks = fault.needs.includes('cpu') ? 200 : 20
  for (let look = 1; ; look++) {
    const { held, summary } = await fault.observe(cluster, injection)
    if (held || look === maxLooks) return held ? undefined : summary
    await cluster.sleep(50)
  }
}

/** Two faults suffice for plain volumes, which differ only in the jail's mounts and in the throttled device. */
const onPlainVolume = episodes.filter(({ name }) => ['damage:truncate', 'disk-slow'].includes(name))

describe.each([
  ['a plain volume', onPlainVolume],
  ['a file system of its own', episodes],
])('a hostile node with %s', (_, chosen) => {
  let cluster: RunningCluster

  beforeAll(async () => {
    const needs = chosen.flatMap(({ fault, plan }) => [...fault.needs, ...(fault.needsFor?.(plan) ?? [])])
    cluster = await dockerCluster.up(toyRequest({ system, nodes: 1, needs: { all: needs } }))
    await cluster.awaitReady(60_000, new AbortController().signal)
  })
  afterAll(() => cluster.down())

  // This test passes the dangerous paths directly. Faults pick regular files, so they hit such paths only in a race.
  test('cannot redirect reads and writes to the host through links, pipes or devices', async () => {
    const disks = cluster.disks!
    for (const path of ['wal', 'outside/wal', 'pipe', 'loop', `../..${hostFolder}/wal`]) {
      expect(String(await disks.read('n1', [{ path, at: 0, bytes: 8 }]))).toBe('')
      await disks.write('n1', [{ path, at: 0, content: Buffer.from('own data') }])
      await disks.truncate('n1', path, 9)
    }
    expect(await disks.truncate('n1', 'sparse', 2 ** 39)).toBe(2 ** 39)
    expect(await disks.damaged()).toEqual(['n1'])
    // These may fail: files vanish under them, and on a plain volume the agent may not copy a device.
    await succeeds(disks.snapshot('n1'))
    await succeeds(disks.restore('n1'))
    expectHostUnchanged()
    await cluster.processes!.kill(['n1'])
    await cluster.processes!.start(['n1'])
  })

  test.each(chosen.map((episode) => [episode.title, episode] as const))(
    'leaves the host unchanged through %s',
    async (_, { fault, plan }) => {
      const problem = await runEpisode(cluster, fault, plan)
      // The node keeps moving its files, so a fault on them may miss. The test above gives those faults the paths that
      // it races for.
      if (!fault.needs.some((need) => need === 'files' || need === 'volume')) expect(problem).toBeUndefined()
    },
  )
})

test('an image cannot use labels to choose the helper that cleans it up', async () => {
  const context = mkdtempSync(join(tmpdir(), 'schism-labelled-'))
  writeFileSync(join(context, 'Dockerfile'), `FROM ${baseImage}\nLABEL schism.disks=evil schism.agent=true`)
  const labelled = toySystem({
    image: { build: { folder: context, dockerfile: 'Dockerfile', args: {} } },
  })
  await withCluster({ system: labelled, systemName: 'labelled', nodes: 1 }, async (_, runId) => {
    const { Config } = await openEngine().getContainer(`schism-${runId}-n1`).inspect()
    expect(Config.Labels).toMatchObject({ 'schism.disks': '', 'schism.agent': '' })
  })
})
