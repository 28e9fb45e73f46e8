/** Tests `schism/cluster` as users install it: the built package, imported from a separate project. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { RELAY_NAME } from '../../backends/docker/tunnel/tunnel.ts'
import { baseImage } from '../../backends/shared/engine/dockerfile.ts'
import { openEngine } from '../../backends/shared/engine/engine.ts'
import { labelKeys } from '../../backends/shared/engine/labels.ts'
import { succeeds } from '../../base/promises.ts'
import { readGuideSection } from '../../testing/guide.ts'
import type { TestCluster } from './index.ts'

const root = join(import.meta.dirname, '../../..')
const folder = mkdtempSync(join(tmpdir(), 'schism-library-'))
const engine = openEngine()

const built = join(root, 'dist/packed/harness/library/cluster/index.js')
const { attachContainers, startCluster, FaultWithoutEffect, NotReady, UsageError } = (await import(
  built
)) as typeof import('./index.ts')

beforeAll(() => {
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(root, join(folder, 'node_modules/schism'))
  symlinkSync(join(root, 'node_modules/ioredis'), join(folder, 'node_modules/ioredis'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

/** Runs a script in the test project. schism labels every Docker object that it creates for the script with `job`. */
const run = (file: string, job: string) =>
  execa('node', [file], {
    cwd: folder,
    env: { SCHISM_JOB: job },
    reject: false,
    all: true,
  })

const countCreated = async (job: string): Promise<number> => {
  const filters = JSON.stringify({ label: [`${labelKeys.job}=${job}`] })
  const containers = await engine.listContainers({ all: true, filters })
  const networks = await engine.listNetworks({ filters })
  const { Volumes } = await engine.listVolumes({ filters })
  return containers.length + networks.length + (Volumes ?? []).length
}

/** A server that starts listening after a delay, so that a test fails if schism does not wait for it. */
const server = [
  'perl',
  '-MIO::Socket',
  '-e',
  'syswrite STDOUT, "up\\n"; select undef, undef, undef, 0.3; ' +
    'for (IO::Socket::INET->new(LocalPort => 8080, Listen => 9, ReuseAddr => 1)) { accept(C, $_) and close C until -e "/crash"; exit 3 }',
]

const composeFile = JSON.stringify({
  services: {
    web: {
      image: baseImage,
      command: server.map((word) => word.replaceAll('$', '$$$$')),
      expose: [8080],
      depends_on: ['db'],
    },
    worker: { image: baseImage, command: ['sleep', 'infinity'] },
    db: { image: baseImage, command: ['sleep', 'infinity'] },
  },
})

/** Whether this process can connect to the node. */
const connects = async (cluster: TestCluster, node: string): Promise<boolean> => {
  const socket = connect(cluster.endpoint(node, 8080))
  const connected = once(socket, 'connect', { signal: AbortSignal.timeout(500) })
  return succeeds(connected.finally(() => socket.destroy()))
}

test('the example in the docs shows that a Redis failover loses a write', async () => {
  const { file, text } = readGuideSection('guides/library.md', 'Clusters and faults')[0]!
  expect(text.trim().split('\n').length).toBeLessThanOrEqual(30)
  const job = `example-${process.pid}`
  const result = await run(write(file!, text), job)
  expect(result.exitCode, result.all).toBe(0)
  expect(result.stdout).toMatch(/pass 1/)
  expect(await countCreated(job)).toBe(0)
})

