/**
 * `npm run bench -- tunnel`: measures the overhead of the tunnel. Clients write to one Redis, alternately directly and
 * through the tunnel. Redis responds faster than other systems, so this is the worst case. Needs Docker running
 * natively on this Linux host.
 */
import { Redis } from 'ioredis'
import { monotonicMs } from '../harness/base/clock.ts'
import type { System } from '../harness/plugin/system.ts'
import redisSentinel from '../systems/redis/redis-sentinel/index.ts'
import { withCluster } from './cluster.ts'
import { formatTable, median } from './measure.ts'

const ROUNDS = 5
const ROUND_MS = 1000

/** Each client sends its next write when the last one is answered. */
const measure = async (host: string, count: number) => {
  const clients = Array.from({ length: count }, () => new Redis({ host, port: 6379 }))
  await Promise.all(clients.map((client) => client.ping()))
  const latenciesMs: number[] = []
  const begun = monotonicMs()
  await Promise.all(
    clients.map(async (client) => {
      for (let now = monotonicMs(); now < begun + ROUND_MS; now = monotonicMs()) {
        await client.set('key', 1)
        latenciesMs.push(monotonicMs() - now)
      }
      client.disconnect()
    }),
  )
  return { ms: median(latenciesMs), rate: (1000 * latenciesMs.length) / (monotonicMs() - begun) }
}

const compare = async (address: string, count: number): Promise<readonly number[]> => {
  const rounds = []
  for (let round = 0; round < ROUNDS; round++)
    rounds.push({
      // The tunnel does not recognize the IPv4-mapped form of the address, so this bypasses it.
      direct: await measure(`::ffff:${address}`, count),
      tunnel: await measure(address, count),
    })
  const [directMs, tunnelMs, directRate, tunnelRate] = [
    rounds.map(({ direct }) => direct.ms),
    rounds.map(({ tunnel }) => tunnel.ms),
    rounds.map(({ direct }) => direct.rate),
    rounds.map(({ tunnel }) => tunnel.rate),
  ].map(median) as [number, number, number, number]
  return [count, directMs, tunnelMs - directMs, directRate, tunnelRate, tunnelRate / directRate]
}

const oneRedis: System = {
  ...(redisSentinel as System),
  members: () => [{ name: 'n1', role: 'server', serves: true }],
  spec: () => ({ argv: ['redis-server', '--protected-mode', 'no', '--save', ''] }),
  ready: async (cluster) => void (await cluster.exec('n1', ['redis-cli', 'ping'])),
}

process.env.SCHISM_TUNNEL = 'always'
await withCluster('redis-sentinel', oneRedis, 1, {}, async ({ nodes }) => {
  const rows = []
  for (const count of [1, 10, 100]) rows.push(await compare(nodes[0]!.address, count))
  console.log(formatTable(['clients', 'direct ms', 'added ms', 'direct/s', 'tunnel/s', 'ratio'], rows))
})
