import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../cluster.ts'
import { dockerCluster } from './docker.ts'
import { logDuration, toyRequest, toySystem } from './testing/toy-cluster.ts'

/** Burns as much CPU time as it gets, and opens a file whenever /tmp/open appears. Runs as the user nobody. */
const greedy = [
  '$| = 1; print "start\\n"; my @open;',
  'while (1) {',
  '  for (1 .. 200_000) { $x++ }',
  '  next unless -e "/tmp/open";',
  '  unlink "/tmp/open"; open(my $f, "<", "/dev/null") or print "refused\\n"; push @open, $f;',
  '}',
].join(' ')

const system = toySystem({
  spec: () => ({ argv: ['perl', '-e', greedy], dataFolder: '/data', user: 'nobody' }),
  ready: async () => {},
})

let cluster: RunningCluster
beforeAll(async () => {
  cluster = await dockerCluster.up(toyRequest({ nodes: 2, system }))
})
afterAll(() => cluster.down())

const resources = () => cluster.resources!
const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const MB = 2 ** 20

/** Measures the fraction of a core that a node uses. */
const share = async (node: string): Promise<number> => {
  // The measured time includes both queries, so a slow host cannot make the share look larger.
  const begun = performance.now()
  const before = (await cluster.processes!.state(node)).cpuNs!
  await wait(500)
  const after = (await cluster.processes!.state(node)).cpuNs!
  return (after - before) / 1e6 / (performance.now() - begun)
}

describe('a CPU limit', () => {
  it('throttles the node, survives a restart, and can be lifted', async () => {
    expect(await resources().cpu('n1')).toEqual({ throttled: 0 })
    await expect.poll(() => share('n1'), { timeout: 30_000 }).toBeGreaterThan(0.11)
    await logDuration('limit cpu', () => resources().limitCpu({ n1: 0.05 }))
    expect(await share('n1')).toBeLessThan(0.1)
    expect((await resources().cpu('n1'))!.limitCores).toBe(0.05)
    await expect.poll(async () => (await resources().cpu('n1'))!.throttled).toBeGreaterThan(2)
    await cluster.processes!.kill(['n1'])
    expect(await resources().cpu('n1')).toBeUndefined()
    await cluster.processes!.start(['n1'])
    expect((await resources().cpu('n1'))!.limitCores).toBe(0.05)
    await resources().limitCpu({ n1: 0.002 })
    // systemd may round a limit up to a whole percent.
    expect((await resources().cpu('n1'))!.limitCores).toBeOneOf([0.002, 0.01])
    await resources().liftCpu()
    await resources().liftCpu()
    expect((await resources().cpu('n1'))!.limitCores).toBeUndefined()
    await expect.poll(() => share('n1'), { timeout: 30_000 }).toBeGreaterThan(0.11)
  })
})

describe('memory', () => {
  it('can be limited, is measured, and the limit can be lifted', async () => {
    const before = await resources().memory('n1')
    expect(before!.limit).toBeUndefined()
    expect(before!.needed).toBeLessThanOrEqual(before!.used)
    await logDuration('limit memory', () => resources().limitMemory({ n1: 32 * MB }))
    expect((await resources().memory('n1'))!.limit).toBe(32 * MB)
    await cluster.exec('n1', ['dd', 'if=/dev/zero', 'of=/dev/shm/x', 'bs=1M', 'count=16'])
    expect((await resources().memory('n1'))!.needed).toBeGreaterThan(16 * MB)
    await cluster.exec('n1', ['rm', '/dev/shm/x'])
    await resources().liftMemory()
    await resources().liftMemory()
    expect((await resources().memory('n1'))!.limit).toBeUndefined()
  })

  it('exhaustion makes the kernel kill the node, which can restart without a limit', async () => {
    const { pid } = await cluster.processes!.state('n2')
    await resources().limitMemory({ n2: (await resources().memory('n2'))!.needed + 2 * MB })
    expect(await resources().wasOutOfMemory('n2')).toBe(false)
    await logDuration('exhaust memory', () => resources().exhaustMemory(['n2']))
    // The engine learns of the OOM kill shortly after the process has exited.
    await expect.poll(() => resources().wasOutOfMemory('n2'), { timeout: 30_000 }).toBe(true)
    expect((await cluster.processes!.state('n2')).state).toBe('gone')
    expect(await resources().memory('n2')).toBeUndefined()
    await resources().liftMemory()
    await cluster.processes!.start(['n2'])
    const now = await cluster.processes!.state('n2')
    expect(now).toMatchObject({ state: 'running' })
    expect(now.pid).not.toBe(pid)
    expect(await resources().wasOutOfMemory('n2')).toBe(false)
    expect((await resources().memory('n2'))!.limit).toBeUndefined()
  })
})

describe('open files', () => {
  /** Tells the node to open a file, and returns how many it has open afterwards. */
  const opened = async (): Promise<number> => {
    await cluster.exec('n1', ['touch', '/tmp/open'])
    const look = ['sh', '-c', 'ls /tmp/open 2>/dev/null || echo done']
    await expect.poll(() => cluster.exec('n1', look)).toBe('done\n')
    return (await resources().fds('n1'))!.open
  }

  it('of another user’s process can be capped just above their current number, and the cap lifted', async () => {
    const before = (await resources().fds('n1'))!
    expect(before.limit).toBeGreaterThan(before.open + 100)
    const open = await opened()
    expect(open).toBe(before.open + 1)
    await logDuration('limit files', () => resources().limitFds(['n1'], 1))
    expect(await resources().fds('n1')).toEqual({ open, limit: open + 1 })
    expect(await opened()).toBe(open + 1)
    expect(await opened()).toBe(open + 1)
    await resources().liftFds()
    await resources().liftFds()
    expect((await resources().fds('n1'))!.limit).toBe(before.limit)
    expect(await opened()).toBe(open + 2)
  })
})