describe('a cluster from a compose file, through the tunnel', () => {
  const interrupt = new AbortController()
  let cluster: TestCluster
  beforeAll(async () => {
    const compose = pathToFileURL(write('compose.yaml', composeFile))
    vi.stubEnv('SCHISM_TUNNEL', 'always')
    cluster = await startCluster({ compose, services: ['w*'] }, { signal: interrupt.signal })
    vi.unstubAllEnvs()
  })
  afterAll(() => cluster?.stop())

  test('is ready after startup, and exposes its nodes, helpers, ports and logs', async () => {
    expect(cluster.nodes).toMatchObject([{ name: 'web', ports: [8080] }, { name: 'worker' }])
    expect(cluster.helpers).toMatchObject([{ name: 'db', role: 'helper', ports: [] }])
    expect(await cluster.exec('db', ['hostname'])).toBe('db\n')
    expect(cluster.endpoints('web')).toEqual([{ host: cluster.nodes[0]!.host, port: 8080 }])
    expect(await cluster.logs('web')).toBe('up\n')
    expect(() => cluster.endpoint('wep')).toThrow('unknown node "wep"; nodes: web, worker, db')
  })

  test('rejects invalid plans, unprepared faults, and a fault that is already active', async () => {
    const targets = ['web']
    // @ts-expect-error the plan lacks a field
    await expect(cluster.inject('clock-jump', { targets })).rejects.toThrow('clock-jump.plan.ms: ')
    // @ts-expect-error there is no such fault
    await expect(cluster.inject('kil', { targets })).rejects.toBeInstanceOf(UsageError)
    await expect(cluster.inject('disk-full', { targets })).rejects.toThrow("faults: ['disk-full']")
    {
      await using _ = await cluster.inject('partition', { shape: 'clients', targets })
      expect(await connects(cluster, 'web')).toBe(false)
      const again = cluster.inject('partition', { shape: 'clients', targets })
      await expect(again).rejects.toThrow('already active')
    }
    await expect.poll(() => connects(cluster, 'web')).toBe(true)
  })

  test('throws if a fault fails or has no effect', async () => {
    const failing = cluster.inject('pause', { targets: ['web'], process: 'java' })
    await expect(failing).rejects.toThrow('fault pause had no effect: no process of web matches')
    const idle = cluster.inject('partition', { shape: 'halves', left: ['web'], right: ['web'] })
    await expect(idle).rejects.toBeInstanceOf(FaultWithoutEffect)
  })

  test('refuses connections to a killed node, and lists crashes but not kills in exits()', async () => {
    const addresses = [cluster.endpoint('web'), await cluster.forward('web')]
    expect(addresses[1]!.host).toBe('127.0.0.1')
    await cluster.inject('kill', { targets: 'all' })
    for (const address of addresses)
      await expect(once(connect(address), 'connect')).rejects.toThrow('connect ECONNREFUSED')
    await cluster.heal()
    await cluster.ready()
    expect(await cluster.exits()).toEqual([])
    await cluster.exec('web', ['touch', '/crash'])
    const exits = () => connects(cluster, 'web').then(() => cluster.exits())
    await expect.poll(exits).toMatchObject([{ node: 'web', exitCode: 3 }])
    await expect(cluster.ready()).rejects.toBeInstanceOf(NotReady)
  })

  test('rejects pending calls when its signal aborts', async () => {
    const waiting = cluster.exec('db', ['sleep', '600'])
    interrupt.abort(new Error('enough'))
    await expect(waiting).rejects.toThrow('enough')
  })
})

test('a process that is killed or never calls stop() leaves no containers behind, and attached containers are healed', async () => {
  const container = await engine.createContainer({
    Image: baseImage,
    Cmd: server,
    ExposedPorts: { '8080/tcp': {} },
  })
  onTestFinished(async () => void (await container.remove({ force: true })))
  await container.start()
  const killed = `
    import { attachContainers } from 'schism/cluster'
    const cluster = await attachContainers({ web: { getId: () => '${container.id}' } })
    await cluster.inject('partition', { shape: 'clients', targets: 'all' })
    await cluster.inject('pause', { targets: 'all' })
    process.kill(process.pid, 'SIGKILL')`
  const forgetful = `
    import { startCluster } from 'schism/cluster'
    await startCluster({ compose: '${write('forgotten.yaml', composeFile)}', services: ['db'] })
    process.exitCode = process.listenerCount('SIGINT') + process.listenerCount('SIGTERM')`
  const job = `dead-${process.pid}`
  const results = await Promise.all([run(write('killed.js', killed), job), run(write('forgetful.js', forgetful), job)])
  expect(results).toMatchObject([
    { signal: 'SIGKILL', all: '' },
    { exitCode: 0, all: '' },
  ])
  await expect.poll(() => countCreated(job), { timeout: 120_000, interval: 250 }).toBe(0)

  vi.stubEnv('SCHISM_TUNNEL', 'always')
  vi.stubEnv('SCHISM_JOB', job)
  const cluster = await attachContainers({ web: container.id })
  onTestFinished(async () => void (await succeeds(cluster.stop())))
  vi.unstubAllEnvs()
  await expect.poll(() => connects(cluster, 'web')).toBe(true)
  // The port is now open. `ready` remembers the port, and later calls wait for it.
  await cluster.ready()
  // A restart gives the container a new network namespace.
  await (await cluster.inject('kill', { targets: 'all' })).heal()
  await cluster.ready()
  expect(cluster.endpoint('web').port).toBe(8080)
  await cluster.inject('partition', { shape: 'clients', targets: 'all' })
  expect(await connects(cluster, 'web')).toBe(false)

  // A broken tunnel must not look like a broken system.
  const filters = { label: [`${labelKeys.job}=${job}`], name: [RELAY_NAME] }
  const [relay] = await engine.listContainers({ filters })
  await engine.getContainer(relay!.Id).kill()
  await expect.poll(() => cluster.exits().catch(String)).toContain('lost contact')
  await expect(cluster.stop()).rejects.toThrow('lost contact')
  expect(await countCreated(job)).toBe(0)
})
