/**
 * Checks for `schism doctor`. Each injects one kind of fault into real nodes, through the same capabilities that runs
 * use, verifies its effect and heals it.
 */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { monotonicMs, wallTime } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import { CLIENTS, type Echo, type Shaping } from '../../plugin/capabilities/traffic.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { System } from '../../plugin/system.ts'
import { findNode } from '../cluster.ts'
import { agentPackages } from '../shared/engine/dockerfile.ts'

const PORT = 7000
const MB = 2 ** 20
const HOUR_MS = 3_600_000
/** How long a check waits for a fault's effect. The timeout is long so that checks pass on a busy machine. */
const EFFECT_TIMEOUT_MS = 15_000

/** Replies to each line with the current Unix time, in seconds. */
const server = `
  use IO::Socket::INET; $SIG{PIPE} = 'IGNORE';
  my $listener = IO::Socket::INET->new(LocalPort => ${PORT}, Listen => 16, ReuseAddr => 1) or die $!;
  my %open = (fileno $listener => $listener);
  while (1) {
    my $ready = ''; vec($ready, $_, 1) = 1 for keys %open;
    next if select($ready, undef, undef, undef) <= 0;
    for my $socket (grep { vec($ready, fileno $_, 1) } values %open) {
      if ($socket == $listener) { my $new = $listener->accept or next; $open{fileno $new} = $new }
      elsif (sysread($socket, my $line, 64)) { syswrite($socket, time . "\\n") }
      else { delete $open{fileno $socket} }
    }
  }`

/**
 * A tiny time server for `schism doctor` to inject faults into. It runs in the agent's image, so no other image is
 * needed.
 */
export const probeSystem: System = {
  summary: 'tells the time',
  image: { packages: agentPackages },
  version: '0',
  sizes: { default: 3, allowed: [3] },
  options: {},
  members: () => ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true })),
  spec: () => ({ argv: ['perl', '-e', server], dataFolder: '/data' }),
  ready: async (cluster) => {
    await Promise.all(cluster.nodes.map(({ name }) => readOffsetMs(cluster, name)))
  },
  clients: {},
  claims: () => ({}),
}

/** Connects to a node as a client does. */
const withSocket = async <T>(cluster: Cluster, node: string, use: (socket: Socket) => Promise<T>): Promise<T> => {
  const socket = connect({ ...findNode(cluster.nodes, node).endpoint(PORT), noDelay: true })
  socket.on('error', () => {})
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(EFFECT_TIMEOUT_MS) })
    return await use(socket)
  } finally {
    socket.destroy()
  }
}

const askTimeMs = async (socket: Socket): Promise<number> => {
  socket.write('\n')
  const [answer] = await once(socket, 'data', { signal: AbortSignal.timeout(EFFECT_TIMEOUT_MS) })
  return Number(String(answer)) * 1000
}

/** How far a node's clock is ahead of ours. */
const readOffsetMs = (cluster: Cluster, node: string): Promise<number> =>
  withSocket(cluster, node, async (socket) => (await askTimeMs(socket)) - wallTime().getTime())

/** The median round-trip time of 21 requests over one connection. */
export const measureRoundTripMs = (cluster: Cluster): Promise<number> =>
  withSocket(cluster, 'n1', async (socket) => {
    const times: number[] = []
    while (times.length < 21) {
      const begun = monotonicMs()
      await askTimeMs(socket)
      times.push(monotonicMs() - begun)
    }
    return times.toSorted((a, b) => a - b)[10]!
  })

type Capabilities = 'network' | 'traffic' | 'processes' | 'clocks' | 'disks' | 'resources'
export type ProbeCluster = Cluster & Required<Pick<Cluster, Capabilities>>

/** Injects one kind of fault, verifies its effect and heals it. @throws an error that describes the missing effect */
type Check = (cluster: ProbeCluster) => Promise<void>

const expectSoon = async (cluster: Cluster, failureMessage: string, holds: () => Promise<boolean>): Promise<void> => {
  const deadline = monotonicMs() + EFFECT_TIMEOUT_MS
  while (!(await holds())) {
    if (monotonicMs() > deadline) throw new EnvironmentError(failureMessage)
    await cluster.sleep(20)
  }
}

const link = { from: 'n1', to: 'n2' }

const checkShaping =
  (shaping: Shaping, failureMessage: string, shows: (echo: Echo) => boolean, waitMs = 30): Check =>
  async (cluster) => {
    const { traffic } = cluster
    try {
      await traffic.shape([link], shaping)
      await expectSoon(cluster, failureMessage, async () =>
        (await traffic.echo([link], { count: 16, gapMs: 1, waitMs, bytes: 1000 })).every(shows),
      )
    } finally {
      await traffic.clear(shaping.kind)
    }
  }

const isSilent = ({ replies }: Echo): boolean => replies.length === 0
const isLate = (ms: number) => (echo: Echo) => echo.replies.some((reply) => reply.ms >= ms)
const hasCopies = ({ replies }: Echo): boolean => new Set(replies.map(({ sequence }) => sequence)).size < replies.length
const isOutOfOrder = ({ replies }: Echo): boolean =>
  replies.some(({ sequence }, at) => sequence < (replies[at - 1]?.sequence ?? 0))

