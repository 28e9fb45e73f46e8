/**
 * `npm run bench -- clocks`: measures the overhead of shifting a clock. redis-benchmark loads one Redis server from
 * another node, alternately with and without a shift; the ratio is the median over all rounds. Also measures the CPU
 * time that the controller spends watching for new processes.
 */
import { setTimeout } from 'node:timers/promises'
import type { RunningCluster } from '../harness/backends/cluster.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import { withCluster } from './cluster.ts'
import { formatTable, median, startCpuClock } from './measure.ts'

const ROUNDS = 15
const SAMPLE_MS = 5000
const anHour = { kind: 'jump', ms: 3_600_000 } as const

/** GETs per second over 50 connections, with `pipeline` commands sent at a time. */
const throughput = async (cluster: RunningCluster, pipeline: number): Promise<number> => {
  const { address } = cluster.nodes.find(({ name }) => name === 'r1')!
  const count = 20_000 * (pipeline === 1 ? 1 : 10)
  const printed = await cluster.exec('r2', [
    'redis-benchmark',
    '-h',
    address,
    '-t',
    'get',
    '-c',
    '50',
    '-n',
    String(count),
    '-P',
    String(pipeline),
    '--csv',
  ])
  const rate = /^"GET","([\d.]+)"/m.exec(printed)?.[1]
  if (rate === undefined) throw new Error(`redis-benchmark printed ${printed}`)
  return Number(rate)
}

/** The CPU usage of this process, in percent of one core. */
const busyPercent = async (): Promise<number> => {
  const cpuSeconds = startCpuClock()
  await setTimeout(SAMPLE_MS)
  return (cpuSeconds() / (SAMPLE_MS / 1000)) * 100
}

const system = (await loadCatalog()).systems.get('redis-sentinel')!
await withCluster('redis-sentinel', system, system.sizes.default, {}, async (cluster) => {
  const clocks = cluster.clocks!
  const rows = []
  for (const pipeline of [1, 16]) {
    const rounds: { unshifted: number; shifted: number }[] = []
    for (let round = 0; round < ROUNDS; round++) {
      const unshifted = await throughput(cluster, pipeline)
      await clocks.set(['r1'], anHour)
      rounds.push({ unshifted, shifted: await throughput(cluster, pipeline) })
      await clocks.clear('jump')
    }
    rows.push([
      pipeline,
      median(rounds.map(({ shifted }) => shifted)),
      median(rounds.map(({ unshifted }) => unshifted)),
      median(rounds.map(({ unshifted, shifted }) => shifted / unshifted)),
    ])
  }
  console.log(formatTable(['pipelined', 'shifted GET/s', 'right GET/s', 'ratio'], rows))
  const idle = await busyPercent()
  const names = cluster.nodes.map(({ name }) => name)
  await clocks.set(names, anHour)
  const watching = await busyPercent()
  console.log(`watching ${names.length} nodes takes ${(watching - idle).toFixed(1)} % of a core`)
})
