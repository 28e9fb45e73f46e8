/** A fault of a disk or a resource counts only once the node has met it. schism's own test writes do not count. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import type { RunningCluster } from '../cluster.ts'
import { dockerCluster } from './docker.ts'
import { toyRequest, toySystem } from './testing/toy-cluster.ts'

const { faults } = await loadCatalog()

/** Its calls often fail with another error. It writes and syncs a block for each byte of a new file /tmp/go. */
const SERVER = `use IO::Handle; while (1) { select(undef, undef, undef, 0.05); my $blocks = -s "/tmp/go" or next;
  if (open(F, ">", "/data/file" . ++$nth)) { syswrite(F, "x" x 65536) for 1 .. $blocks; F->sync; close F }
  unlink "/tmp/go" }`

let cluster: RunningCluster
beforeAll(async () => {
  const system = toySystem({
    spec: () => ({ argv: ['perl', '-e', SERVER], dataFolder: '/data' }),
    ready: async () => {},
  })
  cluster = await dockerCluster.up(
    toyRequest({ nodes: 1, system, needs: { any: ['volume', 'disk-rate', 'processes'] } }),
  )
})
afterAll(() => cluster?.down())

test.each([
  ['disk-slow', { bytesPerSecond: 262_144 }],
  ['disk-full', {}],
  ['disk-stall', {}],
  ['fds', { spare: 0 }],
  ['disk-error', {}],
  ['memory', { kind: 'limit', spareMb: 8 }],
])('%s counts only after a call of the node has met it', async (name, plan) => {
  const fault = faults.get(name)!
  const injection = await fault.inject(cluster, { targets: ['n1'], ...plan })
  try {
    await expect.poll(async () => (await fault.observe(cluster, injection)).held, { timeout: 30_000 }).toBe(true)
    expect(await fault.remark!(cluster, injection)).toMatch(/affected no call of n1|n1 never lacked memory/)
    await cluster.exec('n1', ['truncate', '-s', name === 'memory' ? '512' : '1', '/tmp/go'])
    await expect.poll(() => fault.remark!(cluster, injection), { timeout: 30_000 }).toBeUndefined()
  } finally {
    await fault.heal(cluster)
  }
  // The next fault must not meet this write.
  await expect.poll(() => cluster.exec('n1', ['ls', '/tmp']), { timeout: 30_000 }).not.toMatch(/^go$/m)
})
