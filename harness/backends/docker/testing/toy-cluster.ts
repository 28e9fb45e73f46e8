/**
 * For tests only: a system whose nodes do nothing but count, which shows the effect of a fault on a process, its data
 * and its network without any protocol. Each node appends two bytes to a file every 10 ms.
 */
import { randomBytes } from 'node:crypto'
import { monotonicMs } from '../../../base/clock.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Cluster } from '../../../plugin/cluster.ts'
import type { NodeSpec } from '../../../plugin/container.ts'
import type { System } from '../../../plugin/system.ts'
import type { ClusterRequest, RunningCluster } from '../../cluster.ts'
import { openEngine } from '../../shared/engine/engine.ts'
import { labelKeys } from '../../shared/engine/labels.ts'
import { dockerCluster } from '../docker.ts'

export const counterProgram = [
  '$| = 1; print "start\\n"; open(my $data, ">>", "/data/bytes"); $data->autoflush(1);',
  'while (1) { print $data ".."; select(undef, undef, undef, 0.01) }',
].join(' ')

export const toySystem = (changes: Partial<System> & { spec?: () => NodeSpec } = {}): System => ({
  summary: 'counts',
  image: { packages: ['iputils-ping'] },
  version: '0',
  sizes: { default: 5, allowed: [1, 2, 3, 5] },
  options: {},
  members: (nodes) => Array.from({ length: nodes }, (_, n) => ({ name: `n${n + 1}`, role: 'server', serves: true })),
  spec: () => ({ argv: ['perl', '-MIO::Handle', '-e', counterProgram], dataFolder: '/data' }),
  ready: async (cluster: Cluster) => {
    for (const { name } of cluster.nodes)
      if ((await readCounter(cluster, name)) === 0) throw new Error(`${name} has not counted yet`)
  },
  clients: {},
  claims: () => ({}),
  ...changes,
})

export const toyRequest = (changes: Partial<ClusterRequest> = {}): ClusterRequest => ({
  runId: `test-${randomBytes(4).toString('hex')}`,
  systemName: 'toy',
  system: toySystem(),
  nodes: 3,
  options: {},
  progress: () => {},
  signal: new AbortController().signal,
  ...changes,
})

/** Starts a toy cluster, passes it to `use`, and removes it even if `use` throws. */
export const withCluster = async (
  changes: Partial<ClusterRequest>,
  use: (cluster: RunningCluster, runId: string) => Promise<void>,
): Promise<void> => {
  const request = toyRequest(changes)
  const cluster = await dockerCluster.up(request)
  try {
    await use(cluster, request.runId)
  } finally {
    await cluster.down()
  }
}

/** Returns the size of a toy node's data file, which grows as long as the node runs. */
export const readCounter = async (cluster: Cluster, node: string): Promise<number> =>
  Number((await cluster.exec(node, ['sh', '-c', 'cat /data/bytes | wc -c'])).trim())

/**
 * Whether one node can ping another within 0.3 s over the given IP family. Tries three times, in case the host is busy.
 */
export const canPing = async (
  cluster: Cluster,
  from: string,
  to: string,
  family: 'ipv4' | 'ipv6',
): Promise<boolean> => {
  const ping = `ping -c 1 -W 0.3 ${await addressOf(cluster, to, family)}`
  return succeeds(cluster.exec(from, ['sh', '-c', `${ping} || ${ping} || ${ping}`]))
}

const addressOf = async (cluster: Cluster, node: string, family: 'ipv4' | 'ipv6') => {
  const hosts = await cluster.exec(node, ['cat', '/etc/hosts'])
  const own = hosts.split('\n').map((line) => line.split(/\s+/))
  const isRight = (address: string) => address.includes(':') === (family === 'ipv6')
  return own.find(([address = '', name]) => name === node && isRight(address))?.[0] ?? 'none'
}

/** The names of the containers, networks and volumes that a run has left in the engine. */
export const listLeftovers = async (runId: string): Promise<readonly string[]> => {
  const engine = openEngine()
  const filters = JSON.stringify({ label: [`${labelKeys.run}=${runId}`] })
  const [containers, networks, volumes] = await Promise.all([
    engine.listContainers({ all: true, filters }),
    engine.listNetworks({ filters }),
    engine.listVolumes({ filters }),
  ])
  return [
    ...containers.map(({ Id, Names }) => Names[0] ?? Id),
    ...networks.map(({ Name }) => Name),
    ...(volumes.Volumes ?? []).map(({ Name }) => Name),
  ]
}

/** Runs `work` and prints how long it took, so that the test log records the timings. */
export const logDuration = async <T>(what: string, work: () => Promise<T>): Promise<T> => {
  const start = monotonicMs()
  const result = await work()
  console.log(`  ${what}: ${Math.round(monotonicMs() - start)} ms`)
  return result
}