/** These checks use the network links of n1. */
const linkChecks: Partial<Record<Ability, Check>> = {
  partition: async (cluster) => {
    const { network } = cluster
    try {
      await network.setGrudge({ n2: ['n1'] })
      await expectSoon(cluster, 'not exactly the cut link drops its packets', async () =>
        (await network.probe()).every(
          ({ from, to, outcome }) => (outcome === 'dropped') === (from === 'n1' && to === 'n2'),
        ),
      )
    } finally {
      await network.clear()
    }
  },
  loss: checkShaping({ kind: 'loss', percent: 100 }, 'packets still arrive', isSilent),
  hold: checkShaping({ kind: 'hold' }, 'packets still arrive', isSilent),
  corrupt: async (cluster) => {
    const countWrong = async () => (await cluster.traffic.badChecksums())[link.to] ?? 0
    const before = await countWrong()
    await checkShaping({ kind: 'corrupt', percent: 100 }, 'packets stay intact', isSilent)(cluster)
    await expectSoon(
      cluster,
      'packets are lost instead of arriving with a wrong checksum',
      async () => (await countWrong()) > before,
    )
  },
  duplicate: checkShaping({ kind: 'duplicate', percent: 100 }, 'no packet comes twice', hasCopies),
  delay: checkShaping(
    { kind: 'delay', ms: 30, jitterMs: 0, distribution: 'uniform' },
    'no packet is late',
    isLate(27),
    500,
  ),
  reorder: checkShaping({ kind: 'reorder', percent: 50, gapMs: 20 }, 'packets keep their order', isOutOfOrder, 500),
  rate: checkShaping({ kind: 'rate', kbitS: 1000 }, 'no packet has to wait', isLate(20), 500),
  reset: (cluster) =>
    withSocket(cluster, 'n1', async (socket) => {
      await askTimeMs(socket)
      await cluster.traffic.reset([{ from: CLIENTS, to: 'n1' }])
      await expectSoon(cluster, 'the connection stays open', async () => socket.destroyed)
    }),
}

const awaitState = (cluster: ProbeCluster, node: string, wanted: string): Promise<void> =>
  expectSoon(cluster, `the node is not ${wanted}`, async () => (await cluster.processes.state(node)).state === wanted)

const processChecks: Partial<Record<Ability, Check>> = {
  freezer: async (cluster) => {
    await cluster.processes.pause(['n2'])
    await awaitState(cluster, 'n2', 'paused').finally(() => cluster.processes.resume(['n2']))
  },
  signals: async (cluster) => {
    const { processes } = cluster
    const pids = (await processes.list('n2')).map(({ pid }) => pid)
    await processes.signal(pids, 'SIGSTOP')
    await expectSoon(cluster, 'no process stops', async () =>
      (await processes.list('n2')).some(({ isStopped }) => isStopped),
    ).finally(() => processes.signal(pids, 'SIGCONT'))
  },
  clock: async (cluster) => {
    const before = await readOffsetMs(cluster, 'n2')
    await cluster.clocks.set(['n2'], { kind: 'jump', ms: HOUR_MS })
    await expectSoon(
      cluster,
      'the node does not see the jump of its clock',
      async () => (await readOffsetMs(cluster, 'n2')) - before > HOUR_MS / 2,
    ).finally(() => cluster.clocks.clear('jump'))
  },
  fds: async (cluster) => {
    const { resources } = cluster
    await resources.limitFds(['n2'], 5)
    await expectSoon(
      cluster,
      'the limit is not in force',
      async () => ((await resources.fds('n2'))?.limit ?? Infinity) < 100,
    ).finally(() => resources.liftFds())
  },
  cpu: async (cluster) => {
    const { resources } = cluster
    await resources.limitCpu({ n2: 0.01 })
    // The idle server stays below this limit, so run a command to use up the quota.
    const busy = cluster.exec('n2', ['true']).catch(() => {})
    await expectSoon(
      cluster,
      'the kernel does not throttle the node',
      async () => ((await resources.cpu('n2'))?.throttled ?? 0) > 0,
    ).finally(() => resources.liftCpu())
    await busy
  },
  memory: async (cluster) => {
    const { resources } = cluster
    await resources.limitMemory({ n2: 64 * MB })
    await expectSoon(
      cluster,
      'the limit is not in force',
      async () => (await resources.memory('n2'))?.limit === 64 * MB,
    ).finally(() => resources.liftMemory())
  },
}

const diskChecks: Partial<Record<Ability, Check>> = {
  files: async (cluster) => {
    await cluster.exec('n3', ['sh', '-c', 'printf old > /data/file'])
    await cluster.disks.write('n3', [{ path: 'file', at: 0, content: Buffer.from('new') }])
    if ((await cluster.exec('n3', ['cat', '/data/file'])) !== 'new')
      throw new EnvironmentError('the node does not see a change of its file')
  },
  'disk-rate': async (cluster) => {
    const { disks } = cluster
    await disks.throttle(['n3'], MB / 4)
    await expectSoon(
      cluster,
      'writes are as fast as before',
      async () => (await disks.writeRate('n3', MB / 16)) < MB,
    ).finally(() => disks.unthrottle())
  },
  processes: async (cluster) => {
    await cluster.processes.kill(['n3'])
    await awaitState(cluster, 'n3', 'gone')
    await cluster.processes.start(['n3'])
    await awaitState(cluster, 'n3', 'running')
  },
  volume: async (cluster) => {
    await cluster.exec('n3', ['sh', '-c', 'printf lost > /data/unsynced'])
    await cluster.processes.kill(['n3'])
    await cluster.disks.loseUnsynced(['n3'])
    await cluster.processes.start(['n3'])
    if ((await cluster.exec('n3', ['sh', '-c', 'cat /data/unsynced || true'])) !== '')
      throw new EnvironmentError('an unsynced write survives a power failure')
  },
}

/** The checks of a group run one after the other. The groups do not disturb each other. */
export const abilityCheckGroups: readonly Partial<Record<Ability, Check>>[] = [linkChecks, processChecks, diskChecks]
